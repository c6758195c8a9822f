---
minor_changes:
  - >-
    repair, reverse, migrate - the plan says what a jump of the timestamps by more than 10^12 costs AtlasDB's targeted
    sweep. It refuses a ``timelock_highest_issued`` that is more than 10^14 above every number that it has read
    (``jump-too-large``), unless the new ``timelock_accept_jump`` gives a reason. The manual of 1.1.0 said that only too
    low a number does harm. If you have named a very high one, see docs/upgrades.md.
bugfixes:
  - >-
    repair - a copy of a store no longer gains its original's namespace, or moves its counter. ``raise`` recorded the
    namespace, so that the copy's migration was no longer refused. If you have repaired a copy whose files name the
    original's TimeLock and namespace, see docs/upgrades.md. Where nothing but the nodes' files or a copied record shows
    that a namespace is the service's, a run now needs ``timelock_adopt_namespace``. That also concerns a service that
    was migrated by hand, has no record, and is down.
  - >-
    migrate, resume, abort, reverse, rename, rehearse - none of these makes the namespace in a copied record the copy's
    own any more, even with ``timelock_accept_identity``. A service whose database has moved and whose nodes were all
    rebuilt may therefore need ``timelock_adopt_namespace``, which the refusal ``timelock-namespace-used`` says.
  - >-
    status - a node that waits on a closed store no longer raises ``timestamps-went-back`` after a restart of TimeLock.
    The status names the node, and no longer speaks of a rollback where a rehearsal has closed the store.
  - >-
    status - ``LAST RUN`` and ``last_run`` show how a repair, a start or a change of the server list has ended, and not
    the outcome of the run before it.
  - >-
    resume, migrate - a ``timelock_adopt_namespace`` that is a template, or is set by the play, counts for all nodes of
    the service. The steps took it for false on all but the first.
