---
bugfixes:
  - "handover_record - any run on PostgreSQL, even a rehearsal, broke ``pg_dump`` for logins that could not read the
    schema ``atlasdb_timelock``. Every login may now read the record, which belongs to the owner of the timestamp table.
    The next run that takes the lock mends an earlier record, and the status prints the statements until then."
  - "status - a store that was restored from another installation's backup got advice from that installation's record,
    such as to use its namespace. It is now reported as a copy (``store-copied``, or a note)."
  - "migrate - step 1 could lock the timestamp table on an Aurora whose catalog does not list ``aurora_version``."
