# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# What each code of refusal.py means, by topic, in Markdown. refusals_page.py makes docs/refusals.md of both.
# A code whose causes need different remedies has a list. A cause without `do` gets the code's advice in refusal.py.
# One paragraph becomes a row of the topic's table, and a longer text a section below it.

The inventory and the controller:
  inventory-empty: |
    No host is in the group `atlasdb_services`, or no TimeLock server is named.
  inventory-service-unnamed: |
    A node has no `atlasdb_service_name`, so it is unknown which nodes must stop together. YAML reads some names as a
    number, a date or a boolean.
  inventory-name-unusable: |
    Ansible would read a host's name as a pattern or as `localhost` (`127.0.0.1`), and act on the wrong hosts. Or a name
    is not printable, or a TimeLock server's name contains a `/`.
  inventory-service-split: |
    `--limit` or [a job slice](execution-environment.md#job-slices) leaves out some nodes of a service, which would keep
    issuing timestamps. If a host and a group have the same name, `--limit` selects the host: rename one, or list every
    node.
  inventory-node-missing: |
    The leader block (in a rollback, the one to be restored) lists more nodes than the inventory. A missing node would
    keep issuing timestamps. If `leaders` is a single placeholder, the plan compares only `quorumSize`.
    Or the embedded nodes all run, and are too few to elect a leader.
  inventory-node-shared: |
    Two nodes on one host share a configuration file, unit, pid file, command or block of a runtime file. Migrating one
    would affect the other: see [two services on one machine](inventory.md#two-services-on-one-machine).
  inventory-vars-disagree:
    - cause: |
        Nodes of one service differ in a service-wide variable, or [two groups give a host different service
        names](inventory.md#where-to-set-variables).
    - cause: |
        The nodes name different TimeLock clusters.
      do: |
        Select the services of one cluster with `--limit`.
    - cause: |
        A `when` on the playbook's import is true for only some hosts.
      do: |
        Give the condition the same value for all hosts.
  inventory-vars-internal: |
    Your variable would override a role's internal result. For example, `timelock_release_lock` is an option, but
    `timelock_released` is not.
  inventory-vars-invalid: |
    An option is missing, invalid or [not read](inventory.md#where-to-set-variables), a [hook](inventory.md#hooks) would
    fail, or a file would be written into the inventory. A timeout of 0 does not mean "no limit". `-e NAME=VALUE` and a
    survey pass strings, even empty ones: pass a dictionary as JSON, and omit a variable to get its default.
  inventory-changed: |
    The handover record lists a node that is missing from the service's group. That node could run unnoticed, now or
    after a reboot, with a different timestamp source than the others.
  inventory-namespace-shared: |
    Two services have the same namespace or timestamp table, so a change to one would affect both.
  delegate-elsewhere: |
    `timelock_delegate` is not the controller, whose clock measures the age of proofs.
    [`timelock_via`](inventory.md#stores-and-timelock-behind-another-host) routes only the connections through that
    host. `status.yml` accepts either variable.
  controller-requirements:
    - cause: |
        A Python package is missing on the controller or on `timelock_delegate`.
    - cause: |
        Kubernetes needs `kubectl`, and `awx_workflow.yml` needs the collection `awx.awx`.
      do: |
        Install it on the controller.
    - cause: |
        ansible-core is too old. A run that changes a service needs 2.19.4 or later.
      do: |
        Upgrade it, as the message shows.
    - cause: |
        Hooks and side-by-side runs use [internals of ansible-core](architecture.md#ansibles-insides), which a new
        release has moved.
      do: |
        For hooks, install an earlier release of ansible-core. Otherwise add `-e timelock_side_by_side=1`.
  internal-error: |
    The planner crashed on this service, and nothing was done to it. `status`, `resume`, `abort` and any run with
    `timelock_skip_refused` continue with the other services.
  reason-missing: |
    A variable whose name begins with `timelock_accept_` is a boolean, but must be a reason.

The nodes' configuration:
  config-missing:
    - cause: |
        *Plan, window.* A configuration file or its saved copy cannot be read. Or the inventory names a backup, such as
        `install.yml.bak`.
    - cause: |
        *In `reverse.yml`.* The nodes' leader block was not saved.
      do: |
        Follow the message, and see [Back to embedded timestamps](runbook.md#back-to-embedded-timestamps).
  config-invalid:
    - cause: |
        AtlasDB would not start with this file, [the service's own checker](inventory.md#the-services-own-checker)
        rejects it, or the collection cannot edit it safely. A file may have 4 MiB.
    - cause: |
        The collection does not know a key, or a Java option such as `-Ddw.*`.
      do: |
        If it changes neither store nor namespace, add it to `atlasdb_config_harmless_keys`.
    - cause: |
        [A Java option](inventory.md#java-options) would undo the run's edit of the file.
      do: |
        Move the setting into the node's file, and restart the node without the option.
    - cause: |
        The file has no AtlasDB block, or two.
      do: |
        Set `atlasdb_config_root`.
  config-nodes-disagree:
    - cause: |
        Nodes of one service differ in namespace, store or timestamp source.
    - cause: |
        They differ because they belong to different services.
      do: |
        Correct `atlasdb_service_name` in the inventory, and change no file.
    - cause: |
        *Plan, status.* A node is still held by a run that finished without it.
      do: |
        Follow the message, and see [A node is gone for good](runbook.md#a-node-is-gone-for-good).
  config-namespace-illegal:
    - cause: |
        TimeLock would reject the name. It reserves `leader`, `leaderPaxos`, `tl`, `lw` and `lk`.
    - cause: |
        *On Cassandra.* The name has a `-`, which a keyspace's name cannot contain.
      do: |
        Choose a namespace of only letters, digits and `_`.
    - cause: |
        *In `rename_namespace.yml`.* TimeLock would reject the new name.
      do: |
        Correct `timelock_rename_to`.
  config-namespace-mismatch:
    - cause: |
        The namespace differs from the database's name, or from `timelock.client`. Under a wrong name, the service would
        begin at timestamp 1.
    - cause: |
        *In `rename_namespace.yml`.* On Cassandra, the namespace is the keyspace's name.
      do: |
        Keep the namespace: such a service cannot be renamed.
  config-changed: |
    *Prepare, window.* A configuration file changed after the run staged its new version, or a held node's saved copy
    changed. The next run stages it again. Or a deployment pointed a link such as `current` to another release, which
    has no hold.
  config-not-writable:
    - cause: |
        *Plan, window.* The configuration folder is full, read-only, immutable or not writable for the login.
    - cause: |
        Ansible cannot run modules, because the node's disk is broken or its temporary folder is full.
      do: |
        Repair that disk, or free space on it.
    - cause: |
        *On Kubernetes.* The file or its template does not come from a mutable ConfigMap or Secret.
      do: |
        Deploy the workload with [a mutable copy](kubernetes.md#an-immutable-configuration).
  config-template: |
    `atlasdb_config_template` does not render a TimeLock configuration for this service, or has more than 4 MiB.
    `plan --diff` without the template shows what the file should contain.
  config-version-unknown:
    - cause: |
        `atlasdb_version` is not set, and the node's jar names do not show it. The version decides where the TimeLock
        block belongs. If it is misplaced, a node starts with embedded timestamps.
    - cause: |
        `timelock_server_version` is not an AtlasDB tag.
      do: |
        Set it to the version in the name of the servers' `atlasdb-client` jar.
  config-client-too-old: |
    AtlasDB before 0.49.0 needs a lock service that TimeLock no longer has.
  config-store-unsupported:
    - cause: |
        The store is neither PostgreSQL nor Cassandra.
    - cause: |
        PostgreSQL is too old.
      do: |
        Upgrade the database server first. The message names the version that it needs.
    - cause: |
        The collection cannot interpret a URL or a key that selects the database or table, such as `socketFactory` or
        another `driverClass`.
      do: |
        Set the keys that the message names in `atlasdb_kvs_overrides`, to the service's own values.
    - cause: |
        The Cassandra hosts have different ports.
      do: |
        Give them all the same port.
  config-secret-encrypted:
    - cause: |
        A credential, an address or the namespace in the file is encrypted, or is a placeholder such as `${KEYSPACE}`. A
        namespace that you supply is written into the configuration.
    - cause: |
        A fence would have to replace an encrypted login or password.
      do: |
        Render the new file with `atlasdb_config_template`.
  config-tls-missing:
    - cause: |
        `timelock_client_ssl` lacks `trustStorePath`, which even `http` needs.
    - cause: |
        It has an unknown option, or a path that begins with `~`.
      do: |
        Correct that option.
    - cause: |
        The service's user cannot read a trust store or key store.
      do: |
        Let that user read it. `namei -l FILE` shows what is in the way.
    - cause: |
        The client [cannot load the store](inventory.md#what-the-plan-tries-on-each-node).
      do: |
        Correct its password or type, or convert it as the message shows.
  config-rewritten: |
    *After a start, status.* The node's start regenerated its configuration, usually from a template, and undid the
    run's change. The run stops the node, even if it serves, and writes the right file again. Do not start it by hand
    until this is fixed.
  hold-impossible:
    - cause: |
        *Plan, window.* The hold would not keep the node from starting. The file is a link or a mount, or the service
        reads another copy, as in a [container](inventory.md#containers).
    - cause: |
        Somebody rewrote the held file or removed its marker.
      do: |
        Pause whatever did that, and see [Nodes stay held](runbook.md#nodes-stay-held).
    - cause: |
        A held node came up during a rehearsal.
      do: |
        Find out which file the service reads, and name that in `atlasdb_config_path`.

Where timestamps come from:
  config-remote-timestamps: |
    The configuration has `timestamp` and `lock` blocks: the service takes its timestamps from another service, which
    the plan names, and has no bound of its own.
  config-has-dependents: |
    Another service takes its timestamps from this one, and would stop working after the migration. The plan finds only
    dependents that are in the inventory and in `--limit`.
  service-is-one-instance: |
    Two services share a timestamp table, and one takes its timestamps from the other. They are one AtlasDB instance
    under two names.
  config-mixed-active:
    - cause: |
        *Plan, status.* Some nodes are configured for TimeLock, but the store is active. If both kinds of node run, the
        service has two timestamp sources.
    - cause: |
        The same, but the store is [closed](runbook.md#a-closed-store), so those nodes cannot serve.
      do: |
        Give them their embedded file again, and restart them.
    - cause: |
        *Window.* The run has started no node, because by the record another node may use a different source.
      do: |
        Start no node by hand. Run `status`, and do what it says.
  config-other-timelock:
    - cause: |
        *Plan, status.* A node has other TimeLock servers or TLS settings than the inventory. Two clusters have separate
        counters. If the nodes' TimeLock is gone for good, see [TimeLock is lost](runbook.md#timelock-is-lost).
    - cause: |
        The two lists share a server, so they mean the same cluster. That is harmless.
      do: |
        Correct the inventory, or run `server_list.yml`.
    - cause: |
        A rollback is unfinished, and the list has none of the servers with which it began.
      do: |
        List them again.
    - cause: |
        A node has a different namespace than the record.
      do: |
        Stop it at once, give it the recorded namespace, and see [Timestamps went
        back](runbook.md#timestamps-went-back). If the record is older than the node's last run, check the reports for a
        later rename.
  config-drifted: |
    *Status, end of a run.* A migrated node has an older configuration again, usually from configuration management, and
    will not serve after its next start. If the store is an old copy, or the node has its namespace from before a
    rename, timestamps are issued twice: see [Status says wrong](runbook.md#status-says-wrong).
  invalidated-after-rollback: |
    The service was rolled back and not migrated again, but its store is invalidated. A node that started with a
    TimeLock configuration may have done that while the others served.
  node-on-old-service:
    - cause: |
        *Plan, status.* The store is invalidated, but a node with its old file still issues the rest of its block, up to
        1,000,000 timestamps.
    - cause: |
        The node's file is for TimeLock, but the node was not restarted. Behind a proxy, merely touching the file looks
        the same.
      do: |
        Stop it now, and check that its process is gone. Then run `status`, which says whether you may start it.
    - cause: |
        The same, and the store is active.
      do: |
        Stop it now, and see [Files for TimeLock, and an active
        store](runbook.md#files-for-timelock-and-an-active-store).
  second-timestamp-service:
    - cause: |
        *Plan, window, status.* The bound rose while no node served, and another client has a session at the store, or
        could have one unseen. That client, such as a job with a copy of the old file, may be issuing timestamps. The
        [nodes stay held](runbook.md#nodes-stay-held).
    - cause: |
        *Status.* `_punch` shows two blocks in use at once.
      do: |
        Stop every node and every other client of the store, and see [Timestamps went
        back](runbook.md#timestamps-went-back).
    - cause: |
        *Status, rehearsal.* The service's own embedded nodes or pods have several elections.
      do: |
        Leave only one node running, and see [Several elections](runbook.md#several-elections).
  store-copied: |
    *Plan, status.* The store has the handover record of another installation, as after a refresh of staging from a
    backup of production. Its timestamps come from that installation's source.
  store-reactivated: |
    *Plan, window, status.* Every node is configured for TimeLock, but the store is active. Somebody restored a backup,
    rolled back by hand, or changed only the nodes' configuration.
  timestamps-went-back: |
    *Status, plan.* Clients record a timestamp every minute, and one was smaller than an earlier one. With
    `timelock_history_hours`, this may be a past event. [A clock](runbook.md#what-status-says) that was set back by
    over five minutes looks the same: check the machine's log. If the message names a run, see [services that 0.1.0 has
    moved](upgrades.md#services-that-010-has-moved).
  migration-by-hand: |
    *Plan, status.* Somebody began a manual migration: every node is down and configured for TimeLock, the store is
    active, TimeLock has no such namespace, and no run is recorded. Timestamps are safe as long as no node starts.

The store:
  kvs-unreachable: |
    *Plan, window.* The store does not respond, has too few replicas up, or has a transient error. Or the controller
    lacks [the files to verify its certificate](inventory.md#tls). In the window, a run waits for
    `timelock_store_timeout`. Then the nodes stay held, because the state of the store is unknown.
  kvs-rejected:
    - cause: |
        *Plan, prepare, window.* The store returns a permanent error, such as from a trigger, a constraint or a full
        disk, so the run does not wait.
    - cause: |
        The service's sessions are read-only, so a node would not start again.
      do: |
        Have the administrator turn `default_transaction_read_only` off for the service's login.
  kvs-denied:
    - cause: |
        The login is rejected, or lacks [a right](privileges.md). The message says which, and shows the `GRANT` if it
        can.
    - cause: |
        *Window, on Cassandra.* A node that was down does not have the rights yet.
      do: |
        Run `nodetool repair --full system_auth` there.
  kvs-record-at-risk: |
    *On Cassandra.* The keyspace `atlasdb_timelock` has fewer replicas than the service's, so the handover record could
    be lost. Run both the `ALTER KEYSPACE` and the repair in the message: new replicas are empty until then.
  kvs-standby-away: |
    *Plan, window, on PostgreSQL.* Too few synchronous standbys are connected, or one does not confirm a commit. After
    the invalidation, the nodes stay held. Do not fail over: only the primary may have the change.
  kvs-published: |
    *On PostgreSQL.* A subscriber would receive a table or column that it lacks: the table of handover records or, in a
    rollback, a column of the timestamp table. It would stop, and its slot would retain all WAL. See [Standbys and
    subscribers](replication.md#subscribers).
  kvs-identity:
    - cause: |
        *Plan, window.* The database is not the one seen before: it is another server, a standby, an older copy or
        another table, and its bound may be too small.
    - cause: |
        Cassandra's CQL and Thrift ports belong to different clusters.
      do: |
        Set `port` in `atlasdb_kvs_overrides` to the CQL port of the service's cluster.
    - cause: |
        PostgreSQL has several timestamp tables.
      do: |
        Run `SHOW search_path;` with the service's login, and set the result as `search_path` in
        `atlasdb_kvs_overrides`.
  kvs-lock-held: |
    *Prepare, window.* Another session, such as a backup, has locked PostgreSQL's timestamp table or the record.
    `timelock_ignore_sessions` does not help. The run waits for `timelock_session_wait` before the stop, and for 5 s
    after it.
  kvs-client-waiting: |
    A rollback or a task of yours was to open [a closed store](runbook.md#a-closed-store), but a process that started
    with a file for TimeLock still runs. It would migrate the store while embedded nodes serve. Nothing was changed.
    *Plan, status:* such a process has written a timestamp above the bound into `_punch`, so the bound must be raised.
  kvs-session-open: |
    *Prepare, window; on Cassandra also plan.* [Somebody else uses the
    database](runbook.md#somebody-else-uses-the-database). If that is an AtlasDB client, it can still issue timestamps.
    Before the invalidation, the service is restored. After it, the nodes stay held.

The fence:
  fence-login: |
    The login in `atlasdb_kvs_new_login` is the same as the old one, sees different tables, lacks
    [rights](privileges.md#the-fence), or cannot log in from the controller or a node. Or the old login is already
    disabled, or the run cannot test it [on Cassandra](inventory.md#postgresql-with-a-fence) to verify the fence.
  fence-denied: |
    The collection cannot disable the old login, or enable it again. It uses that login itself, or lacks the rights that
    the message names.
  fence-shared: |
    The fence would lock out another user of the old login: a service, a session in another database, a standby or a
    subscriber. Or, on Cassandra, the login has rights in other keyspaces.
  fence-changed:
    - cause: |
        `atlasdb_kvs_new_login` no longer matches the service's finished or unfinished fence, so nodes would get a
        disabled login.
    - cause: |
        A node still has the login that the fence has disabled.
      do: |
        Give it the login that the others have.
    - cause: |
        The fence would disable the login of a node that is on TimeLock already.
      do: |
        Unset `atlasdb_kvs_new_login` for this service.
  fence-unsupported:
    - cause: |
        This Cassandra has no authentication or no authorizer, so no rights can be revoked.
    - cause: |
        The service's login is a superuser of Cassandra.
      do: |
        Grant that login the rights that the service needs, and then remove `SUPERUSER` with the statement in the
        message.
  fence-open: |
    *Window.* The old login was disabled, but still has sessions or can log in again. The service was restored.
    Cassandra may cache rights for longer than the run waits (`permissions_validity_in_ms`, `roles_validity_in_ms`). If
    a disabled login was granted rights again there, run `ALTER ROLE ... WITH LOGIN = true` first.

The bound:
  bound-absent: |
    *Plan, status.* The timestamp table is missing or empty. Usually the database, keyspace, login, search path or
    prefix is wrong.
  new-but-not-empty: |
    `atlasdb_service_is_new` is set, but the store has a bound, rows or a recorded handover. Treated as new, the service
    would begin again at 1.
  bound-ambiguous: |
    *Plan, status.* The timestamp table has several numbers, or one in the wrong place. AtlasDB would pick one of them.
  bound-renamed: |
    The timestamp table has neither the column `last_allocated` nor `legacy_last_allocated`. AtlasDB would treat it as
    empty, and begin again at 10000, or on TimeLock at 1.
  bound-unreadable: |
    The store is invalidated and has no backup of its bound, so it is unknown how far to fast-forward TimeLock.
  bound-manual-backup: |
    *On Cassandra.* The store is invalidated, and the bound's backup is in column 0x7472, as AtlasDB's manual migration
    guide instructs. AtlasDB itself reads `oldTs`, so no node starts on TimeLock.
  bound-length: |
    *On Cassandra.* The bound has more than 8 bytes, as AtlasDB 0.32.0 wrote it. Later clients cannot migrate it.
  bound-out-of-range:
    - cause: |
        *Plan, window.* The bound is negative, not a 64-bit integer, or so large that a fast-forward would break
        TimeLock for good. Do not replace it with a lower number: only AtlasDB's maintainers can tell whether timestamps
        were issued from it.
    - cause: |
        The number that you have given is out of that range.
      do: |
        Correct `timelock_highest_issued`.
  jump-too-large: |
    *Plan of a repair, or of a rollback with `timelock_lost`.* `timelock_highest_issued` is more than 10^14 above every
    number that the run has read. [That jump](runbook.md#a-safe-number) would stall AtlasDB's sweep for two days or
    more.
  bound-below-record:
    - cause: |
        *Plan, window, status.* The bound is lower than one that a run has recorded. Embedded nodes would issue the
        timestamps in between again.
    - cause: |
        No embedded node serves, and the store [may be from a backup](how-it-stays-safe.md#a-restored-store).
      do: |
        Start no node. If the database was only moved, with every commit, give that reason in
        `timelock_accept_identity`. Otherwise run [the repair](runbook.md#somebody-restored-a-backup) `raise`.
  bound-contradicted: |
    *Plan, window, status.* The store contains a timestamp above the bound, in AtlasDB's table `_punch` or in
    Cassandra's column 0x7472. If a node was on TimeLock while the store was active, the number came from TimeLock: see
    [back to embedded timestamps](runbook.md#back-to-embedded-timestamps). Or [somebody restored a
    backup](runbook.md#somebody-restored-a-backup). In a task of your own: the bound that it asks for is too low.
  bound-moved:
    - cause: |
        *Window.* The bound rose while every node was down, so a client is still running. The service is restored,
        unless that client may be connected (`second-timestamp-service`).
    - cause: |
        *Window.* The bound fell, so the store was replaced with an older copy.
      do: |
        Start nothing, and see [Somebody restored a backup](runbook.md#somebody-restored-a-backup).

TimeLock:
  timelock-unreachable:
    - cause: |
        *Plan, window.* The controller cannot reach a majority of the servers.
    - cause: |
        The servers are slow.
      do: |
        Raise `timelock_timeout`: each request gets a sixth of it, and at least 5 s.
    - cause: |
        The named nodes [reach no server](inventory.md#what-the-plan-tries-on-each-node).
      do: |
        Open the route from those nodes.
    - cause: |
        The servers are gone for good.
      do: |
        See [TimeLock is lost](runbook.md#timelock-is-lost).
  timelock-no-leader: |
    *Plan, prepare, window.* A majority of the servers responds, but none is the leader.
  timelock-many-leaders: |
    *Plan, window.* Two servers are leaders for longer than an election takes. The list names two clusters, or a broken
    one. Timestamps would be issued twice.
  timelock-not-timelock: |
    The response is not TimeLock's. It may come from a login page, a proxy or another context path.
  timelock-clusters-differ: |
    *Plan, prepare.* The listed servers are not one cluster, or two addresses belong to one server, so a majority cannot
    be counted.
  timelock-tls:
    - cause: |
        The controller rejects a certificate, its own is rejected, or a TLS file is missing.
    - cause: |
        A server's certificate has expired.
      do: |
        Give the servers [new certificates](timelock-servers.md#new-certificates).
    - cause: |
        The message names nodes: [their handshake](inventory.md#what-the-plan-tries-on-each-node) fails at every server.
      do: |
        Correct `timelock_client_ssl`, or the stores that it names.
  timelock-namespace-used: |
    TimeLock already has this namespace, and no record shows that it belongs to this service. If another service owns
    it, their timestamps would be mixed. A record that may have come with [a copy](runbook.md#the-store-is-a-copy) shows
    nothing.
  timelock-behind-backup: |
    *Plan, prepare, status.* The store is invalidated, but TimeLock lacks the namespace or would issue old timestamps.
    If TimeLock is gone for good, see [TimeLock is lost](runbook.md#timelock-is-lost). If somebody invalidated the store
    by hand, and no node is configured for TimeLock, `repair.yml` finishes the migration.
  timelock-too-old: |
    TimeLock before 0.643.0 can issue a timestamp twice. The servers do not report their version, so the check relies on
    `timelock_server_version`. Without that variable, it detects only servers before 0.211.2.

    A newer client also needs a newer TimeLock. A plain version is the AtlasDB tag that the servers were built from, as
    in the name of their `atlasdb-client` jar. Palantir's own packages are numbered differently, and take a prefix:

    | client | refused below | warning below |
    |---|---|---|
    | any | `0.643.0`, `palantir-0.438.1` | `palantir-0.1161.0`: not known to be safe |
    | from 0.737.0 | `0.667.0`, `palantir-0.1161.0` | `0.677.0` |
    | from 0.754.0 | the same | `0.677.0`, `palantir-0.1295.0` |
    | from 0.1140.0 | the same | `0.677.0`, `palantir-0.1606.0` |
  timelock-client-limit: |
    *Prepare.* TimeLock does not create the namespace. Its client limit is reached, or new clients are disabled.
  timelock-stuck: |
    *Plan, prepare, window.* The namespace exists but returns no timestamp, so the service would not start.
  timelock-behind: |
    *Window.* TimeLock was fast-forwarded, but its next timestamp is not above the bound.
  timelock-not-quiet:
    - cause: |
        *Window of a rollback or rename.* Every node is stopped, but a client outside the inventory still takes
        timestamps.
    - cause: |
        TimeLock's leader has changed during that check.
      do: |
        Nothing needs fixing: type the printed command.
    - cause: |
        Nodes already serve with embedded timestamps, and TimeLock has reached their bound.
      do: |
        Stop every node first, and then that client.
    - cause: |
        *In a task of your own.* The service whose bound it would make live is still running.
      do: |
        Check that the task names the right service, and stop its clients.
  timelock-went-backwards: |
    *Prepare, window, `timelock_servers.yml`.* TimeLock issued a timestamp that is not above an earlier one. A server
    may have lost its data.

TimeLock's servers:
  server-cluster-split: |
    `--limit` leaves out servers of the cluster.
  server-config-invalid: |
    TimeLock would not start with these variables, or would skip a check. Causes are fewer than three members, a
    duplicate member, nested directories, a `timelock_context_path`, or a name that a unit or class path would misread.
  server-tls-missing: |
    The cluster has several servers but no key store. TimeLock's servers talk to each other only over TLS.
  server-java-missing: |
    A server has no working Java, or one that cannot run the package.
  server-package: |
    The package or its checksum is not set, or the package cannot be fetched, or it does not match its checksum or
    version.
  server-downgrade: |
    This version cannot read all the data that the newer one wrote, and would issue timestamps again.
  server-data-lost: |
    A server's data is missing, usually because a volume is not mounted. Started as new, the server would vote without
    its earlier Paxos promises. If the data is gone for good, see [A server has lost its
    disk](timelock-servers.md#a-server-has-lost-its-disk).
  server-data-unknown: |
    The host has the data or the open port of a TimeLock that this role did not bootstrap. A new server at that address
    would lack the old one's Paxos promises.
  server-data-precreated: |
    A server has never started, but its data directory already exists.
  server-members-changed: |
    The group's members, or their addresses or ports, have changed since the bootstrap.
  server-clusters-differ: |
    Two servers of the group belong to different clusters.
  server-quorum: |
    *In the rolling restart.* Another server does not respond, so this one is not stopped.
  server-not-serving: |
    *In the rolling restart, and at the end.* A server was started but does not respond as TimeLock. No other server is
    touched. See `journalctl -u timelock`, and `var/log` in its root directory.
  server-bootstrap-unfinished: |
    *After another failure.* The run ended before every server of a new cluster was restarted with `is-new-service` off.
    Until then, such a server does not come back by itself after a crash or a reboot.

The nodes and their proofs:
  node-unreachable: |
    Ansible could not probe a node or a TimeLock server, or `kubectl` could not read a workload.
    `No start of json char found` means that Python is broken. Ansible also skips a host that failed in an earlier play.
    Continue without a node only if it is certain to [stay down](runbook.md#a-node-is-gone-for-good).
  node-unhealthy-before:
    - cause: |
        A node is down, starting or unhealthy before its migration, so the run could not prove later that it has
        stopped. A rollback, a rename and a resumed run accept a node that is down.
    - cause: |
        The node has its old configuration, and the store is invalidated, so it cannot become healthy.
      do: |
        Stop it, and run `migrate.yml`.
    - cause: |
        The node is [broken for good](runbook.md#a-node-is-gone-for-good).
      do: |
        Name it in `timelock_confirmed_down`. The migration then leaves it held.
  node-would-not-start: |
    A node serves, but lacks [something that its next start needs](procedures.md#what-a-start-needs). Do not restart it
    before you have fixed that. `atlasdb_kvs_overrides` does not help, because it changes only the collection's login.
  node-lost: |
    *Prepare, window, end of a run.* A node stopped responding or missed a step, and may still issue timestamps. Before
    the invalidation, the other nodes are restored. After it, they continue if the node was proved stopped. If it is
    gone for good, see [the runbook](runbook.md#a-node-is-gone-for-good).
  node-still-running: |
    *Window.* A process of the service survived the stop, and can issue timestamps from memory. It got a SIGTERM after
    half of `atlasdb_stop_timeout`, and is killed only with `atlasdb_stop_kill: true`. The run waits up to one more
    minute, and restarts the node if the process ends.
  node-unhealthy: |
    *After the invalidation, or during a restore.* A node does not serve after its start, or stopped serving before the
    run ended. No data is at risk. Never restore its old configuration by hand: with an invalidated store, the node
    fails or hangs.
  node-not-on-timelock: |
    *After the invalidation.* A node runs, but has no connection to TimeLock or takes no timestamps from it.
  port-still-open: |
    *Window.* The service's process is gone, but its port is still open. The listener is a second process of the
    service, or would keep the node from starting.
  probe-blind:
    - cause: |
        *Plan, window.* A probe does not detect the running node, so it could not prove a stop. Here, the service
        manager shows no process, or has no such unit, container or script.
    - cause: |
        An option has a NUL character, open quotes or an invalid name, or is not set.
      do: |
        Correct the variable that the message names.
    - cause: |
        A program is missing: the start or stop command, or the service manager's client.
      do: |
        Correct that command, `atlasdb_service_manager` or `atlasdb_manager_command`.
    - cause: |
        Such a program or script is not executable.
      do: |
        Make it executable for Ansible's user.
    - cause: |
        The service manager's client fails, or does not answer.
      do: |
        Fix the error that it reports on the node.
    - cause: |
        Ansible's user may not read the processes, the sockets or the pid file.
      do: |
        Run the tasks with `ansible_become`, as root.
    - cause: |
        The pid file names a [foreign process](procedures.md#hold-and-stop-the-nodes), such as a supervisor, or has a
        pid from inside a container.
      do: |
        Set `atlasdb_pid_file` to the service's own, or `atlasdb_service_manager` to `supervisord`, `docker` or
        `podman`.
    - cause: |
        The node runs, but does not listen on a port of `atlasdb_service_ports`.
      do: |
        Correct that variable, or leave it out.
    - cause: |
        The node could not be started again: systemd-run has created its unit, the unit is masked, or the container has
        `--rm`.
      do: |
        Give the service a unit file of its own, unmask the unit, or create the container without `--rm`.
    - cause: |
        systemd-logind would end the service when Ansible logs out.
      do: |
        Let Ansible become root, or run `loginctl enable-linger USER` on the node.
    - cause: |
        The store shows no session of the node, because the run looks at another database.
      do: |
        Correct `atlasdb_kvs_overrides`.
    - cause: |
        A pooler, address translation in front of Cassandra, or `idle_session_timeout` hides the node's sessions.
      do: |
        Follow the message, and see [poolers](inventory.md#postgresql-behind-a-pooler) or
        [Cassandra](inventory.md#cassandra).
    - cause: |
        An entry of `timelock_ignore_sessions` matches the nodes' sessions. `timelock_accept_unproven` overrides that
        only for a service that is already on TimeLock.
      do: |
        Remove that entry.
    - cause: |
        The running service does not write to this store. Clients since 0.158.6 write a timestamp every minute, so the
        store is a copy or an abandoned table.
      do: |
        Find the service's database and table, and set them in `atlasdb_kvs_overrides`.
    - cause: |
        *On Kubernetes.* There is no such workload or container, or several containers mount the file.
      do: |
        Correct `atlasdb_service_unit`, the namespace or the context, or set `atlasdb_kubernetes_container`.
  proof-missing:
    - cause: |
        *Window.* A proof that a step needs is missing, or a node has no permit for its file.
    - cause: |
        *Window.* A proof is too old.
      do: |
        Type the printed command. If it happens again, migrate fewer services at once (`timelock_waves`), or raise
        `timelock_max_proof_age`.
    - cause: |
        *Plan.* A node is down, and no run has seen both its process and its sessions.
      do: |
        Start it, or see [A node is gone for good](runbook.md#a-node-is-gone-for-good).
    - cause: |
        *Plan.* A rehearsal's fence would hide an unknown client. No waiver lifts that.
      do: |
        Abort the unfinished run first.
    - cause: |
        *Plan.* A pod's end was not reported, in this run or an earlier one.
      do: |
        See [If something interferes](kubernetes.md#if-something-interferes).
    - cause: |
        *Plan.* The store's clients cannot all be seen.
      do: |
        Let the run check the hosts of [Cassandra](inventory.md#cassandra) (also [for a
        workload](kubernetes.md#cassandra)) or of the [pooler](inventory.md#postgresql-behind-a-pooler), or use a fence.
    - cause: |
        *Plan.* A node's connections cannot be told from others. It shares its address with another service's node,
        another process or an entry of `timelock_kvs_known_clients`.
      do: |
        If `--limit` leaves out a service of the same Cassandra, [plan all services](inventory.md#hundreds-of-services)
        first. Otherwise follow the message.
  hook-failed: |
    A hook failed. *Before the stop*, the service is restored. *After a start*, the node serves but may be missing from
    its load balancer, for example. The other nodes are still started.

Workloads on Kubernetes:
  workload-denied:
    - cause: |
        The login lacks the right that the message names, or is not logged in.
    - cause: |
        A [dry run](kubernetes.md#dry-runs-before-the-stop) shows that a quota or an admission rule rejects one of the
        run's writes or the next pod.
      do: |
        Ask the cluster's administrator to raise the quota, or for an exception to that rule.
  workload-managed: |
    An operator that owns the workload or its configuration would undo the hold, or Argo CD, Flux, KEDA, External
    Secrets or Config Sync would. Name an owner as `KIND/NAME` or `KIND`.
  workload-rollout: |
    Not all pods have the latest template, a pod is being deleted, or the rollout has a partition, or is paused
    while all pods serve.
  workload-unsupported: |
    The workload or the procedure is [not supported on Kubernetes](kubernetes.md#limits).
  config-shared: |
    The same file is mounted by a workload outside the service, an unsuspended Job or CronJob, or another pod. That
    could be a client that no run stops, and the hold would affect it too. See [which shapes
    migrate](kubernetes.md#which-shapes-migrate).

The client's own migration, rehearsal, rollback and rename:
  migration-unsuitable: |
    `timelock_migration` is `automated`, but on a relational store a client before AtlasDB 0.253.2 only logs a line, and
    TimeLock would begin at 1. Or the variable is neither `manual` nor `automated`.
  migration-not-done: |
    *After the first node's start*, with `timelock_migration: automated`. The node left its store active, or its log
    (`timelock_client_log`) shows no migration from the final bound. No timestamp went backwards, because TimeLock was
    already above the bound. The other nodes stay held.
  rehearsal-needs-outage: |
    `timelock_rehearse_rolling` restarts one node at a time, which needs a leader block whose `quorumSize` is below the
    number of nodes. Closing the store needs all nodes down.
  repair-unsuitable: |
    `timelock_repair_action` names [a repair](runbook.md#repairs) that does not fit the service's files and store.
  reverse-not-migrated:
    - cause: |
        *Plan of `reverse.yml`.* The store is active, and no node is on TimeLock.
    - cause: |
        The same, and a dead migration still holds the nodes.
      do: |
        Run `abort.yml`, which restores them.
    - cause: |
        A restore is refused, because a node may have been on TimeLock.
      do: |
        Finish the migration. You can roll it back afterwards.
  reverse-multi-node:
    - cause: |
        *Plan.* The client is 0.910.0 or later, and does not start with a leader block of several nodes.
    - cause: |
        *Plan, window.* A rollback or a restore would start embedded nodes that have several elections. It is refused,
        or leaves some of them held.
      do: |
        Keep one node, or one replica. Stop the others for good, and see [Several
        elections](runbook.md#several-elections).
  reverse-unfinished: |
    *Plan of `migrate.yml`, status.* A rollback is unfinished. Do not start a node by hand: TimeLock may have issued
    more timestamps since, and `reverse.yml` first raises the bound above them.
  reverse-timelock-lost:
    - cause: |
        *Plan and window of `reverse.yml`.* TimeLock lacks the namespace or returns old timestamps, so the service's
        highest timestamp is unknown.
    - cause: |
        With `timelock_lost`: `timelock_highest_issued` is missing or too small.
      do: |
        Set it to a number that no timestamp exceeds: see [TimeLock is lost](runbook.md#timelock-is-lost).
    - cause: |
        With `timelock_lost`: TimeLock responds after all.
      do: |
        Leave out `timelock_lost`. If TimeLock has lost data, fast-forward it first.
  rename-unclear: |
    *Plan of `rename_namespace.yml`.* The playbook renames one service's namespace at a time.
  rename-not-migrated:
    - cause: |
        *Plan of `rename_namespace.yml` and `server_list.yml`.* The service is not fully on TimeLock. Before a
        migration, you can change the namespace in the configuration.
    - cause: |
        The service has an unfinished run of another playbook.
      do: |
        Finish that run first, or abort it.
  rename-unfinished: |
    *Plan of every playbook that changes services, status.* A rename is unfinished, and nodes may already serve with the
    new namespace. If TimeLock was lost meanwhile, see [another namespace](runbook.md#another-namespace-on-timelock).

The run and its lock:
  window-too-long: |
    *Window.* The outage exceeded `timelock_window_limit` before the invalidation, and the service was restored. Usually
    nodes stop slowly or sessions linger. Migrating fewer services at once (`timelock_waves`) also helps.
  hook-missing: |
    The unfinished run had a [hook](inventory.md#hooks) or `timelock_cleanup_tasks`, but `resume` or `abort` has none.
    Or the hook would now fail, for example on a missing variable. Nodes could stay out of their load balancer.
    The status also shows this code if the next run needs such a file, and this controller lacks it.
  plan-stale:
    - cause: |
        *Plan, prepare.* Something other than the bound has changed since the plan, or a
        [workflow](execution-environment.md#a-workflow-for-a-large-fleet) job does not match its plan.
    - cause: |
        The plan file has no plan, or more than 64 MiB.
      do: |
        Correct `timelock_plan_file`, or make smaller plans with `--limit`.
    - cause: |
        One `ansible-playbook` command names two playbooks that change services.
      do: |
        Run them separately.
    - cause: |
        `--start-at-task` skips a playbook's beginning.
      do: |
        Run the playbook without it.
    - cause: |
        *At any step.* A workload or its cluster was replaced.
      do: |
        Follow the message, and see [A run keeps its cluster](kubernetes.md#a-run-keeps-its-cluster).
  operator-locked: |
    *Plan, prepare.* Another run has locked the service or TimeLock's servers, or one of its commands is still running
    on the node. With `timelock_release_lock`: the named run is alive, or does not own the lock.
  operator-lock-lost: |
    *At any time.* Another run has taken over this service's lock, so this run does nothing more.
