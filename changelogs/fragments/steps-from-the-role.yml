---
minor_changes:
  - handover_steps filter - the filter, which is for the roles only, no longer returns ``by_all``. No role read it.
