---
major_changes:
  - The playbook ``resume`` finishes whatever a run has begun, for each service by its own record, and starts the nodes
    of a migrated service that are down. The playbook ``abort`` brings each unfinished service back to where it was.
minor_changes:
  - Last screen, status and report name ``resume`` and ``abort`` after a failure, and limit a command by the service's
    group where that has just its nodes.
  - fleet_plan - the options ``way_out`` and ``choices`` plan each service for the procedure that its record chooses.
