---
minor_changes:
  - The playbooks work on an ansible-core that has moved a private name which the collection uses. The plan refuses
    ``timelock_side_by_side`` and hooks with ``controller-requirements`` if they need that name. ``resume.yml`` and
    ``abort.yml`` warn instead, and go on.
  - The collection no longer changes how ansible-core 2.19 waits for a free fork.
