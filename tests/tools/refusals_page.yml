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
    A node has no `atlasdb_service_name`, so nobody can say which nodes must stop together. YAML reads some names as a
    number, a date or a yes.
  inventory-name-unusable: |
    Ansible would read a host's name as a pattern of several hosts, or as `localhost` (`127.0.0.1`), and a run would act
    on other hosts than it looked at. Or a name cannot be printed. Or a TimeLock server's name has a `/`, and files are
    named after it.
  inventory-service-split: |
    `--limit` or [a job slice](execution-environment.md#job-slices) leaves out some nodes of a service. They would go on
    issuing timestamps while the others are moved. If a host has the name of a group, `--limit` takes the host: rename
    one of them, or name every node.
  inventory-node-missing: |
    The leader block in the nodes' configuration names more nodes than the inventory has. In a rollback it is the block
    that they would get again. A node that is missing would go on with its timestamps while the others are moved. If
    `leaders` is one placeholder, the plan compares only `quorumSize`, and notes that it could not count.
  inventory-node-shared: |
    Two nodes on one host share a configuration file, a unit, a pid file, a command, or a block of a runtime file.
    Moving one would stop or move the other: see [two services on one
    machine](inventory.md#two-services-on-one-machine).
  inventory-vars-disagree: |
    Nodes of one service differ in a variable that belongs to the service. Or [two groups give a host different service
    names](inventory.md#where-variables-may-stand). Or the run's nodes name different TimeLock servers: a run is for one
    TimeLock, so name its services with `--limit`. Or a `when` on the playbook's import holds for only some hosts.
  inventory-vars-internal: |
    A role keeps its own results under that name, and your variable would overrule them. For example,
    `timelock_release_lock` is an option, and `timelock_released` is not.
  inventory-vars-invalid: |
    One of these:

    - An option has no value, or one that cannot be used, such as `10m` for seconds. A timeout of 0 is not "no limit".
    - An option uses a variable that is not defined, or a vault without its password.
    - `-e NAME=VALUE` gives text, which will do for numbers, `true`, `false` and simple lists (`a,b`). Give anything
      else as JSON: `-e '{"NAME": [...]}'`. An empty answer in a survey is text too: leave the variable out to have its
      default.
    - `atlasdb_config_path` is not set for a node. Mostly it stands in a file that Ansible does not read for that host.
    - Reports would be written into an inventory that is a folder, or a plan file or status file is the inventory
      itself.
    - A [hook](inventory.md#hooks) cannot be loaded, or has a task that will fail.
  inventory-changed: |
    The service's record has a node that its group lacks, and that may take timestamps from another source than the one
    that the run gives the others. It could be running or boot later, and nobody would see it.
  inventory-namespace-shared: |
    Two services have the same namespace or the same timestamp table. What is done to one would be done to both.
  delegate-elsewhere: |
    `timelock_delegate` is another machine than the controller, by whose clock the age of proofs is measured. With
    [`timelock_via`](inventory.md#stores-and-timelock-behind-another-host) only the connections lead there. `status.yml`
    needs no proofs, and takes either.
  controller-requirements: |
    A Python package is missing on the controller, or on `timelock_delegate`. The nodes need none. Kubernetes needs
    `kubectl`, and `awx_workflow.yml` the collection `awx.awx`. Hooks and side by side need
    [private names of ansible-core](architecture.md#ansibles-insides), which a new release may have moved.
  internal-error: |
    The planner has failed on this service, and the message says where in its code. Nothing was done to the service.
    `status`, `resume` and `abort` go on with the others, and so does any run with `timelock_skip_refused`.
  reason-missing: |
    `timelock_accept_unproven` or `timelock_accept_identity` says yes or no where a reason is wanted.

The nodes' configuration:
  config-missing: |
    *Plan, window.* A configuration file, or one that was kept, cannot be read. Or the inventory names a backup, such as
    `install.yml.bak`, and the service runs with the real file. In `reverse.yml` also: [nobody kept the nodes' leader
    block](runbook.md#back-to-embedded-timestamps).
  config-invalid: |
    AtlasDB would not start with this file, [the service's own checker](inventory.md#the-services-own-checker) rejects
    it, or the collection cannot edit it without touching other lines. The message names the file and the line.

    - *The file has more than 4 MiB*: mostly the path names a log or an archive.
    - *No AtlasDB block, or two*: name it with `atlasdb_config_root`.
    - *A key is not known*: it could decide which database is meant. If not, put it into `atlasdb_config_harmless_keys`.
    - *A value without quotes that AtlasDB reads as another text*: `dbName: 007` is the database `7`, `no` is `false`,
      and an alias (`*name`) is the text `name`. See which one the service uses, and write that in quotes.
    - *A Java option replaces what the file says*, such as `-Ddw.atlasdb.keyValueService.keyspace` or `socksProxyHost`.
      Give its value with `atlasdb_kvs_overrides`, or move it into every node's file. If it changes neither store nor
      namespace, put it into `atlasdb_config_harmless_keys`. Options are read from the command line, from
      `JAVA_TOOL_OPTIONS`, `JDK_JAVA_OPTIONS` and `_JAVA_OPTIONS`, and from files that these name.
  config-nodes-disagree: |
    Nodes of one service differ in namespace, store or source of timestamps. Mostly they are not one service: then
    correct the inventory, and no file. *In status* also: a node is still held by [a run that ended without
    it](runbook.md#a-node-is-gone-for-good).
  config-namespace-illegal: |
    TimeLock would not take the name. It reserves `leader`, `leaderPaxos`, `tl`, `lw` and `lk`. On Cassandra a `-` is
    refused too, since no keyspace has one.
  config-namespace-mismatch: |
    The namespace differs from the name of the database, or from `timelock.client`. Under a wrong name the service would
    begin at timestamp 1. `rename_namespace.yml` refuses a service on Cassandra, whose namespace is its keyspace's name.
  config-changed: |
    *Prepare, window.* Somebody changed a configuration file since the run staged its new version, or changed the kept
    file of a held node. The next run stages it anew. Or a deployment moved a link above the file, such as `current`, to
    another release, and the hold has stayed behind.
  config-not-writable: |
    *Plan, window.* The folder of the configuration file is full, read-only or immutable, or the login may not write
    there. On Kubernetes the file or its template is not from a ConfigMap or a Secret, or that is immutable. No hold is
    possible. Or the node's disk is broken, or its temporary folder is full, so that Ansible can run no module there.
  config-template: |
    What `atlasdb_config_template` renders for a node is not this service's configuration with TimeLock. The message
    says what is wrong. `plan --diff` without the template shows what an edited file would have.
  config-version-unknown: |
    `atlasdb_version` is not set, and the names of the node's libraries do not show the version. It decides where
    TimeLock must be written. In the wrong place, a node starts with embedded timestamps. `timelock_servers.yml` says
    the same of a `timelock_server_version` that is no tag of AtlasDB.
  config-client-too-old: |
    AtlasDB before 0.49.0 needs a lock service that TimeLock no longer has.
  config-store-unsupported: |
    The service stores in something else than PostgreSQL 10 or later, or Cassandra. Or a key of its configuration
    decides which database or table is meant, in a way that the collection cannot follow, such as `socketFactory` or
    another `driverClass`. Give what the message names with `atlasdb_kvs_overrides`, as it is for the service.
  config-secret-encrypted: |
    A credential, an address or the namespace in the file is encrypted, or a placeholder such as `${KEYSPACE}`. Only the
    service can resolve it. A namespace that you give is written into the configuration. With a fence, an encrypted
    login or password needs `atlasdb_config_template`.
  config-tls-missing: |
    The client would not start with `timelock_client_ssl`. It has no `trustStorePath`, which even `http` needs, or an
    unknown option, or a path that begins with `~`. Or the service's user cannot read a store (`namei -l FILE` shows
    why), or the client [cannot load it](inventory.md#what-the-plan-tries-on-each-node).
  config-rewritten: |
    *After a start, status.* The node's own start has written its configuration anew, mostly from a template, and has
    undone the run's change. The run stops the node, even if it serves, and gives it the right file again. Do not start
    it by hand before that is fixed.
  hold-impossible: |
    *Plan, window.* The hold would not keep the node from starting. The file is a link or a mount, or the service reads
    another copy of it, as in a [container](inventory.md#containers). Or somebody rewrote the held file or removed its
    marker. Or a rehearsal saw the service come up in spite of the hold.

Where timestamps come from:
  config-remote-timestamps: |
    The configuration has `timestamp` and `lock` blocks: the service takes its timestamps from another service, and has
    no bound of its own. The plan names that service below its table.
  config-has-dependents: |
    Another service takes its timestamps from this one, and could not go on once this one is on TimeLock. The plan sees
    only dependents that are in the inventory and in `--limit`.
  service-is-one-instance: |
    Two services have one timestamp table, and one takes its timestamps from the other. They are one AtlasDB instance
    under two names.
  config-mixed-active: |
    *Plan, status.* Some nodes are configured for TimeLock, and the store is active. As soon as both kinds of nodes run,
    two sources issue timestamps for one service.
  config-other-timelock: |
    *Plan, status.* One of these:

    - *A node names other TimeLock servers, or other TLS settings, than the inventory.* Two clusters have two counters.
      Lists that share a server mean one cluster, and no danger: correct the inventory, or run `server_list.yml`. If the
      nodes' own TimeLock is gone for good, see [TimeLock is lost](runbook.md#timelock-is-lost).
    - *A rollback did not end, and the list has none of the servers with which it began.* Name them again.
    - *A node names another namespace than the record.* Stop it at once, give it the namespace on record, and see [TS
      was too small](runbook.md#ts-was-too-small-and-clients-have-started). If the record is older than the node's last
      run, the service may have been renamed since: the reports of its runs say to what.
  config-drifted: |
    *Status, end of a run.* A node was moved to TimeLock, and has an older configuration again, mostly from
    configuration management. It will not serve after its next start. If the store is a copy of before, or the node has
    the namespace that a rename has left, timestamps are issued twice: see [Status says
    wrong](runbook.md#status-says-wrong).
  invalidated-after-rollback: |
    The service was rolled back, and no run has migrated it since, but its store is invalidated. A node that started
    with a file for TimeLock may have done that while the others served.
  node-on-old-service: |
    *Status.* The store is invalidated, and a node still issues the rest of its block, up to 1,000,000 timestamps. If
    its file is for TimeLock already, it was not restarted since: stop it, see that its process is gone, and start it.
    Behind a proxy, a file that was only touched looks the same. *If the store is active*, see [the
    runbook](runbook.md#files-for-timelock-and-an-active-store).
  second-timestamp-service: |
    *Plan, window, status.* The bound rose while no node served, and another client has a session at the store. It may
    issue timestamps from a block of its own, as a job with a copy of the old file does. The nodes stay held.
    Or several embedded pods of a workload serve without a leader block.
  store-reactivated: |
    *Plan, window, status.* Every node is configured for TimeLock, and the store is active. Somebody restored a backup,
    or rolled back by hand, or only configured the nodes.
  timestamps-went-back: |
    *Status, plan.* The clients write down a timestamp each minute, and one was smaller than an earlier one. With
    `timelock_history_hours` the fall may be over. [A clock](how-it-stays-safe.md#whose-clock) that was set back by more
    than five minutes looks the same: compare with its machine's log. If the message names a run, see [services that
    0.1.0 has moved](upgrades.md#services-that-010-has-moved).
  migration-by-hand: |
    *Plan, status.* Every node is down and configured for TimeLock, the store is active, TimeLock has no such namespace,
    and no run is on record. Somebody began to migrate by hand. No timestamp is in danger as long as no node starts.

The store:
  kvs-unreachable: |
    *Plan, window.* The store does not answer, has too few replicas up, or has an error that may pass by itself. Or the
    controller lacks [the files to verify its certificate](inventory.md#tls). In the window a run waits for
    `timelock_store_timeout`. Then the nodes stay held: nobody knows whether the old timestamp service still counts.
  kvs-rejected: |
    *Plan, prepare, window.* The store answers with an error that does not pass by itself, such as that of a trigger, a
    constraint or a full disk. The message has the server's words, and the run does not wait. Or the service's sessions
    are read-only (`default_transaction_read_only`), so that a node would not start again.
  kvs-denied: |
    The login is refused, or lacks [a right](privileges.md) that the run would need. The message has the `GRANT`. *In
    the window, on Cassandra*, a node that was down may not know the rights yet: run `nodetool repair --full
    system_auth` there.
  kvs-record-at-risk: |
    *On Cassandra.* The keyspace `atlasdb_timelock` has fewer copies than the service's, so the lock and the numbers of
    a run could be lost. Do both the `ALTER KEYSPACE` and the repair of the message: new copies are empty until then.
  kvs-standby-away: |
    *Plan, window, on PostgreSQL.* Too few synchronous standbys are connected, or one does not confirm a commit. After
    the invalidation the nodes stay held. Do not fail over: the primary may be alone with the change.
  kvs-published: |
    *On PostgreSQL.* A publication would send a subscriber the new table of records, or in a rollback a column of the
    timestamp table, that it lacks. It would stop there, and its slot would keep all of the server's log. The message
    has the statements for both sides, which [Standbys and subscribers](replication.md#subscribers) explains.
  kvs-identity: |
    *Plan, window.* This is not the database of before: another server, a standby, an older copy, or another table. Its
    bound may be too small. Or Cassandra's CQL and Thrift ports lead to two clusters. Or PostgreSQL has several
    timestamp tables: type `SHOW search_path;` with the service's login, and give that as `search_path` in
    `atlasdb_kvs_overrides`.
  kvs-lock-held: |
    *Prepare, window.* Another session, such as a backup, holds a lock on PostgreSQL's timestamp table or on the record.
    `timelock_ignore_sessions` does not help. The run waits for `timelock_session_wait` before the stop, and five
    seconds after it.
  kvs-session-open: |
    *Prepare, window; on Cassandra also plan.* [Somebody else uses the
    database](runbook.md#somebody-else-uses-the-database). If that is an AtlasDB client, it can still issue timestamps.
    Before the invalidation the service is put back. After it the nodes stay held.

The fence:
  fence-login: |
    The login in `atlasdb_kvs_new_login` cannot replace the service's own: it is the same one, finds other tables, lacks
    [rights](privileges.md#the-fence), or does not get in, from the controller or a node. Or the old login is shut out
    already. Or nobody could see [on Cassandra](inventory.md#postgresql-with-a-fence) that it is.
  fence-denied: |
    The collection cannot shut the old login out, or let it in again. It uses that very login, or lacks rights that the
    message names.
  fence-shared: |
    Something else uses the old login too, and would be shut out as well: another service, a session in another
    database, a standby or subscriber, or on Cassandra rights in other keyspaces.
  fence-changed: |
    The service has a fence, or an unfinished run has begun one, and `atlasdb_kvs_new_login` says something else now.
    Nodes would get a login that is shut out. Or the variable was set after a run had started nodes with the old login.
  fence-unsupported: |
    This Cassandra asks for no login or has no authorizer, or the service's login is a superuser there. Nothing can be
    taken from such a login. Instead of unsetting the variable you can make that login no superuser, with the rights
    that it needs.
  fence-open: |
    *Window.* The old login was shut out, and still has sessions, or may log in again. The service was put back.
    Cassandra may remember rights for longer than the run waits (`permissions_validity_in_ms`, `roles_validity_in_ms`).
    If the login got rights again there while it may not log in, type `ALTER ROLE ... WITH LOGIN = true` first.

The bound:
  bound-absent: |
    *Plan, status.* There is no timestamp table, or it has no row. Mostly the inventory leads to the wrong database,
    keyspace, login, search path or prefix.
  new-but-not-empty: |
    `atlasdb_service_is_new` is set, but the store has a number, rows or an earlier handover on record. Taken for new,
    the service would begin again at 1.
  bound-ambiguous: |
    *Plan, status.* The timestamp table has several numbers, or one in the wrong place. AtlasDB would pick one of them.
  bound-renamed: |
    The timestamp table has neither the column `last_allocated` nor `legacy_last_allocated`. AtlasDB would take it for
    empty, and begin again at 10000, or on TimeLock at 1.
  bound-unreadable: |
    The store is invalidated, and has no backup of its bound. So nobody can say what TimeLock must be above.
  bound-manual-backup: |
    *On Cassandra.* The store is invalidated, and its backup stands in column 0x7472, as AtlasDB's document on migrating
    by hand says. AtlasDB itself looks in `oldTs`, so no node starts on TimeLock.
  bound-length: |
    *On Cassandra.* The bound has more than 8 bytes, as AtlasDB 0.32.0 wrote it. Later clients cannot migrate it.
  bound-out-of-range: |
    *Plan, window.* The number is negative, no 64-bit integer, or so large that TimeLock would never answer again after
    a fast-forward to it. Find out who wrote it, and let nobody write a lower one: whether timestamps came of it, only
    AtlasDB's people can say.
  bound-below-record: |
    *Plan, window, status.* The bound is below one that a run has written down. Timestamps above it were issued, and
    nodes with embedded timestamps would issue them again.
  bound-contradicted: |
    *Plan, window, status.* Something in the store is above the bound, which therefore is not the largest number issued.
    It is an entry of AtlasDB's own table `_punch`, or on Cassandra a number in column 0x7472. If a node was on TimeLock
    while the bound was live, the number is TimeLock's: see [back to embedded
    timestamps](runbook.md#back-to-embedded-timestamps). After a restored backup, see [Somebody restored a
    backup](runbook.md#somebody-restored-a-backup).
  bound-moved: |
    *Window.* The bound changed while every node was down. If it rose, a client is alive. The service is put back,
    unless that client is still connected (`second-timestamp-service`). If it fell, somebody put an older copy of the
    store in its place: see [the runbook](runbook.md#the-store-is-another-one).

TimeLock:
  timelock-unreachable: |
    *Plan, window.* No majority of the servers answers the controller, or the nodes that the message names [reach no
    server](inventory.md#what-the-plan-tries-on-each-node). For slow answers raise `timelock_timeout`: a request may
    take a sixth of it, and at least 5 s. See also [TimeLock is lost](runbook.md#timelock-is-lost).
  timelock-no-leader: |
    *Plan, prepare, window.* A majority of the servers answers, but none of them leads.
  timelock-many-leaders: |
    *Plan, window.* Two servers lead, for longer than an election takes. The list names two clusters, or a broken one.
    Some timestamps would be issued twice.
  timelock-not-timelock: |
    Something else than TimeLock answers: a login page, a proxy, another context path.
  timelock-clusters-differ: |
    *Plan, prepare.* The servers of the list are not one cluster, or two addresses are one server. A majority cannot be
    counted over such a list.
  timelock-tls: |
    A certificate is refused or [has expired](timelock-servers.md#new-certificates), or a file for it is missing. If the
    message names nodes, [their handshake](inventory.md#what-the-plan-tries-on-each-node) with `timelock_client_ssl`
    fails at every server.
  timelock-namespace-used: |
    TimeLock already has a namespace of this name, and no record says that it is this service's. If it is another
    service's, the timestamps of both would be mixed.
  timelock-behind-backup: |
    *Plan, prepare, status.* The store is invalidated, and TimeLock has no such namespace, or is not above what was
    issued before. It would issue old timestamps. If TimeLock is gone for good, see [TimeLock is
    lost](runbook.md#timelock-is-lost). If somebody invalidated the store by hand, and no node is configured for
    TimeLock, `repair.yml` [does the rest](runbook.md#a-service-was-migrated-by-hand).
  timelock-too-old: |
    TimeLock before 0.643.0 can issue a timestamp twice. The servers do not tell their version, so this goes by
    `timelock_server_version`. Without that, only servers before 0.211.2 are found.

    A newer client also needs a newer TimeLock. A bare version is the tag of AtlasDB that the servers are built from, as
    in the name of their `atlasdb-client` jar. Palantir's own packages count otherwise, and are written with a prefix:

    | client | refused below | warning below |
    |---|---|---|
    | any | `0.643.0`, `palantir-0.438.1` | `palantir-0.1161.0`: whether it is safe is not known |
    | from 0.737.0 | `0.667.0`, `palantir-0.1161.0` | `0.677.0` |
    | from 0.754.0 | the same | `0.677.0`, `palantir-0.1295.0` |
    | from 0.1140.0 | the same | `0.677.0`, `palantir-0.1606.0` |
  timelock-client-limit: |
    *Prepare.* TimeLock does not create the namespace. Its limit of clients is reached, or it may not create any.
  timelock-stuck: |
    *Plan, prepare, window.* The namespace exists, and gives no timestamp. The service would not come up.
  timelock-behind: |
    *Window.* TimeLock was fast-forwarded, and its next timestamp is not above TS.
  timelock-not-quiet: |
    *Window of a rollback or rename.* Every node is stopped, and a client that the inventory does not know still takes
    timestamps. If the message says that TimeLock changed its leader, only run the playbook again. If nodes already
    serve on the live bound, and TimeLock has come up to it, stop every node first.
  timelock-went-backwards: |
    *Prepare, window, `timelock_servers.yml`.* TimeLock issued a timestamp that is not above an earlier one. A server
    may have lost its data.

TimeLock's servers:
  server-cluster-split: |
    `--limit` leaves out servers of the cluster.
  server-config-invalid: |
    TimeLock would not start with them, or would leave out a check: fewer than three members, one member twice,
    directories inside one another, a `timelock_context_path`, or a name that a unit or a class path reads in another
    way.
  server-tls-missing: |
    Several servers, and no key store. TimeLock's servers reach each other by TLS alone.
  server-java-missing: |
    No Java runs on a server.
  server-package: |
    No package with its checksum is named for the version, or it could not be fetched, or it is another one than its
    checksum or version says.
  server-downgrade: |
    The version is older than the one that wrote the servers' data, and could not read all of it. It would issue
    timestamps again.
  server-data-lost: |
    A server has nothing where it had data. Started as new, it would take part in votes without knowing what it had
    promised. Mostly a volume is not mounted. If the data are gone for good, see [A server has lost its
    disk](timelock-servers.md#a-server-has-lost-its-disk).
  server-data-unknown: |
    This role has not bootstrapped the TimeLock whose data lie there, or that listens there. A new server at its address
    would know nothing of what it has promised.
  server-data-precreated: |
    A server has never started, and its data directory exists already.
  server-members-changed: |
    The group has other members than when the cluster was bootstrapped, or a member has another address or port.
  server-clusters-differ: |
    Two servers of the group belong to different clusters.
  server-quorum: |
    *In the rolling restart.* Another server does not answer, so this one is not stopped.
  server-not-serving: |
    *In the rolling restart, and at the end.* A server was started, and does not answer as TimeLock. No other one is
    touched. Its log: `journalctl -u timelock`, and `var/log` in its root.
  server-bootstrap-unfinished: |
    *After another failure.* The run has ended before every server of a new cluster was restarted as not new. The
    message says [what each server is left with](timelock-servers.md#a-bootstrap-has-failed).

The nodes and their proofs:
  node-unreachable: |
    Ansible could not look at a node or a server of TimeLock, or `kubectl` at a workload. `No start of json char found`
    means a broken Python. Do without a node only if it is [gone for good](runbook.md#a-node-is-gone-for-good).
    Ansible also leaves out a host that has failed in an earlier play of your playbook.
  node-unhealthy-before: |
    A node is down, still starting, or not healthy, and its migration has not begun. A node that does not run cannot be
    proved gone later. If it has its old configuration, and the store is invalidated, it cannot become healthy: stop it,
    and `migrate.yml` takes it to TimeLock. A rollback, a rename and a resumed run go on with a node that is down.
  node-lost: |
    *Prepare, window, end of a run.* A node stopped answering, or was left out of a step. It may still issue timestamps.
    Before the invalidation the others are put back. After it they go on, if the node was proved gone. If it is gone for
    good, see [the runbook](runbook.md#a-node-is-gone-for-good).
  node-still-running: |
    *Window.* A process of the service is alive after its stop, and can issue timestamps from memory. It got a SIGTERM
    after half of `atlasdb_stop_timeout`, and is killed only with `atlasdb_stop_kill: true`. The run waits for up to a
    minute more, and starts the node again when that process has ended.
  node-unhealthy: |
    *After the invalidation, or while putting back.* A node does not serve after its start, or has stopped serving
    before the end of the run. No data are in danger. Never give it its old configuration back by hand: with the store
    invalidated it fails, or starts and hangs.
  node-not-on-timelock: |
    *After the invalidation.* A node runs, and has no connection to TimeLock, or takes no timestamps there.
  port-still-open: |
    *Window.* The service's process is gone, and something listens on its port: a second process of the service, or
    something that would keep the node from starting.
  probe-blind: |
    *Plan, window.* A probe does not see the node, although it runs. It would report later that the node is gone,
    whether it is or not. Causes:

    - a wrong unit, port or store address;
    - PostgreSQL's `idle_session_timeout`, which ends the sessions of an idle node;
    - a [pooler](inventory.md#postgresql-behind-a-pooler) that does not list its clients, and whose hosts are not in
      `postgres_poolers`;
    - an entry of `timelock_ignore_sessions` that matches the nodes' own sessions. `timelock_accept_unproven` lets it
      pass only for a service that is on TimeLock already;
    - `atlasdb_service_manager: command` without a command or a pid file that works. Commands run without a shell: write
      one that has `&&`, `>` or `$(...)` as `/bin/sh -c 'COMMAND'`;
    - a pid file that names a process which is not [the service's own](how-it-stays-safe.md#whose-process-it-is), such
      as a supervisor, or a number from inside a container;
    - a unit of a user's systemd, or a rootless container, without `atlasdb_manager_user`; a container with `--rm`;
    - `/proc` mounted with `hidepid`, and a task that does not run as root;
    - a systemd unit that is masked (`systemctl unmask`), or made by `systemd-run`: give the service a unit of its own;
    - on Cassandra, hosts in `cassandra_nodes` that do not show the node's connections, since something translates
      addresses;
    - on Kubernetes, a pod of which the store shows no session, as behind a pooler: put up a fence;
    - a store to which the running service writes nothing. A client writes a timestamp there each minute (since
      0.158.6). If the last one is older, the configuration or `atlasdb_kvs_overrides` leads to a copy, or to a table
      that was left.
  proof-missing: |
    *Window.* A proof that a step needs is missing or too old. If it is too old each time, move fewer services at once
    (`timelock_waves`), or raise `timelock_max_proof_age`.

    *Plan.* A proof could not be had later:

    - *A node does not run*, and no run has seen it before, as after a migration by hand. No probe can prove it gone.
      Look on every host, and say so in `timelock_accept_unproven`.
    - *A pod was [not seen to end](kubernetes.md#if-something-interferes)*, in this run or an earlier one.
    - *A workload on Cassandra* has [neither a fence nor `cassandra_nodes`](kubernetes.md#cassandra).
    - *Nobody has looked at a host of Cassandra.* Add it to `cassandra_nodes`, or make it reachable.
    - *A pooler* does not answer, or its host cannot be reached as root. Fix that, or put up a fence.
    - *A node's address is also that of another service's node, or stands in `timelock_kvs_known_clients`.* Its
      connections could not be told from theirs.
    - *Another service has sessions there, and nobody has read which keyspace it uses*, mostly because of `--limit`.
      [Plan all services](inventory.md#hundreds-of-services) with `timelock_plan_file`, and apply that with `--limit`.
      Or name the addresses of its nodes in `timelock_kvs_known_clients`.
    - *Another process on a node's host is connected to the cluster*, without `cassandra_nodes`.
  hook-failed: |
    *Before the stop*, the service is put back. *After a start*, the node serves, but its clients may not find it, such
    as in a load balancer. The other nodes are started all the same.

Workloads on Kubernetes:
  workload-denied: |
    The login lacks a right, which the message names, or is not logged in. Or a quota or an admission rule rejects
    a write of the run or the next pod, which the plan finds by [dry runs](kubernetes.md#dry-runs-before-the-stop).
  workload-managed: |
    Something would undo the hold: an operator that owns the workload or its configuration, or Argo CD, Flux, KEDA,
    External Secrets or Config Sync. An owner is named as `KIND/NAME`, or by its kind.
  workload-rollout: |
    Not all pods have the latest template, a pod is being deleted, or the rollout has a partition, or is paused
    while all pods serve.
  workload-unsupported: |
    The workload or the procedure is among the [limits on Kubernetes](kubernetes.md#limits).
  config-shared: |
    The same key is mounted by a workload that is no node of the service, by a Job or CronJob that is not suspended, or
    by a pod. It could be a client that no run stops, and it would get the hold too. See [which shapes
    migrate](kubernetes.md#which-shapes-migrate).

The client's own migration, rehearsal, rollback and rename:
  migration-unsuitable: |
    `timelock_migration` is `automated`, but this client's own migration does nothing: on a relational store before
    AtlasDB 0.253.2 it only writes a log line, and TimeLock would begin at 1. Or the variable is neither `manual` nor
    `automated`.
  migration-not-done: |
    *After the start of one node*, with `timelock_migration: automated`. The node left its store active, or its log
    (`timelock_client_log`) does not tell of a migration from TS. No timestamp went back, since TimeLock was above TS
    before the node started. The other nodes stay held.
  rehearsal-needs-outage: |
    `timelock_rehearse_rolling` asks for a rehearsal of one node at a time. That needs a leader block whose `quorumSize`
    is below the number of nodes.
  reverse-not-migrated: |
    *Plan of `reverse.yml`.* The store is active, and no node is on TimeLock. If a migration died and holds the nodes,
    `abort.yml` puts them back. That refuses with this code too, if a node may have been on TimeLock.
  reverse-multi-node: |
    *Plan of `reverse.yml`.* From 0.910.0 on, an AtlasDB client does not start with a leader block that names several
    nodes. And without a leader block, each node or replica would issue timestamps of its own. You can roll back with
    one node left in the group, or one replica.
  reverse-unfinished: |
    *Plan of `migrate.yml`, status.* A rollback began and did not end. Start no node by hand: TimeLock may have issued
    more since, and `reverse.yml` raises the bound above that first.
  reverse-timelock-lost: |
    *Plan and window of `reverse.yml`.* TimeLock has no such namespace, or gives timestamps that are not above those
    that were issued. So nobody can say how far the service got. With `timelock_lost` the code says that
    `timelock_highest_issued` is missing or too small, or that TimeLock answers after all.
  rename-unclear: |
    *Plan of `rename_namespace.yml`.* It renames the namespace of one service at a time.
  rename-not-migrated: |
    *Plan of `rename_namespace.yml` and `server_list.yml`.* The service is not, or not wholly, on TimeLock. Before a
    migration you can change the namespace in the configuration. If a rename did not end, the message says what to do
    instead.
  rename-unfinished: |
    *Plan of every playbook that changes services, status.* A rename began and did not end. Nodes may serve with the new
    namespace already. If TimeLock was lost meanwhile, see [another
    namespace](runbook.md#another-namespace-on-timelock).

The run and its lock:
  window-too-long: |
    *Window.* The service was down for longer than `timelock_window_limit` before the invalidation, and was put back.
    Mostly nodes stop slowly, or sessions linger. Fewer services at once (`timelock_waves`) help too.
  hook-missing: |
    The unfinished run had a [hook](inventory.md#hooks) or `timelock_cleanup_tasks`, and `resume` or `abort` has none.
    Or the hook would now fail, as for a variable that only that run had. Nodes would stay out of their load balancer.
  plan-stale: |
    *Plan, prepare.* Something other than the bound has changed since the plan was made. Or the plan file holds no plan,
    or is [too large](inventory.md#sizes-of-files). Or a job of [a
    workflow](execution-environment.md#a-workflow-for-a-large-fleet) does not fit its plan. Or one `ansible-playbook`
    names two playbooks that change services: call each by itself. Or `--start-at-task` skips the beginning of one. Or,
    at any step, a workload or its cluster is [another one](kubernetes.md#a-run-keeps-its-cluster).
  operator-locked: |
    *Plan, prepare.* Another run holds the service, or TimeLock's servers. The message says who, where and since when.
    Or a command of another run still works on the node. With `timelock_release_lock`: the lock is not the named run's,
    or that run is alive.
  operator-lock-lost: |
    *At any time.* Another run has taken over the lock of this service. This one does nothing more.
