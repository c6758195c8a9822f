---
security_fixes:
  - "timestamp_restore, reverse - a closed store was opened beside a node that had started with a file for TimeLock and
    ``initializeAsync: true``. That node stays up, and migrated the store while the others served, so timestamps went
    back. A store is now opened only after its table ``_punch`` has shown that no client waits (``kvs-client-waiting``,
    ``proof-missing``). That takes 90 s in your own task (``idle_seconds``), and ``timelock_idle_seconds`` in a run."
