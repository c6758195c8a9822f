# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# What each code of refusal.py means, by topic, in Markdown. refusals_page.py makes docs/refusals.md of both.
# A code whose causes need different remedies has a list. A cause without `do` gets the code's advice in refusal.py.
# Write each cause so that it is understood without the others.

The inventory and the controller:
  inventory-empty: |
    No host is in the group `atlasdb_services`, or the inventory names no TimeLock server.
  inventory-service-unnamed: |
    A node has no `atlasdb_service_name`, so the run cannot know which nodes must stop together. This also happens if
    YAML reads the name as a number, a date or a boolean.
  inventory-name-unusable: |
    A host has a name that the run cannot use safely. Ansible would read the name as a pattern or as `localhost` (as it
    does with `127.0.0.1`), and act on the wrong hosts. The run also refuses a name with an unprintable character, and a
    TimeLock server's name with a `/`.
  inventory-service-split: |
    The run includes only some nodes of a service, because of `--limit` or [a job slice in
    AWX](execution-environment.md#job-slices). The other nodes would keep issuing timestamps.

    If a host and a group have the same name, `--limit` selects only the host. Rename the host or the group, or list
    every node of the service in `--limit`.
  inventory-node-missing:
    - cause: |
        The block `leader` in the service's configuration, which lists all its embedded nodes, has more nodes than the
        inventory. The run could not stop the missing node, which would keep issuing timestamps. A rollback checks the
        leader block that the nodes are about to get. If a placeholder hides the list of leaders, the plan compares the
        inventory with the block's `quorumSize` instead.
    - cause: |
        All embedded nodes of the inventory are running, but they are too few to elect a leader, the node that issues
        the timestamps.
      do: |
        Bring the missing nodes back, and add them to the group. If they are gone for good, see
        [Change the leader blocks](leader-blocks.md#change-the-leader-blocks).
  inventory-node-shared: |
    Two nodes on one host share something that a run changes: a configuration file, a unit, a pid file, a command, or an
    AtlasDB block in the file `atlasdb_runtime_config_path`. Migrating one node would affect the other. See [two
    services on one machine](setups/two-services.md).
  inventory-vars-disagree:
    - cause: |
        The nodes of one service have different values for a variable that applies to the whole service. Or a host is in
        [two groups that give it different service names](inventory.md#where-to-set-variables).
    - cause: |
        The nodes name different TimeLock clusters.
      do: |
        Select the services of one cluster with `--limit`.
    - cause: |
        You import the playbook with a `when` that is true for only some hosts.
      do: |
        Give the condition the same value for all hosts.
  inventory-vars-internal: |
    You have set a variable in which the collection keeps a result of its own, and your value would override that
    result. An internal name can resemble an option: `timelock_released` is internal, while `timelock_release_lock` is
    yours to set.
  inventory-vars-invalid: |
    A variable is missing, has an invalid value, or is set [where the run does not read
    it](inventory.md#where-to-set-variables). The code also appears if a [hook](setups/hooks.md) would fail, or if the
    run would write a file into the inventory's folder.

    A timeout of 0 is invalid, and does not mean "no limit". Note also that `-e NAME=VALUE` and AWX's surveys always
    pass a string, even an empty one. Pass a dictionary as JSON, and omit a variable to get its default.
  inventory-changed: |
    An earlier run recorded a node that is now missing from the service's group. That node could be running, or could
    start after a reboot, with an outdated configuration. It might then issue embedded timestamps while the other nodes
    use TimeLock, for example.
  inventory-namespace-shared: |
    Two services have the same namespace or the same timestamp table, so a change to one would affect both.
  delegate-elsewhere: |
    `timelock_delegate` names a host other than the controller. Only the playbook `status` allows that. Every other run
    must do its work on the controller, because it uses the controller's clock to tell whether a check is still recent.
    To reach the stores through another host, use [a jump host](setups/jump-host.md).
  controller-requirements:
    - cause: |
        A Python package is missing on the controller, or on the host that `timelock_delegate` names.
      do: |
        Run the `pip` command that the message shows.
    - cause: |
        `kubectl` is missing, which a service on Kubernetes needs. Or the collection `awx.awx` is missing, which the
        playbook `awx_workflow` needs.
      do: |
        Install what is missing on the controller.
    - cause: |
        ansible-core is too new. Hooks, and services that migrate side by side, rely on [internals of
        ansible-core](architecture.md#ansibles-insides) that this release has changed.
      do: |
        If you use hooks, install an earlier release of ansible-core. Otherwise add `-e timelock_side_by_side=1`.
  internal-error: |
    The collection crashed while it planned this service, and did nothing to the service. The playbooks `status`,
    `resume` and `abort` continue with the other services. Other playbooks also continue if you set
    `timelock_skip_refused`.
  reason-missing: |
    A variable whose name begins with `timelock_accept_` is set to a yes or a no. Its value must be your reason, in
    words.

The nodes' configuration:
  config-missing:
    - cause: |
        The run cannot read a node's configuration file, or the copy of it that an earlier run saved. The code also
        appears if the inventory names a backup of the file, such as `install.yml.bak`.
    - cause: |
        A rollback cannot give the nodes their block `leader` again, with which they elect the node that issues
        timestamps, because no node has a saved copy of its embedded configuration.
      do: |
        Follow the message, and see [Back to embedded timestamps](afterwards.md#back-to-embedded-timestamps).
  config-invalid:
    - cause: |
        A node's configuration file has a fault. AtlasDB would not start with it, [the service's own
        checker](setups/checker.md) rejects it, or the collection cannot edit it safely. A file larger than 4 MiB is
        refused too.
    - cause: |
        The file has a key that the collection does not know, or the service runs with an unknown Java option such as
        `-Ddw.*`.
      do: |
        If the setting changes neither the store nor the namespace, add it to `atlasdb_config_harmless_keys`.
    - cause: |
        [A Java option](setups/java-options.md) of the service would undo the run's edit of the file.
      do: |
        Move the setting into the node's file, and restart the node without the option.
    - cause: |
        The edit would add a line break to a value that begins with `|` or `>`, because the file ends inside it.
      do: |
        Change the value's first line as the message says.
    - cause: |
        The collection finds no AtlasDB block in the file, or finds two.
      do: |
        Say where the block is, in `atlasdb_config_root`.
  config-nodes-disagree:
    - cause: |
        The nodes of one service differ in their namespace, in their store, or in where they get their timestamps.
    - cause: |
        The inventory lists nodes as one service, but their files differ because they really belong to different
        services.
      do: |
        Correct `atlasdb_service_name` in the inventory, and change no file.
    - cause: |
        One node is still held, because an earlier run finished without it.
      do: |
        Follow the message, and see [A node is gone for good](lost-node.md#a-node-is-gone-for-good).
  config-namespace-illegal:
    - cause: |
        TimeLock would reject the name of the service's namespace. Among others, it rejects its reserved names `leader`,
        `leaderPaxos`, `tl`, `lw` and `lk`.
    - cause: |
        The service is on Cassandra, and its namespace contains a `-`. The namespace is also the keyspace's name, which
        cannot contain one.
      do: |
        Choose a namespace of only letters, digits and `_`.
    - cause: |
        TimeLock would reject the new name that you gave to the playbook `rename_namespace`.
      do: |
        Correct `timelock_rename_to`.
  config-namespace-mismatch:
    - cause: |
        The namespace in the configuration differs from the database's name, or from `timelock.client`. Under a wrong
        namespace, the service would begin again at timestamp 1.
    - cause: |
        You ran `rename_namespace.yml` for a service on Cassandra, where the namespace must be the keyspace's name.
      do: |
        Keep the namespace. A service on Cassandra cannot be renamed.
  config-changed: |
    Something changed a node's configuration during the run, in one of these ways:

    - The file changed after the run had prepared its new version. The next run prepares it again.
    - The saved original of a held node's file changed.
    - A deployment pointed a link such as `current` to another release, whose file is not held.
  config-not-writable:
    - cause: |
        The folder of the configuration file is full, read-only or immutable, or Ansible's user may not write there.
    - cause: |
        Ansible cannot run its modules on the node, because the node's disk is broken or its temporary folder is full.
      do: |
        Repair that disk, or free space on it.
    - cause: |
        On Kubernetes, the file or its template does not come from a ConfigMap or a Secret that can be changed.
      do: |
        Deploy the workload with [a mutable copy](kubernetes.md#an-immutable-configuration).
  config-exposes-secret: |
    The run would write a password, such as `keyStorePassword`, into a file that every user can read, or into a
    ConfigMap. For a file, the message has the `chmod`.
  config-template: |
    The template in `atlasdb_config_template` does not render a TimeLock configuration for this service, or is larger
    than 4 MiB. To see what the file should contain, run `plan --diff` without the template.

    Or the template would change [a key outside AtlasDB's blocks](setups/templates.md#what-the-run-does-differently).
  config-version-unknown:
    - cause: |
        `atlasdb_version` is not set, and the names of the node's jar files do not show the version. The version decides
        where TimeLock's settings belong in the file. If they are in the wrong place, the node starts with embedded
        timestamps.
    - cause: |
        `timelock_server_version` is not a version of AtlasDB.
      do: |
        Set it to the version in the name of the servers' `atlasdb-client` jar.
  config-client-too-old: |
    The service uses AtlasDB before 0.49.0. Such a client needs a lock service that TimeLock no longer has.
  config-store-unsupported:
    - cause: |
        The service's store is neither PostgreSQL nor Cassandra.
    - cause: |
        The service's PostgreSQL server is too old.
      do: |
        Upgrade the database server first. The message names the version that the collection needs.
    - cause: |
        The collection cannot tell which database or table the service uses. The configuration has a URL or a key that
        it cannot interpret, such as `socketFactory` or another `driverClass`.
      do: |
        In `atlasdb_kvs_overrides`, set the keys that the message names to the service's own values.
    - cause: |
        The Cassandra hosts in the configuration have different ports.
      do: |
        Give them all the same port.
  config-secret-encrypted:
    - cause: |
        A login, an address or the namespace in the configuration file is encrypted, or is a placeholder such as
        `${KEYSPACE}`. If you supply the namespace, the run writes it into the file.
    - cause: |
        You have set `atlasdb_kvs_new_login`, but the login or password that the run would have to replace in the file
        is encrypted.
      do: |
        Render the new file with `atlasdb_config_template`.
  config-tls-missing:
    - cause: |
        `timelock_client_ssl` has no `trustStorePath`. AtlasDB needs one even if TimeLock uses plain `http`.
    - cause: |
        `timelock_client_ssl` has an unknown option, or a path that begins with `~`.
      do: |
        Correct that option.
    - cause: |
        The service's user cannot read the trust store or the key store.
      do: |
        Let that user read the file. `namei -l FILE` shows which permission is in the way.
    - cause: |
        AtlasDB [could not load the trust store or the key store](setups/tls.md#what-the-plan-tries-on-each-node).
      do: |
        Correct its password or type, or convert it as the message shows.
  config-rewritten: |
    When the node started, it generated its configuration file again, usually from a template. That undid the run's
    change. The run stops the node even if it is working, and writes the right file again. Do not start the node by hand
    until you have fixed the cause.
  hold-impossible:
    - cause: |
        The run holds a node by replacing its configuration file, but that would not keep this node from starting. The
        file is a link or a mount, or the service reads another copy of it, as in a [container](setups/containers.md).
    - cause: |
        While a node was held, somebody rewrote its configuration file, or removed the file `.NAME.timelock-held` beside
        it, which marks the hold.
      do: |
        Pause whatever did that, and see [Nodes stay held](runbook.md#nodes-stay-held).
    - cause: |
        During a rehearsal, a node started although it was held.
      do: |
        Find out which file the service really reads, and name that file in `atlasdb_config_path`.

Where timestamps come from:
  config-remote-timestamps: |
    This service takes its timestamps from another service, through the blocks `timestamp` and `lock` in its
    configuration. It has no bound of its own, so the collection cannot migrate it. The plan names the other service.
  config-has-dependents: |
    Another service takes its timestamps from this one, and would stop working after the migration. The plan finds such
    a service only if it is in the inventory and within `--limit`.
  service-is-one-instance: |
    Two services of the inventory share a timestamp table, and one takes its timestamps from the other. They are really
    one AtlasDB service under two names.
  config-mixed-active:
    - cause: |
        Some nodes are configured for TimeLock, but the store has not been invalidated. If both kinds of node are
        running, the service gets timestamps from two sources.
    - cause: |
        Some nodes are configured for TimeLock, but cannot serve because the store is
        [closed](closed-store.md#a-closed-store).
      do: |
        Give those nodes their embedded file again, and restart them.
    - cause: |
        During an outage, the run did not start any node, because another node may be using a different source of
        timestamps.
      do: |
        Start no node by hand. Run `status`, and do what it says.
  config-other-timelock:
    - cause: |
        A node's configuration has other TimeLock servers or TLS settings than the inventory. If the two name different
        clusters, a timestamp from one says nothing about the other's counter. If the cluster in the node's file is gone
        for good, see [TimeLock is lost](repairs.md#timelock-is-lost).
    - cause: |
        The node's list of TimeLock servers differs from the inventory's, but the two have a server in common. They mean
        the same cluster, so the difference is harmless.
      do: |
        Correct the inventory, or run the playbook `server_list`.
    - cause: |
        A rollback is unfinished, and the inventory now has none of the TimeLock servers with which the rollback began.
      do: |
        List those servers in the inventory again.
    - cause: |
        A node has another namespace than the one that the last run recorded for the service.
      do: |
        Stop the node at once, give it the recorded namespace, and see [Timestamps went
        back](wrong-state.md#timestamps-went-back). The recorded namespace may be out of date if the database was
        restored from a backup that is older than the node's last run. So look in your reports for a rename after the
        backup, before you change the node's namespace.
  config-drifted: |
    A migrated node has an older configuration file again, usually because configuration management has brought it back.
    The node will not serve after its next start.

    A node with an outdated configuration file can be dangerous. It would start and repeat timestamps if the store is an
    old copy, or if the file names the namespace that the service had before a rename. See [Status says
    wrong](wrong-state.md#status-says-wrong).
  invalidated-after-rollback: |
    The service was rolled back and has not been migrated since, but its store is invalidated. A node may have started
    with a configuration for TimeLock and invalidated the store. The data is at risk if another node still served with
    embedded timestamps at that time.
  node-on-old-service:
    - cause: |
        The store is invalidated, but a node is still running with its old configuration. It can issue up to 1,000,000
        more timestamps from memory.
    - cause: |
        The store is invalidated and the node's file is for TimeLock, but the node has not been restarted since it got
        that file. If the node reaches TimeLock through a proxy, this can be a false alarm: a newer modification time of
        the file is then enough to cause it.
      do: |
        Stop the node now, and check that its process is gone. Then run `status`, which says whether you may start it.
    - cause: |
        The node's file is for TimeLock, the node has not been restarted since it got that file, and the store has not
        been invalidated.
      do: |
        Stop the node now, and see [Files for TimeLock, and an active
        store](wrong-state.md#files-for-timelock-and-an-active-store).
  second-timestamp-service:
    - cause: |
        The bound rose while no node was serving, so some other client may be issuing timestamps. An example is a job
        with a copy of the old configuration. The run sees another client at the store, or cannot rule one out, so the
        [nodes stay held](runbook.md#nodes-stay-held).
    - cause: |
        The status has found that two clients issue embedded timestamps at the same time. It sees that in the table
        `_punch`, to which each client writes a timestamp once a minute.
      do: |
        Stop every node and every other client of the store, and see [Timestamps went
        back](wrong-state.md#timestamps-went-back).
    - cause: |
        The service's own embedded nodes or pods do not elect one common leader, so several of them issue timestamps.
      do: |
        Leave only one node running, and see [Several elections](leader-blocks.md#several-elections).
  store-copied: |
    The store is a copy of another installation's store, as after filling staging from a backup of production. The
    timestamps in its data were issued to that other installation.
  store-reactivated: |
    Every node is configured for TimeLock, but the store is not invalidated, so an embedded node could start. Somebody
    restored a backup, rolled back by hand, or changed only the nodes' configuration.
  timestamps-went-back: |
    The service's nodes write a timestamp to the store every minute, and one of these was smaller than an earlier one.
    If you ran the playbook `status` with `timelock_history_hours`, it has searched that many past hours, so the event
    could be old.

    The code `timestamps-went-back` also appears if a machine's clock was set back by more than five minutes, so look
    for a change of the clock in the machine's log. If the message names an earlier run, see [the upgrade
    page](upgrades.md#services-that-010-has-moved).
  migration-by-hand: |
    Somebody began a migration by hand and did not finish it. Every node is down and configured for TimeLock, but the
    store is not invalidated. TimeLock does not have the service's namespace, and no run has recorded a namespace for
    the service. The data is safe as long as no node starts.

The store:
  kvs-unreachable: |
    The store does not respond, has too few replicas up, or returns a temporary error. The code also appears if the
    controller lacks [the files to verify the store's certificate](setups/tls.md).

    If the store becomes unreachable during the outage, the run waits for it for `timelock_store_timeout` seconds. After
    that it fails and leaves the nodes held, because it does not know the state of the store.
  kvs-rejected:
    - cause: |
        The store rejects one of the run's statements with a lasting error, such as from a trigger, a constraint or a
        full disk. The run does not try again.
    - cause: |
        The service's database sessions are read-only, so a node would not start again.
      do: |
        Have the administrator turn `default_transaction_read_only` off for the service's login.
    - cause: |
        A Cassandra keyspace has `durable_writes` off, so a power failure may undo the run's writes.
      do: |
        Run the printed `ALTER KEYSPACE`.
    - cause: |
        Cassandra's living nodes disagree on the schema, as they do during an upgrade.
      do: |
        Finish the upgrade, or else restart the nodes that differ, until `nodetool describecluster` shows one version.
  kvs-denied:
    - cause: |
        The store rejects the login, or the login lacks [a right that the run needs](privileges.md). The message says
        which, and shows the statement that grants the right if it can.
    - cause: |
        The run has withheld a password from PostgreSQL. An unverified server asked for that of the run's own login in
        clear, or the server lacks the channel binding that the service requires.
      do: |
        Check the address. [Set `ca_path`](setups/tls.md#for-the-database), or let the server ask for `scram-sha-256`.
    - cause: |
        During the outage, a Cassandra server denies a right because it was down when the right was granted.
      do: |
        Run `nodetool repair --full system_auth` on that server.
  kvs-record-at-risk: |
    On Cassandra, runs record their progress in the keyspace `atlasdb_timelock`. That keyspace has fewer replicas than
    the service's keyspace, so the record could be lost. The message shows an `ALTER KEYSPACE` statement that adds
    replicas, and a repair command that copies the data to them. Run the statement and then the command.
  kvs-standby-away: |
    PostgreSQL has too few synchronous standbys connected, or a standby does not confirm a commit. If this happens after
    the invalidation, the nodes stay held. Do not fail over, because the run's last change might exist only on the
    primary.
  kvs-published: |
    The PostgreSQL database is published for logical replication, and a run would write to a table or column that a
    subscriber lacks. Runs write their progress to a table of their own, and a rehearsal or rollback adds a column to
    the timestamp table. The subscriber would stop, and its slot would retain all WAL. See
    [Subscribers](replication.md#subscribers).
  kvs-identity:
    - cause: |
        The run has reached another database than the one that it saw before. It may be another server, a standby, an
        older copy or another table, and its bound may be too low.
    - cause: |
        PostgreSQL does not show a node's own connections, and the node seems to use another server, as after a
        failover. It is connected where its file no longer leads, or `_punch` has no recent row from after this server's
        start or promotion. Neither a reason nor a fence lifts this.
      do: |
        Restart no node. If the server or the service has just started, wait a minute. Otherwise find out which server
        has the latest data.
    - cause: |
        The CQL port and the Thrift port that the run uses belong to different Cassandra clusters.
      do: |
        Set `port` in `atlasdb_kvs_overrides` to the CQL port of the service's cluster.
    - cause: |
        The PostgreSQL database has several timestamp tables, and the run cannot tell which one is the service's.
      do: |
        Run `SHOW search_path;` with the service's login, and set the result as `search_path` in
        `atlasdb_kvs_overrides`.
  kvs-lock-held: |
    Another PostgreSQL session, such as a backup, has locked the timestamp table or the collection's own table. Listing
    the session in `timelock_ignore_sessions` does not help. Before it has stopped the nodes, the run waits up to
    `timelock_session_wait` seconds for the table. During the outage, it waits only 5 s.
  kvs-client-waiting: |
    A process that started with a configuration for TimeLock is still running, and waits because the store is
    [closed](closed-store.md#a-closed-store). If the store were opened, the process would start on TimeLock while the
    embedded nodes serve. The collection has therefore refused to open the store.

    A process that [waits on a closed store](closed-store.md#a-node-waits-on-a-closed-store) writes timestamps from
    TimeLock into AtlasDB's table `_punch`. If one of them is above the bound, the playbooks `plan` and `status` report
    `kvs-client-waiting`. Stop the process, and then type the command that `status` prints, which raises the bound.
  kvs-session-open: |
    [Somebody else is connected](runbook.md#somebody-else-is-connected) to the service's database. If that is an AtlasDB
    client, it can still issue timestamps. The message usually shows the address from which it is connected.

    If a run finds an unknown database session before the invalidation, it starts the nodes again with their old
    configuration. If it finds such a session after the invalidation, the nodes stay held.

The fence:
  fence-login: |
    The run cannot [replace the service's database login](setups/fence.md) with the one in `atlasdb_kvs_new_login`. The
    message names one of these reasons:

    - The new login is the same as the old one.
    - The new login sees other tables than the old one, or lacks [rights](setups/fence.md#the-logins-on-postgresql).
    - The new login does not work from the controller or from a node.
    - PostgreSQL is [a release that loses the new login's default role](setups/fence.md#limits).
    - The old login is already disabled.
    - On Cassandra, the run cannot log in with the old login, so it could not verify later that this login is locked
      out.
  fence-denied: |
    To [replace the service's database login](setups/fence.md), the run must be able to disable the old login, and to
    enable it again. It cannot do one of these. Either the run connects with the old login itself, or it connects with a
    login that lacks the rights named in the message.
  fence-shared: |
    You asked the run to [replace the service's database login](setups/fence.md), but disabling the old login would also
    lock out somebody else. The other user of the login may be another service, a session in another database, a standby
    or a subscriber. On Cassandra, the code also appears if the login has rights in other keyspaces.
  fence-changed:
    - cause: |
        An earlier run gave the service a new database login, but `atlasdb_kvs_new_login` no longer names that login.
        The nodes would get a login that is disabled.
    - cause: |
        A node's configuration still has the old database login, which an earlier run has disabled.
      do: |
        Give the node the login that the other nodes have.
    - cause: |
        The run would disable the old database login, but a node that is already on TimeLock still uses that login.
      do: |
        Unset `atlasdb_kvs_new_login` for this service.
  fence-unsupported:
    - cause: |
        You have set `atlasdb_kvs_new_login`, but this Cassandra cluster has no authentication or no authorizer. The run
        therefore cannot take the old login's rights away.
    - cause: |
        The service's login is a superuser of Cassandra, so the run cannot take its rights away.
      do: |
        Grant that login the rights that the service needs. Then remove `SUPERUSER` with the statement in the message.
  fence-open: |
    The run was [replacing the service's database login](setups/fence.md) and disabled the old one, but the old login
    still has sessions or can connect again. The run has therefore undone its changes.

    On Cassandra, a run revokes the rights of the login that it disables. The login can keep working if Cassandra caches
    those rights for longer than the run waits (`permissions_validity_in_ms`, `roles_validity_in_ms`). It can also keep
    working if somebody has granted it new rights. If it has such new rights, enable the login with
    `ALTER ROLE ... WITH LOGIN = true` before you try again.

The bound:
  bound-absent: |
    The service's timestamp table is missing or empty. Usually the run has the wrong database, keyspace, login, search
    path or table prefix.
  new-but-not-empty: |
    `atlasdb_service_is_new` is set, but the store has a bound, data, or the record of an earlier migration. If the
    service were treated as new, its timestamps would begin again at 1.
  bound-ambiguous: |
    The timestamp table has several numbers, or has a number in the wrong place. AtlasDB would pick one of them, which
    may be too low.
  bound-renamed: |
    Somebody renamed the column of the timestamp table: it is neither `last_allocated` nor `legacy_last_allocated`.
    AtlasDB would treat the table as empty. An embedded service would begin again at timestamp 10000, and one on
    TimeLock at 1.
  bound-unreadable: |
    The store is invalidated, but lacks the copy of the bound that an invalidation normally saves. Without that number,
    the run cannot know how far to fast-forward TimeLock.
  bound-manual-backup: |
    Somebody invalidated this Cassandra store by hand, as AtlasDB's manual migration guide describes. That guide saves a
    backup of the bound in the column 0x7472, but AtlasDB looks for the backup in the column `oldTs`. No node can start
    on TimeLock until the backup is moved there.
  bound-length: |
    The bound in this Cassandra store is longer than 8 bytes. Versions of AtlasDB after 0.32.0 cannot migrate such a
    bound.
  bound-out-of-range:
    - cause: |
        The bound is negative, is not a 64-bit integer, or is so large that a fast-forward would break TimeLock for
        good. Do not replace it with a lower number. Only AtlasDB's maintainers can tell whether timestamps were issued
        from it.
    - cause: |
        The number that you gave in `timelock_highest_issued` is negative, is not a 64-bit integer, or is too large for
        TimeLock.
      do: |
        Correct `timelock_highest_issued`.
  jump-too-large: |
    The number in `timelock_highest_issued` is more than 10^14 above every number that the run has read. [Such a
    jump](repairs.md#a-safe-number) in the timestamps would stall AtlasDB's background deletion of old data for two days
    or more.
  bound-below-record:
    - cause: |
        The bound is lower than one that an earlier run has recorded. Embedded nodes would issue the timestamps between
        the two numbers a second time.
    - cause: |
        No embedded node is serving, and the store [may have been restored from a
        backup](maintainers/gate.md#a-restored-store). A node that starts now could repeat timestamps.
      do: |
        Start no node. If the database was only moved, and has every commit, say so in `timelock_accept_identity`.
        Otherwise run [the repair `raise`](repairs.md#somebody-restored-a-backup).
    - cause: |
        The database of a migrated service is from a backup older than its last run, or has lost its record, and no node
        serves on TimeLock. If TimeLock was restored too, a node that starts now would repeat timestamps.
      do: |
        Start no node. Run the repair `invalidate` that the status prints, and then `resume`. If TimeLock was restored,
        first follow [Somebody restored a backup](repairs.md#somebody-restored-a-backup).
  bound-contradicted: |
    The store contains a timestamp that is above its bound, so the bound is too low. The timestamp is in AtlasDB's table
    `_punch`, or on Cassandra in the column 0x7472. The usual causes are these:

    - A node ran on TimeLock while the store was not invalidated. See [Back to embedded
      timestamps](afterwards.md#back-to-embedded-timestamps).
    - [Somebody restored a backup](repairs.md#somebody-restored-a-backup).
    - A task in your own playbook asks one of the collection's modules to set a bound that is too low.
  bound-moved:
    - cause: |
        The bound rose while every node was down, so some other client is still running. The run starts the nodes again
        with their old configuration. If that client may still be connected, the nodes stay held instead
        (`second-timestamp-service`).
    - cause: |
        The bound fell during the outage, so the store was replaced with an older copy.
      do: |
        Start nothing, and see [Somebody restored a backup](repairs.md#somebody-restored-a-backup).

TimeLock:
  timelock-unreachable:
    - cause: |
        The controller cannot reach a majority of TimeLock's servers.
    - cause: |
        TimeLock's servers answer too slowly.
      do: |
        Raise `timelock_timeout`. Each request gets a sixth of that time, and at least 5 s.
    - cause: |
        The nodes that the message names [cannot reach any TimeLock
        server](setups/tls.md#what-the-plan-tries-on-each-node).
      do: |
        Open the route from those nodes to TimeLock.
    - cause: |
        TimeLock's servers are gone for good.
      do: |
        See [TimeLock is lost](repairs.md#timelock-is-lost).
  timelock-no-leader: |
    TimeLock's servers elect one of themselves, the leader, to issue timestamps. A majority of the servers responds, but
    none of them is the leader.
  timelock-many-leaders: |
    TimeLock's servers elect one of themselves, the leader, to issue timestamps. Two servers have both claimed to be the
    leader for longer than an election takes. They would issue the same timestamps twice. Either your list has servers
    of two clusters, or the cluster is broken.
  timelock-not-timelock: |
    Something other than TimeLock answers at a server's URL. The response may come from a login page or a proxy, or the
    URL may have the wrong path.
  timelock-clusters-differ: |
    The listed TimeLock servers do not belong to one cluster, or two of the addresses lead to the same server. The run
    cannot tell whether it reaches a majority.
  timelock-tls:
    - cause: |
        TLS between the controller and TimeLock fails. One side rejects the other's certificate, or a certificate file
        is missing.
    - cause: |
        A TimeLock server's certificate has expired.
      do: |
        Give the servers [new certificates](timelock-servers.md#new-certificates).
    - cause: |
        The nodes that the message names [cannot make a TLS connection](setups/tls.md#what-the-plan-tries-on-each-node)
        to any TimeLock server.
      do: |
        Correct `timelock_client_ssl`, or the trust store and key store that it names.
  timelock-namespace-used: |
    TimeLock already has this namespace, and no earlier run shows that it belongs to this service. If another service
    uses it, the two would share their timestamps. If the store might be [a copy from another
    installation](repairs.md#the-store-is-a-copy), the run ignores the records of earlier runs in that store.
  timelock-behind-backup: |
    The store is invalidated, so the service must use TimeLock. But TimeLock lacks the service's namespace, or would
    issue timestamps below the service's old bound.

    If TimeLock's data is gone for good, see [TimeLock is lost](repairs.md#timelock-is-lost). The code
    `timelock-behind-backup` can also appear if somebody began a migration by hand, and stopped after the invalidation.
    If no node is configured for TimeLock yet, the playbook `repair` can finish that migration.
  timelock-too-old: |
    TimeLock before 0.643.0 can issue a timestamp twice. The servers do not report their version, so the plan sends each
    a request that exists since 0.677.0. If one does not accept it, `timelock_server_version` must name a safe version.

    A service with a newer AtlasDB library also needs a newer TimeLock, as the table shows. In the table, a TimeLock
    version without a prefix is the version of AtlasDB from which the servers were built. You find it in the name of the
    servers' `atlasdb-client` jar. Palantir's own packages are numbered differently, and have the prefix `palantir-`.

    | the service's client | the plan refuses a TimeLock below | the plan warns below |
    |---|---|---|
    | any | `0.643.0`, `palantir-0.438.1`; `palantir-0.1161.0` if a server rejects that request | |
    | from 0.737.0 | `0.667.0`, `palantir-0.1161.0` | `0.677.0` |
    | from 0.754.0 | `0.667.0`, `palantir-0.1161.0` | `0.677.0`, `palantir-0.1295.0` |
    | from 0.1140.0 | `0.667.0`, `palantir-0.1161.0` | `0.677.0`, `palantir-0.1606.0` |
  timelock-client-limit: |
    TimeLock refuses to create the service's namespace. TimeLock's settings call a namespace a client. Either TimeLock
    has reached its limit of namespaces, or the creation of new ones is disabled.
  timelock-stuck: |
    The service's namespace exists on TimeLock but returns no timestamp, so the service would not start.
  timelock-behind: |
    The run fast-forwarded TimeLock, but TimeLock's next timestamp is still not above the service's bound.
  timelock-not-quiet:
    - cause: |
        A rollback or a rename has stopped every node, but some client outside the inventory still takes timestamps from
        the service's namespace.
    - cause: |
        TimeLock's leader changed during each check that nobody uses the namespace, until no time was left for another.
      do: |
        Find the cause of the elections in TimeLock's logs. If there was only one, raise `timelock_max_proof_age`.
    - cause: |
        The nodes already serve with embedded timestamps again, but another client still takes timestamps from the
        service's namespace. TimeLock's counter has reached the nodes' bound, so the two may issue the same timestamps.
      do: |
        Stop every node first, and then the client that uses TimeLock.
    - cause: |
        A task of your own would make a service's bound usable again, but that service is still running on TimeLock.
      do: |
        Check that the task names the right service, and stop its clients.
  timelock-went-backwards: |
    TimeLock issued a timestamp that is not above an earlier one. One of its servers may have lost its data.

TimeLock's servers:
  server-cluster-split: |
    You ran the playbook `timelock_servers` with a `--limit` that leaves out some servers of the cluster.
  server-config-invalid: |
    Your settings for the TimeLock servers are invalid. TimeLock would not start with them, or would skip one of its own
    checks. The message names one of these causes:

    - The cluster has fewer than three members, or lists a member twice.
    - One of `timelock_server_data_directory` and `timelock_server_sqlite_directory` is inside the other.
    - `timelock_context_path` is set.
    - A name in these settings has characters that a systemd unit or a class path would misread.
  server-tls-missing: |
    The cluster has several servers, but no key store is set. TimeLock's servers talk to each other only over TLS.
  server-java-missing: |
    A TimeLock server has no working Java, or its Java cannot run this version of TimeLock.
  server-package: |
    The role cannot install TimeLock's package. The package or its checksum is not set, the package cannot be fetched,
    or it does not match its checksum or version.
  server-downgrade: |
    `timelock_server_version` is older than the version that the servers run. The older version cannot read all the data
    that the newer one wrote, and would issue timestamps a second time.
  server-data-lost: |
    A TimeLock server's data is missing, usually because a volume is not mounted. Without its data, the server does not
    know what it has agreed with the other servers. If the data is gone for good, see [A server has lost its
    disk](timelock-servers.md#a-server-has-lost-its-disk).
  server-data-unknown: |
    A host in `timelock_servers` has a TimeLock installation that this collection did not set up: the run found its
    data, or its open port. A new server at the same address would not know what the old server had agreed with its
    cluster.
  server-data-precreated: |
    A TimeLock server has never started, but its data directory already exists.
  server-members-changed: |
    The hosts in the group `timelock_servers`, or their addresses or ports, have changed since the cluster was created.
  server-clusters-differ: |
    Two hosts in the group `timelock_servers` belong to different TimeLock clusters.
  server-quorum: |
    The run was about to restart one TimeLock server, but another server does not respond. The run has therefore skipped
    the restart, and left the server running.
  server-not-serving: |
    A TimeLock server was started, but does not respond as TimeLock. The run touches no further server. The server's log
    is in `journalctl -u timelock`, and in `var/log` of its root directory.
  server-bootstrap-unfinished: |
    The run failed while it was setting up (bootstrapping) a new TimeLock cluster. Its output shows that failure above
    this message. Some servers still have the setting `is-new-service`, so they would not restart by themselves after a
    crash or a reboot.

The nodes and their proofs:
  node-unreachable: |
    Ansible could not run its checks on a node or a TimeLock server, or `kubectl` could not read a workload. If the
    message says `No start of json char found`, the host's Python is broken. Ansible also skips a host that has failed
    in an earlier play.

    Continue without an unreachable node only if it is certain to [stay down](lost-node.md#a-node-is-gone-for-good).
  node-unhealthy-before:
    - cause: |
        A node is down, starting or unhealthy before its migration. The run must see the node running now, to prove
        later that it has stopped. A rollback, a rename and a resumed run accept a node that is down.
    - cause: |
        The node cannot become healthy, because it has its old configuration and the store is invalidated.
      do: |
        Stop the node, and run the playbook `migrate`.
    - cause: |
        The node is [broken for good](lost-node.md#a-node-is-gone-for-good).
      do: |
        Make sure that it stays down, and name it in `timelock_confirmed_down`. The migration then leaves it held.
  node-would-not-start: |
    A node is serving, but would not start again after a stop. It lacks [something that a start
    needs](maintainers/node-checks.md#what-a-start-needs), such as a database password that still works.
    `atlasdb_kvs_overrides` does not help, because it changes only how the collection connects to the database, and not
    how the node connects.

    Or the node would restart [without a setting that it has now](setups/service-managers.md#limits).
  node-lost: |
    During the run, a node stopped responding to Ansible or missed a step. It may still be issuing timestamps. If the
    node is gone for good, see [A node is gone for good](lost-node.md#a-node-is-gone-for-good).

    If the node is lost before the invalidation, the run starts the other nodes again with their old configuration. If
    it is lost after the invalidation, the run starts the other nodes on TimeLock. It does so only if it has proved that
    the lost node is stopped.
  node-still-running: |
    A process of the service survived the stop, and can still issue timestamps from memory. The run sent it a SIGTERM
    after half of `atlasdb_stop_timeout`. It kills a process only if you set `atlasdb_stop_kill: true`.

    When a node has not stopped within `atlasdb_stop_timeout`, the run waits up to one more minute. If the node's
    process ends in that time, the run starts the node again.
  node-unhealthy: |
    A node does not serve after the run started it, or it stopped serving before the run ended. No data is at risk.

    Do not give the failing node its old configuration by hand. If the store is invalidated, a node with an embedded
    configuration fails or hangs.
  node-not-on-timelock: |
    After the invalidation, a node is running but does not use TimeLock. It has no connection to TimeLock, or takes no
    timestamps from it.
  port-still-open: |
    The run has stopped the service's process, but something still listens on the service's port. It is either a second
    process of the service, or another program that would keep the node from starting.
  probe-blind:
    - cause: |
        The service manager shows no process for the node, or has no such unit, container or script. The run must detect
        the node while it runs, to prove later that it has stopped.
    - cause: |
        A variable for the service manager is not set, or has a NUL character, an unclosed quote or an invalid name.
      do: |
        Correct the variable that the message names.
    - cause: |
        The start command, the stop command, or the service manager's own program is missing on the node.
      do: |
        Correct that command, `atlasdb_service_manager` or `atlasdb_manager_command`.
    - cause: |
        A program or script that starts or stops the service is not executable.
      do: |
        Make it executable for Ansible's user.
    - cause: |
        The service manager's own program, such as `systemctl`, fails or does not answer.
      do: |
        Fix the error that it reports on the node.
    - cause: |
        Ansible's user may not read the node's processes, its sockets or its pid file.
      do: |
        Run the tasks as root, with `ansible_become`.
    - cause: |
        The pid file names [a process that is not the service's](procedures.md#hold-and-stop-the-nodes), such as a
        supervisor, or has a pid from inside a container.
      do: |
        Set `atlasdb_pid_file` to the service's own pid file. Or set `atlasdb_service_manager` to `supervisord`,
        `docker` or `podman`.
    - cause: |
        The node is running, but does not listen on one of the ports in `atlasdb_service_ports`.
      do: |
        Correct that variable, or leave it out.
    - cause: |
        The node could not be started again after a stop. Its unit was created by `systemd-run` or is masked, or its
        container was created with `--rm`.
      do: |
        Give the service a unit file of its own, unmask the unit, or create the container without `--rm`.
    - cause: |
        systemd-logind would end the service when Ansible logs out of the node.
      do: |
        Let Ansible become root, or run `loginctl enable-linger USER` on the node.
    - cause: |
        The store shows no session of the node, because the run is connected to another database than the node.
      do: |
        Correct `atlasdb_kvs_overrides`.
    - cause: |
        The run cannot see the node's database sessions, so it could not prove that they have ended. They are hidden by
        a connection pooler, by address translation in front of Cassandra, or by `idle_session_timeout`.
      do: |
        Follow the message, and see [poolers](setups/pooler.md) or [Cassandra](setups/cassandra.md).
    - cause: |
        An entry of `timelock_ignore_sessions` matches the nodes' own database sessions, so the run would overlook a
        node that is still connected. `timelock_accept_unproven` overrides this refusal only for a service that is
        already on TimeLock.
      do: |
        Remove that entry.
    - cause: |
        The running service does not write to this store, so the store is a copy or an abandoned table. Since AtlasDB
        0.158.6, a client writes a timestamp to its store every minute. Or an earlier run used another timestamp table,
        and no write is seen in this one.
      do: |
        Find the service's real database and table, and set them in `atlasdb_kvs_overrides`.
    - cause: |
        Kubernetes has no such workload or container, or several containers mount the configuration file.
      do: |
        Correct `atlasdb_service_unit`, the namespace or the context, or set `atlasdb_kubernetes_container`.
  proof-missing:
    - cause: |
        During the outage, a step lacks the result of a check that must come before it, such as that a node has stopped.
        Or a node is about to get a configuration file that the run's checks have not allowed.
    - cause: |
        During the outage, the proof that the nodes are down has become too old.
      do: |
        Run the printed command. If it happens again, migrate fewer services at once (`timelock_waves`), or raise
        `timelock_max_proof_age`.
    - cause: |
        A node is down, and no run has ever seen both its process and its database sessions. The plan therefore cannot
        be sure that it would notice the node running.
      do: |
        Start the node, or see [A node is gone for good](lost-node.md#a-node-is-gone-for-good).
    - cause: |
        You asked for a rehearsal with `atlasdb_kvs_new_login`, but an unknown client has raised the bound during an
        unfinished run. The rehearsal would disable the old database login for a while, and so hide that client from its
        own checks. `timelock_accept_unproven` does not override this.
      do: |
        Abort the unfinished run first.
    - cause: |
        Kubernetes has not reported that a pod has ended, in this run or in an earlier one.
      do: |
        See [If something interferes](kubernetes-run.md#if-something-interferes).
    - cause: |
        The run cannot see all clients of the store, so it could not prove that nobody else is connected.
      do: |
        Let the run check the hosts of [Cassandra](setups/cassandra.md) (also [for a workload](kubernetes.md#cassandra))
        or of the [pooler](setups/pooler.md). Or lock unknown clients out with [a new database login](setups/fence.md).
    - cause: |
        The run cannot tell a node's database connections from those of others. The node shares its address with a node
        of another service, with another process, or with an entry of `timelock_kvs_known_clients`.
      do: |
        If `--limit` leaves out a service on the same Cassandra, [plan all services](setups/large-fleet.md) first.
        Otherwise follow the message.
    - cause: |
        The store shows neither a connection of the service, nor a recent write. Or another role's code, such as a
        trigger, would run with the rights of the run's login.
      do: |
        Check what the message names, and say so in `timelock_accept_unproven`.
    - cause: |
        A node was started with another file than the inventory names, or its last start undid a run's edit.
      do: |
        Correct the path or the start script, and rehearse.
    - cause: |
        A rename has no reason in `timelock_accept_old_namespace`.
      do: |
        See [Another namespace on TimeLock](rename.md#another-namespace-on-timelock).
  hook-failed: |
    A task failed in one of your [hooks](setups/hooks.md), the task files that run before a node's stop and after its
    start. If the hook before the stop failed, the run has undone its changes.

    A [hook](setups/hooks.md) can also fail after its node has started. The node is then serving, but might be missing
    from its load balancer, for example. The run still starts the other nodes.

Workloads on Kubernetes:
  workload-denied:
    - cause: |
        `kubectl` is not logged in to the cluster, or its login lacks the right that the message names.
    - cause: |
        A [dry run](kubernetes-run.md#dry-runs-before-the-stop) shows that a quota or an admission rule would reject one
        of the run's changes, or the workload's next pod.
      do: |
        Ask the cluster's administrator to raise the quota, or for an exception to that rule.
  workload-managed: |
    Another tool manages the service's Kubernetes workload or its configuration, and would undo the run's changes. The
    tool may be Argo CD, Flux, KEDA, External Secrets, Config Sync, or a Kubernetes operator that owns the workload. The
    variable `atlasdb_kubernetes_paused` lists the tools that you have paused, with an operator written as `KIND/NAME`
    or `KIND`.
  workload-rollout: |
    The workload is in the middle of a rollout. The message names one of these signs:

    - Not all pods have the latest template.
    - A pod is being deleted.
    - The rollout has a partition.
    - The rollout is paused, although all pods serve.
  workload-unsupported: |
    This kind of workload, or this kind of run, is [not supported on Kubernetes](kubernetes.md#limits).
  config-shared: |
    On Kubernetes, the service's configuration file is also mounted by another workload, another pod, or a Job or
    CronJob that is not suspended. That other user of the file could be an AtlasDB client, and the run would not stop
    it. It would also get the unusable file with which the run holds the service. See [which workloads can
    migrate](kubernetes.md#which-shapes-migrate).

Automated migrations, rehearsals, repairs, rollbacks and renames:
  migration-unsuitable: |
    `timelock_migration` is `automated`, but the service's AtlasDB client cannot migrate itself. On PostgreSQL, a client
    before 0.253.2 writes a log message instead of migrating, so TimeLock would begin at timestamp 1. The code also
    appears if the variable is neither `manual` nor `automated`.
  migration-not-done: |
    With `timelock_migration: automated`, the first node should have migrated the store when it started. The run could
    not confirm this. Either the store is not invalidated, or the node's log (`timelock_client_log`) shows no migration
    with the expected bound. The run expects the bound that it read after stopping the nodes.

    No timestamp has gone back, because the run fast-forwarded TimeLock before it started any node. The nodes that the
    run has not yet started stay held.
  rehearsal-needs-outage: |
    You asked for a rehearsal that restarts one node at a time (`timelock_rehearse_rolling`), but this service cannot
    stay up while one node is down. A service survives the loss of one node only if `quorumSize`, under `leader` in its
    configuration, is below the number of nodes.
  repair-unsuitable: |
    `timelock_repair_action` names [a repair](repairs.md#repairs) that does not fit the state of the service's files and
    store.
  reverse-not-migrated:
    - cause: |
        You asked for a rollback, but the service is still embedded. Its store is not invalidated, and no node is on
        TimeLock.
    - cause: |
        You asked for a rollback, but a migration that died before the invalidation still holds the nodes.
      do: |
        Run the playbook `abort`, which starts the nodes with their old configuration.
    - cause: |
        The run refuses to start the nodes with their old configuration, because one of them may already have been on
        TimeLock.
      do: |
        Finish the migration. You can roll it back afterwards.
  reverse-multi-node:
    - cause: |
        The service uses AtlasDB 0.910.0 or later, which cannot run several nodes with embedded timestamps. It does not
        start if its block `leader` lists more than one node.
    - cause: |
        The run would start embedded nodes that do not elect one common leader, so that several would issue timestamps.
        The run is refused, or leaves some of those nodes held.
      do: |
        Keep one node, or one replica. Stop the others for good, and see [Several
        elections](leader-blocks.md#several-elections).
    - cause: |
        Placeholders in the former leader block could allow two leaders.
      do: |
        Check the values that the nodes would get today, and say so in `timelock_accept_unproven`.
  reverse-unfinished: |
    A rollback of this service is unfinished. Do not start a node by hand. TimeLock may have issued more timestamps in
    the meantime, and the rollback must first raise the bound above them.
  reverse-timelock-lost:
    - cause: |
        A rollback needs the service's highest timestamp, but TimeLock lacks the namespace or returns timestamps that
        are too low.
    - cause: |
        You have set `timelock_lost`, but `timelock_highest_issued` is missing or too low.
      do: |
        Set it to a number that no timestamp of the service exceeds. See [TimeLock is
        lost](repairs.md#timelock-is-lost).
    - cause: |
        You have set `timelock_lost`, but TimeLock responds after all.
      do: |
        Leave out `timelock_lost`. If TimeLock has lost data, fast-forward it first.
  rename-unclear: |
    The playbook `rename_namespace` needs exactly one service, and that service's new namespace.
  rename-not-migrated:
    - cause: |
        The playbooks `rename_namespace` and `server_list` work only on a service that is fully on TimeLock, and this
        one is not. Before a migration, you can change the namespace in the configuration file.
    - cause: |
        The service has an unfinished run of another playbook.
      do: |
        Finish that run first, or abort it.
  rename-unfinished: |
    A rename of this service is unfinished, and some nodes may already serve with the new namespace. If TimeLock was
    lost in the meantime, see [Another namespace on TimeLock](rename.md#another-namespace-on-timelock).

The run and its lock:
  window-too-long: |
    The service was down for longer than `timelock_window_limit` before the run reached the invalidation. The run has
    started the nodes again with their old configuration.

    A run usually exceeds `timelock_window_limit` because the nodes stop slowly, or because their database sessions stay
    open after the stop. Whatever the cause, you can shorten a service's outage by migrating fewer services at once
    (`timelock_waves`).
  hook-missing: |
    You ran `resume` or `abort` for a run that was started with a [hook](setups/hooks.md) or with
    `timelock_cleanup_tasks`. Now the variables that name those task files are not set, or the tasks would fail, for
    example on an undefined variable. Without the tasks, nodes could stay out of their load balancer.

    The playbook `status` shows `hook-missing` if your controller lacks a task file that the next run needs: that of a
    [hook](setups/hooks.md), or the one in `timelock_cleanup_tasks`.
  plan-stale:
    - cause: |
        The service has changed since the plan was made; a bound that has risen does not count. Or a job of [an AWX
        workflow](execution-environment.md#a-workflow-for-a-large-fleet) does not match its plan.
    - cause: |
        The file in `timelock_plan_file` contains no plan, or is larger than 64 MiB.
      do: |
        Correct `timelock_plan_file`, or make smaller plans with `--limit`.
    - cause: |
        One `ansible-playbook` command names two playbooks that change services.
      do: |
        Run them separately.
    - cause: |
        `--start-at-task` has skipped the beginning of the playbook.
      do: |
        Run the playbook without that option.
    - cause: |
        A Kubernetes workload or its cluster was replaced during the run.
      do: |
        Follow the message, and see [A run keeps its cluster](kubernetes-run.md#a-run-keeps-its-cluster).
  operator-locked: |
    Another run has locked the service or TimeLock's servers, or one of its commands is still running on a node. Only
    one run at a time is allowed to make changes. In the advice that follows, RUN stands for the other run's name.

    The code `operator-locked` also appears if you try to release a lock with `timelock_release_lock`, and name a run
    that is still alive or does not have the lock.
  operator-lock-lost: |
    A run locks a service so that no other run can change it. Somebody has started another run that took this lock away
    from your run. Your run makes no further change to the service.
