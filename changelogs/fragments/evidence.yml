---
security_fixes:
  - >-
    migrate, rehearse, resume, abort - on Cassandra and behind ``postgres_poolers``, nodes were started beside an
    unknown client that had taken a block of timestamps during the outage, so timestamps went back. The run now checks
    the store's hosts again. Where it cannot see that client, the nodes stay held until you confirm that it is down.
  - >-
    migrate - on Cassandra without ``cassandra_nodes``, a node that somebody had released during the stop could keep its
    block of timestamps. If the bound has moved during the stop, the run now stops the nodes once more.
  - >-
    timestamp_restore - with ``accept_unproven``, the module made the bound of a service on TimeLock live again, below
    the timestamps already issued. It now refuses a number below the table ``_punch`` or the record, and a service
    whose clients still write.
  - >-
    timestamp_invalidate, kvs_login - in a task of your own, the modules ignored a higher timestamp or a second
    timestamp service in the record.
minor_changes:
  - reverse - with ``timelock_lost``, the plan says so if it cannot see whether a forgotten client waits for TimeLock.
  - status - reports ``second-timestamp-service`` if the table ``_punch`` shows two blocks of the bound in use at once.
  - kvs_sessions_info - returns ``taken`` and ``gaps``.
  - timestamp_info - returns ``taken`` and ``fenced``.
bugfixes:
  - >-
    abort - it undid a rollback although nodes that had left the inventory had their embedded files. On Cassandra, a
    late write of that rollback could then make the bound live again.
  - abort - a restore is no longer refused because a host of the store or its pooler cannot be checked.
  - abort - it stopped the nodes for a rollback that had to fail, because the pooler's host could not be checked.
  - resume - behind a fence, a client's own migration could not be finished while a replica of Cassandra was down.
  - resume - a rollback on Cassandra took a serving node with a full disk for an unknown client.
  - >-
    resume - beside a node that might serve, a rollback or rename watched the old namespace too briefly to find an idle
    client, although the store did not show its clients.
  - resume - a rehearsal that had found a second timestamp service behind its fence could not be finished.
  - runbook - the task that raises the bound opened a closed store when it was run twice.
