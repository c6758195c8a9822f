---
minor_changes:
  - A migration, rehearsal or rollback tries its statements in the store before it stops a node, and keeps nothing of
    them. It refuses if the store rejects one that it needs, and warns if only a later rollback would fail.
  - The plan names PostgreSQL's enabled triggers and its ``idle_session_timeout``, and refuses a service whose sessions
    are read-only by default.
bugfixes:
  - An error of the store that does not pass by itself has the new code ``kvs-rejected``, and is not waited for. It was
    ``kvs-unreachable``, and kept the nodes down for ``timelock_store_timeout``.
  - A fence is refused while a standby, subscriber or backup is connected with the old login. Before PostgreSQL 16, the
    plan also sees that only a superuser may shut out a login with ``REPLICATION``.
  - PostgreSQL's ``transaction_timeout`` no longer ends the collection's own sessions.
  - A node on which Ansible cannot give a file the owner of the configuration is found before the first node stops.
