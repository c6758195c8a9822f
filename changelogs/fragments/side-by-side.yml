---
minor_changes:
  - migrate, reverse, repair, rename_namespace - ``timelock_side_by_side`` moves several services at a time, each by
    itself, so that none is down for longer because of the others.
  - plan - says how long each outage will be and when the run will end, by earlier reports or by
    ``atlasdb_restart_seconds``. The report compares.
