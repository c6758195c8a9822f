# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# What each code of refusal.py means, by topic, in Markdown. refusals_page.py makes docs/refusals.md of both.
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
  inventory-vars-disagree: |
    Nodes of one service differ in a service-wide variable, or [two groups give a host different service
    names](inventory.md#where-to-set-variables). Or the nodes name different TimeLock clusters: select the services of
    one cluster with `--limit`. Or a `when` on the playbook's import is true for only some hosts.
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
  controller-requirements: |
    A Python package is missing on the controller or on `timelock_delegate`. Kubernetes also needs `kubectl`, and
    `awx_workflow.yml` needs `awx.awx`. Hooks and side-by-side runs use [internals of
    ansible-core](architecture.md#ansibles-insides), which a new release may have moved. A run that changes a service
    needs ansible-core 2.19.4 or later.
  internal-error: |
    The planner crashed on this service, and nothing was done to it. `status`, `resume`, `abort` and any run with
    `timelock_skip_refused` continue with the other services.
  reason-missing: |
    A variable whose name begins with `timelock_accept_` is a boolean, but must be a reason.

The nodes' configuration:
  config-missing: |
    *Plan, window.* A configuration file or its saved copy cannot be read. Or the inventory names a backup, such as
    `install.yml.bak`. In `reverse.yml` also: [the nodes' leader block was not
    saved](runbook.md#back-to-embedded-timestamps).
  config-invalid: |
    AtlasDB would not start with this file, [the service's own checker](inventory.md#the-services-own-checker) rejects
    it, or the collection cannot edit it safely. A file may have 4 MiB. If an unknown key, or a Java option such as
    `-Ddw.*`, changes neither store nor namespace, add it to `atlasdb_config_harmless_keys`. If there is no AtlasDB
    block or there are two, set `atlasdb_config_root`.
  config-nodes-disagree: |
    Nodes of one service differ in namespace, store or timestamp source. Usually they are different services: then
    correct the inventory, not the files. *In the status* also: a node is still held by [a run that finished without
    it](runbook.md#a-node-is-gone-for-good).
  config-namespace-illegal: |
    TimeLock would reject the name. It reserves `leader`, `leaderPaxos`, `tl`, `lw` and `lk`. On Cassandra, a `-` is
    refused too, because keyspace names cannot contain it.
  config-namespace-mismatch: |
    The namespace differs from the database's name, or from `timelock.client`. Under a wrong name, the service would
    begin at timestamp 1. `rename_namespace.yml` refuses a service on Cassandra, whose namespace is its keyspace's name.
  config-changed: |
    *Prepare, window.* A configuration file changed after the run staged its new version, or a held node's saved copy
    changed. The next run stages it again. Or a deployment pointed a link such as `current` to another release, which
    has no hold.
  config-not-writable: |
    *Plan, window.* The configuration folder is full, read-only, immutable or not writable for the login. Or Ansible
    cannot run modules, because the node's disk is broken or its temporary folder is full. On Kubernetes, the file or
    its template does not come from a mutable ConfigMap or Secret.
  config-template: |
    `atlasdb_config_template` does not render a TimeLock configuration for this service, or has more than 4 MiB.
    `plan --diff` without the template shows what the file should contain.
  config-version-unknown: |
    `atlasdb_version` is not set, and the node's jar names do not show it. The version decides where the TimeLock block
    belongs. If it is misplaced, a node starts with embedded timestamps. In `timelock_servers.yml`:
    `timelock_server_version` is not an AtlasDB tag.
  config-client-too-old: |
    AtlasDB before 0.49.0 needs a lock service that TimeLock no longer has.
  config-store-unsupported: |
    The store is neither PostgreSQL 10 or later nor Cassandra. Or the collection cannot interpret a key that selects the
    database or table, such as `socketFactory` or another `driverClass`. Then
    set the named keys in `atlasdb_kvs_overrides` to the service's own values.
  config-secret-encrypted: |
    A credential, an address or the namespace in the file is encrypted, or is a placeholder such as `${KEYSPACE}`. A
    namespace that you supply is written into the configuration. With a fence, an encrypted login or password needs
    `atlasdb_config_template`.
  config-tls-missing: |
    `timelock_client_ssl` lacks `trustStorePath`, which even `http` needs, or has an unknown option or a path that
    begins with `~`. Or the service's user cannot read a trust store or key store (`namei -l FILE` shows why), or the
    client [cannot load it](inventory.md#what-the-plan-tries-on-each-node).
  config-rewritten: |
    *After a start, status.* The node's start regenerated its configuration, usually from a template, and undid the
    run's change. The run stops the node, even if it serves, and writes the right file again. Do not start it by hand
    until this is fixed.
  hold-impossible: |
    *Plan, window.* The hold would not keep the node from starting. The file is a link or a mount, or the service reads
    another copy, as in a [container](inventory.md#containers). Or somebody rewrote the held file or removed its marker.
    Or a held node came up during a rehearsal.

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
  config-mixed-active: |
    *Plan, status.* Some nodes are configured for TimeLock, but the store is active. If both kinds of node run, the
    service has two timestamp sources. *Window.* The run has started no node, because by the record another node may use
    a different source.
  config-other-timelock: |
    *Plan, status.* The possible causes are:

    - *A node has different TimeLock servers or TLS settings than the inventory.* Two clusters have separate counters.
      Lists that share a server mean the same cluster, which is harmless: correct the inventory, or run
      `server_list.yml`. If the nodes' TimeLock is gone for good, see [TimeLock is lost](runbook.md#timelock-is-lost).
    - *A rollback is unfinished, and the list has none of the servers with which it began.* List them again.
    - *A node has a different namespace than the record.* Stop it at once, give it the recorded namespace, and see
      [Timestamps went back](runbook.md#timestamps-went-back). If the record is older than the node's last run,
      check the reports for a later rename.
  config-drifted: |
    *Status, end of a run.* A migrated node has an older configuration again, usually from configuration management, and
    will not serve after its next start. If the store is an old copy, or the node has its namespace from before a
    rename, timestamps are issued twice: see [Status says wrong](runbook.md#status-says-wrong).
  invalidated-after-rollback: |
    The service was rolled back and not migrated again, but its store is invalidated. A node that started with a
    TimeLock configuration may have done that while the others served.
  node-on-old-service: |
    *Status.* The store is invalidated, but a node still issues the rest of its block, up to 1,000,000 timestamps. If
    its file is already for TimeLock, the node was not
    restarted: stop it, check that its process is gone, and start it.
    Behind a proxy, merely touching the file causes this code too. *If the store is active*, see [the
    runbook](runbook.md#files-for-timelock-and-an-active-store).
  second-timestamp-service: |
    *Plan, window, status.* The bound rose while no node served, and another client has a session at the store, or
    could have one unseen. That client, such as a job with a copy of the old file, may be issuing timestamps. The
    [nodes stay held](runbook.md#nodes-stay-held). In the status also: `_punch` shows two blocks in use at once. In the
    status and in a rehearsal also: the service's own embedded nodes or pods have [several
    elections](runbook.md#several-elections).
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
  kvs-rejected: |
    *Plan, prepare, window.* The store returns a permanent error, such as from a trigger, a constraint or a full disk,
    so the run does not wait. Or the service's sessions are read-only (`default_transaction_read_only`), so a node would
    not start again.
  kvs-denied: |
    The login is rejected, or lacks [a right](privileges.md). The message shows the `GRANT`. *In the window, on
    Cassandra*, a node that was down may not have the rights yet: run `nodetool repair --full system_auth` there.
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
  kvs-identity: |
    *Plan, window.* The database is not the one seen before: it is another server, a standby, an older copy or another
    table, and its bound may be too small. Or Cassandra's CQL and Thrift ports belong to different clusters. Or
    PostgreSQL has several timestamp tables: run `SHOW search_path;` with the service's login, and set the result as
    `search_path` in `atlasdb_kvs_overrides`.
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
  fence-changed: |
    `atlasdb_kvs_new_login` no longer matches the service's finished or unfinished fence, so nodes would get a disabled
    login. Or a node on TimeLock still has the old login, which the fence has disabled or would disable.
  fence-unsupported: |
    This Cassandra has no authentication or no authorizer, or the service's login is a superuser, so no rights can be
    revoked. Instead of unsetting the variable, grant that login the service's rights, and then remove
    `SUPERUSER`.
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
  bound-out-of-range: |
    *Plan, window.* The bound is negative, not a 64-bit integer, or so large that a fast-forward would break TimeLock
    for good. Do not replace it with a lower number: only AtlasDB's maintainers can tell whether timestamps were issued
    from it.
  jump-too-large: |
    *Plan of a repair, or of a rollback with `timelock_lost`.* `timelock_highest_issued` is more than 10^14 above every
    number that the run has read. [That jump](runbook.md#a-safe-number) would stall AtlasDB's sweep for two days or more.
  bound-below-record: |
    *Plan, window, status.* The bound is lower than one that a run has recorded. Embedded nodes would issue the
    timestamps in between again.
  bound-contradicted: |
    *Plan, window, status.* The store contains a timestamp above the bound, in AtlasDB's table `_punch` or in
    Cassandra's column 0x7472. If a node was on TimeLock while the store was active, the number came from TimeLock: see
    [back to embedded timestamps](runbook.md#back-to-embedded-timestamps). Or [somebody restored a
    backup](runbook.md#somebody-restored-a-backup). In a task of your own: the bound that it asks for is too low.
  bound-moved: |
    *Window.* The bound changed while every node was down. If it rose, a client is still running. The service is
    restored, unless that client may be connected (`second-timestamp-service`). If it fell, the store was replaced
    with an older copy: see [the runbook](runbook.md#the-store-was-replaced).

TimeLock:
  timelock-unreachable: |
    *Plan, window.* The controller cannot reach a majority of the servers, or the named nodes [reach no
    server](inventory.md#what-the-plan-tries-on-each-node). If the servers are slow, raise `timelock_timeout`: each
    request gets a sixth of it, and at least 5 s. See also [TimeLock is lost](runbook.md#timelock-is-lost).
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
  timelock-tls: |
    A certificate is rejected or [has expired](timelock-servers.md#new-certificates), or a TLS file is missing. If the
    message names nodes, [their handshake](inventory.md#what-the-plan-tries-on-each-node) with `timelock_client_ssl`
    fails at every server.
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
  timelock-not-quiet: |
    *Window of a rollback or rename.* Every node is stopped, but a client outside the inventory still takes timestamps.
    If the message reports a change of TimeLock's leader, just run the playbook again. If nodes already serve with
    embedded timestamps, and TimeLock has reached their bound, stop every node first. In a task of your own: the
    service whose bound it would make live is still running.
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
  node-unhealthy-before: |
    A node is down, starting or unhealthy before its migration, so the run could not prove later that it has stopped. A
    node with its old configuration cannot become healthy once the store is invalidated: stop it, and run `migrate.yml`.
    A rollback, a rename and a resumed run accept a node that is down. A migration leaves a node held that is [broken
    for good](runbook.md#a-node-is-gone-for-good), if you name it in `timelock_confirmed_down`.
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
  probe-blind: |
    *Plan, window.* A probe does not detect the running node, so it could not prove a stop. If the message names no
    cause, look for:

    - a wrong unit, port, pid file or store address. A pid file may name a [foreign
      process](procedures.md#hold-and-stop-the-nodes), such as a supervisor, or have a pid from inside a container;
    - a unit that `systemd-run` has created: give the service its own unit;
    - something that hides the node's sessions: a [pooler](inventory.md#postgresql-behind-a-pooler), address translation
      in front of Cassandra, `idle_session_timeout`, or an entry of `timelock_ignore_sessions`.
      `timelock_accept_unproven` overrides that entry only for a service that is already on TimeLock;
    - a store to which the running service does not write. Clients since 0.158.6 write a timestamp every minute. If the
      last one is older, the configuration or `atlasdb_kvs_overrides` points to a copy or an abandoned table.
  proof-missing: |
    *Window.* A proof that a step needs is missing or too old, or a node has no permit for its file. If a proof is
    always too old, migrate fewer services at once (`timelock_waves`), or raise `timelock_max_proof_age`.

    *Plan.* The run would not be able to get a proof:

    - *A node is down*, and no run has seen both its process and its sessions: see [A node is gone for
      good](runbook.md#a-node-is-gone-for-good).
    - *A rehearsal's fence would hide an unknown client.* No waiver lifts that: abort the unfinished run first.
    - *A pod's end was [not reported](kubernetes.md#if-something-interferes)*, in this run or an earlier one.
    - *The store's clients cannot all be seen*: see [Cassandra](inventory.md#cassandra), also [for a
      workload](kubernetes.md#cassandra), and [poolers](inventory.md#postgresql-behind-a-pooler).
    - *A node's connections cannot be told from others*, because it shares its address with another service's node,
      another process or an entry of `timelock_kvs_known_clients`. If `--limit` leaves out a service of the same
      Cassandra, [plan all services](inventory.md#hundreds-of-services) first.
  hook-failed: |
    A hook failed. *Before the stop*, the service is restored. *After a start*, the node serves but may be missing from
    its load balancer, for example. The other nodes are still started.

Workloads on Kubernetes:
  workload-denied: |
    The login lacks the right that the message names, or is not logged in. Or a [dry
    run](kubernetes.md#dry-runs-before-the-stop) shows that a quota or an admission rule rejects one of the run's writes
    or the next pod.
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
  reverse-not-migrated: |
    *Plan of `reverse.yml`.* The store is active, and no node is on TimeLock. If a dead migration still holds the nodes,
    `abort.yml` restores them. Any restore is refused with this code if a node may have been on TimeLock.
  reverse-multi-node: |
    *Plan, window.* A rollback or a restore would start embedded nodes that have [several
    elections](runbook.md#several-elections), so it is refused, or leaves some of them held. Or the client is 0.910.0 or
    later, and does not start with a leader block of several nodes. You can roll back with one node, or one replica.
  reverse-unfinished: |
    *Plan of `migrate.yml`, status.* A rollback is unfinished. Do not start a node by hand: TimeLock may have issued
    more timestamps since, and `reverse.yml` first raises the bound above them.
  reverse-timelock-lost: |
    *Plan and window of `reverse.yml`.* TimeLock lacks the namespace or returns old timestamps, so the service's highest
    timestamp is unknown. With `timelock_lost`: `timelock_highest_issued` is missing or too small, or TimeLock responds
    after all.
  rename-unclear: |
    *Plan of `rename_namespace.yml`.* The playbook renames one service's namespace at a time.
  rename-not-migrated: |
    *Plan of `rename_namespace.yml` and `server_list.yml`.* The service is not fully on TimeLock. Before a migration,
    you can change the namespace in the configuration. If a rename is unfinished, follow the message instead.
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
  plan-stale: |
    *Plan, prepare.* Something other than the bound has changed since the plan. Or the plan file has no plan, or more
    than 64 MiB. Or a [workflow](execution-environment.md#a-workflow-for-a-large-fleet) job does not match its plan. Or
    one `ansible-playbook` command names two playbooks that change services: run them separately. Or `--start-at-task`
    skips a playbook's beginning. Or, at any step, a workload or its cluster [was
    replaced](kubernetes.md#a-run-keeps-its-cluster).
  operator-locked: |
    *Plan, prepare.* Another run has locked the service or TimeLock's servers, or one of its commands is still running
    on the node. With `timelock_release_lock`: the named run is alive, or does not own the lock.
  operator-lock-lost: |
    *At any time.* Another run has taken over this service's lock, so this run does nothing more.
