---
bugfixes:
  - A task of ``atlasdb_before_stop_tasks`` or ``atlasdb_after_start_tasks`` whose delegate cannot be reached now fails
    the hook (``hook-failed``). Ansible used to drop the node, and without its first node a service stayed down.
minor_changes:
  - If ``atlasdb_before_stop_tasks`` fail on one node, no node of the service is stopped.
