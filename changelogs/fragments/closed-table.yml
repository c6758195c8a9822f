---
bugfixes:
  - "reverse - dropping ``last_allocated`` from a closed PostgreSQL table, as AtlasDB's error suggests, lost the bound.
    The second column now has a comment that says what to do, and a foreign key keeps a copy of the bound in it. The
    next run that takes the lock adds both to a table that 0.6.0 has closed."
breaking_changes:
  - "reverse - version 0.6.0 refuses a PostgreSQL store that this version has closed, or has locked while it was closed
    (``bound-ambiguous``). Upgrade all controllers together."
