---
security_fixes:
  - reverse - after a rollback, a node that got its file for TimeLock again migrated the store under the others, and
    timestamps went back. A rollback, also the automatic one, now leaves the store closed, so that such a start fails.
  - status - called such a service ``migrated``. It now alarms with ``invalidated-after-rollback``.
breaking_changes:
  - reverse - set ``timelock_reverse_opens_store=true`` if a client is to migrate the store after a rollback without a
    run, or if an earlier version of the collection is to work on it.
  - timestamp_info, timestamp_restore - a guarded store is ``active``, without a ``code`` or a ``backup``. It was
    ``ambiguous``. ``guarded`` tells it from an open one.
minor_changes:
  - timestamp_invalidate - accepts a guarded store.
  - timestamp_restore - raises the bound of a guarded store, and keeps it guarded.
