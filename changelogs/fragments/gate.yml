---
minor_changes:
  - >-
    migrate - the gate too refuses to give up a rollback that may have sent its reactivation of the bound. Only the plan
    did so.
  - >-
    migrate, rehearse, reverse - the gate compares the leader block with the inventory too, before a run holds the first
    node. Only the plan did so. The plan now also compares them after a run that was killed before it held a node, so
    repeat ``timelock_accept_unproven`` if that run needed it for ``inventory-node-missing``. A run that has stopped
    nodes is not refused for it anew.
