---
minor_changes:
  - handover_steps filter - ``by_all`` follows the role's task files, and names the steps that they include for every
    node. It now has ``restart_first``, and lacks the steps ``invalidate``, ``read_back`` and ``rename_read_back``.
