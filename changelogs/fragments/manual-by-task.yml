---
minor_changes:
  - The manual is arranged by its readers' tasks. ``docs/first-migration.md`` replaces the quick start, and shows the
    whole output of each command. ``docs/approval.md`` is for whoever approves a migration.
