---
release_summary: >-
  Safe by default. Where a run has seen a sign of danger to a timestamp, a setting or a secret, or lacks a whole proof,
  it now does the safe thing or refuses. Earlier releases often printed a note and went on.
security_fixes:
  - migrate - on Cassandra without ``cassandra_nodes`` or a fence, a client on another host went unnoticed, and
    timestamps went back.
  - rehearse - the store stayed open. A node that later got the new configuration too early migrated it beside the
    embedded nodes, and timestamps went back.
  - migrate - after a failover, nodes that were still connected to the former primary counted as behind a pooler. With a
    fence, the run handed over the new primary's bound, and timestamps went back.
  - reverse - placeholders in the former leader block could give the service two leaders.
  - status - a backup from before a rollback, restored without the record, passed for a dropped record. The printed
    ``resume`` made timestamps go back.
  - rename_namespace - the plan only noted that a node with the old namespace would corrupt the data.
  - reverse, rename_namespace - a removed node counted as down if its name stood anywhere in
    ``timelock_accept_unproven``, even after "not checked".
  - repair - ``invalidate`` made the bound live for a moment, and a waiting embedded client could take timestamps that
    TimeLock issues. It now makes one write.
  - migrate, reverse - a hidden ``quorumSize`` was guessed, a stopped node without a hold was left out of the election,
    and an unread ``_punch`` counted as proof that TimeLock was unused.
  - status - a service was called consistent although TimeLock's counter was not read, and may have fallen.
  - migrate - a TimeLock before 0.643.0, which can issue a timestamp twice, was refused only if the inventory named its
    version.
  - migrate - ``atlasdb_config_template`` could change settings outside AtlasDB's blocks, such as the authentication, if
    the run lacked a variable of the deployment.
  - status - a relative ``timelock_status_file`` was written into the installed collection, so no alert on it fired.
  - migrate - Java options that override AtlasDB's blocks were missed if they had another prefix than ``dw.``, or stood
    under a key such as ``metrics-store``.
  - migrate - with a fence on some releases of PostgreSQL, the new login lost its default role. The service could then
    create a second timestamp table.
  - plan - the database password could go to an unverified server, although the service has its own ``sslfactory``, or
    requires ``channelBinding`` or ``gssEncMode``. An administrator's password could go there in clear.
  - migrate - ``keyStorePassword`` could be written into a file that every user can read, or into a ConfigMap.
  - plan, migrate - a diff or a patch could show a secret in an unchanged value or comment. Check those that you have
    shared.
breaking_changes:
  # Changed defaults and results.
  - rehearse - ``timelock_rehearse_closes_store`` is true by default, except in a rolling rehearsal. If the timestamp
    table is published, prepare its subscribers as for a rollback, or set the variable to false.
  - status - ``timelock_fresh`` is true by default, so the status takes a timestamp. Set it to false to take none.
  - status - ``agree`` is ``?`` if the counter or ``_punch`` was not read. Adapt programs that expect
    ``yes, TimeLock not checked``.
  - status - a migrated service whose store has lost its record fails the status while no node serves. Run the printed
    repair ``invalidate``.
  - all playbooks - a relative path on the controller starts in the current folder. Check ``timelock_status_file``,
    hooks, ``timelock_cleanup_tasks``, ``atlasdb_config_template``, and the distribution, key store, trust store and lab
    authority of ``timelock_servers``.
  - all playbooks - a node's name in ``timelock_accept_unproven`` confirms nothing. Use ``timelock_confirmed_down``.
  - migrate, reverse - a patch has no context if that could show a secret. Where its first lines say so, apply it with
    ``git apply --unidiff-zero``, only once, and only to an exact copy.
  # Refusals that concern timestamps.
  - migrate, rehearse, reverse - Cassandra needs the group ``cassandra_nodes`` or a fence (``proof-missing``). Add one,
    or give a reason in ``timelock_accept_unproven``. A rollback with ``timelock_lost`` needs neither.
  - timestamp_invalidate, timestamp_open - the nodes' ``kvs_sockets`` proofs are no longer enough. Add the proof of
    ``kvs_sessions_info``, a fence, or ``accept_unproven``.
  - migrate, rehearse, reverse, rename_namespace - if PostgreSQL does not show the nodes' own connections, the nodes
    must have written to this very server lately (``kvs-identity``). After a restart, wait a minute. After a failover,
    restart no node, and find the server with the latest data.
  - migrate, rehearse, reverse, rename_namespace - a store that shows neither a session of the nodes nor a recent write
    is refused (``proof-missing``), as for pods on Cassandra. Check the store, and give a reason.
  - migrate - if a run has used another timestamp table, the service must be seen to write to this store
    (``probe-blind``). Correct ``atlasdb_kvs_overrides``, or give a reason.
  - migrate - a trial login that arrives in another database is refused also for a node that does not serve
    (``node-would-not-start``). Correct the node's file.
  - migrate - a host in ``postgres_poolers`` that cannot be read is refused (``proof-missing``). Make it reachable, or
    take it out of the group.
  - migrate - a TimeLock server that does not accept ``POST /tl/multi/ul`` is refused (``timelock-too-old``). Let any
    proxy pass that path. For a server before 0.677.0, name a safe version in ``timelock_server_version``.
  - migrate - a node that was started with another file than the inventory names is refused (``proof-missing``). Correct
    the path, or rehearse first.
  - migrate - a node whose last start by a run undid the run's edit is refused (``proof-missing``). Correct its start
    script, and rehearse.
  - migrate - more Java options are seen, and refused with ``config-invalid``. Move their settings into the file.
  - migrate, rehearse - a fence is refused (``fence-login``) on PostgreSQL 12.21, 13.17, 14.14, 15.9, 16.5 and 17.1, and
    behind a pooler on all earlier releases. Update to 12.22, 13.18, 14.15, 15.10, 16.6, 17.2 or later, or use no fence.
  - migrate, reverse - a Cassandra keyspace with ``durable_writes`` off is refused (``kvs-rejected``). Turn it on.
  - migrate, reverse - a hidden ``quorumSize`` counts as all nodes, so a run may suspect an unknown client sooner.
    Search for one, and confirm as the run says.
  - reverse, resume - a stopped node that is not held counts in the election. Correct its leader block, or name it in
    ``timelock_confirmed_down``.
  - reverse - placeholders in the former leader block that could allow two leaders are refused (``reverse-multi-node``).
    Check their values, and give a reason in ``timelock_accept_unproven``.
  - reverse - without TimeLock and a readable ``_punch``, a rollback needs ``timelock_highest_issued``.
  - reverse - ``kvs-record-at-risk`` also refuses the rollback of a service that serves. Run the printed statement.
  - rename_namespace - a rename is refused (``proof-missing``) until you say in ``timelock_accept_old_namespace`` why no
    node can start with the old namespace.
  - timestamp_restore - raising an invalidated bound by one needs the same proofs as any other number. Use the repair
    ``invalidate``.
  # Refusals that concern settings and secrets.
  - migrate - a template that would change keys outside AtlasDB's blocks is refused (``config-template``). Give the run
    the deployment's variables, or list the keys in ``atlasdb_config_template_changes``.
  - client_config - the module refuses such a template too. List the keys in ``template_changes``.
  - migrate - a template that changes the store's TLS mode is refused (``config-template``). Make that change apart.
  - all procedures - a restart that would lose a setting, such as a Java agent or a cgroup's limit, is refused
    (``node-would-not-start``). Set it in the start command, and say so in ``timelock_accept_start_risk``.
  - all procedures - another role's trigger or code that would run as the run's login is refused (``proof-missing``).
    Connect as the table's owner, or read the code and give a reason.
  - all playbooks - a service with its own ``sslfactory`` or with ``gssEncMode=require`` is refused
    (``kvs-unreachable``). Set ``ca_path`` in ``atlasdb_kvs_overrides``.
  - all playbooks - if the service has ``channelBinding=require``, the run requires it too (``kvs-denied``). Give the
    controller a route that supports it.
  - all playbooks - a login other than the service's sends no password in clear to an unverified PostgreSQL
    (``kvs-denied``). Set ``ca_path``, or use ``scram-sha-256``. Such a login needs libpq 16, as in ``psycopg[binary]``.
  - migrate - a further password in a file that every user can read, or in a ConfigMap, is refused
    (``config-exposes-secret``). Run the printed ``chmod``, or use a Secret or a placeholder.
