# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The playbooks skip the validation: see the same file of the role atlasdb.
argument_specs:
  migrate:
    short_description: Migrate services from embedded timestamps to TimeLock
    description:
      - Run the playbook C(atlasdb.timelock.plan), and then C(atlasdb.timelock.migrate). After a failure, C(resume)
        finishes the run, and C(abort) undoes it. No procedure works under C(roles:), since each takes several plays.
      - You need C(timelock_client_ssl), and the group C(timelock_servers) or C(timelock_server_urls). The role
        C(atlasdb.timelock.atlasdb) has the variables of the nodes. The entry point C(first_plan) lists all others.
    options: &migrate
      timelock_client_ssl:
        type: dict
        default: {}
        description:
          - The TLS settings with which the nodes connect to TimeLock. The run writes them into each node's
            configuration as C(sslConfiguration), so all paths are on the nodes.
          - The key C(trustStorePath) is always required, because an AtlasDB client does not start without it. The keys
            C(trustStoreType), C(keyStorePath), C(keyStorePassword), C(keyStoreType) and C(keyStoreKeyAlias) are
            optional.
      timelock_ca_path:
        type: str
        default: ""
        description:
          - A PEM file with the certificate authorities that the controller trusts when it connects to TimeLock. By
            default it trusts those of the system.
          - The file is on the controller, even if you set C(timelock_via). If you set C(timelock_delegate), the file is
            on that host.
      timelock_waves:
        type: list
        elements: int
        default: [1]
        description:
          - How many services migrate together, in one wave after another. The last number applies to all later waves.
            For example, V([1, 5]) migrates one service first, and then five at a time.
          - The services that migrate together in one wave are stopped together, and share one outage.
      timelock_plan_file:
        type: str
        default: ""
        description: A file on the controller for the plan, as JSON without secrets. The playbook C(plan) writes it. If
          you give the same file to C(migrate), the run carries out that plan. It refuses with C(plan-stale) if a
          service has changed since.

  rehearse:
    short_description: Stop and restore services, to test a migration
    description: Run the playbook C(atlasdb.timelock.rehearse). It causes an outage, and migrates nothing.
    options: &rehearse
      timelock_rehearse_rolling:
        type: bool
        default: false
        description:
          - Whether a rehearsal restarts one node at a time, so that the service stays up. While one node is down, the
            others must be enough to elect a leader, the node that issues the timestamps.
          - When the node that issues the timestamps (the leader) stops, requests stall until the others have elected a
            new one. The run stops the leader last, so that there is only one election.
          - A rolling rehearsal tests less than a full one. The nodes are never all down, so it does not read the bound
            at which the service stopped, and does not check that nobody else is connected to the store.
      timelock_rehearse_closes_store:
        type: bool
        default: false
        version_added: 1.1.0
        description:
          - Whether a rehearsal closes the store. A closed store has a mark on its timestamp table. Embedded nodes work
            as before, but a node that gets its configuration for TimeLock too early does not serve, and so cannot
            corrupt the data.
          - You cannot combine this with O(timelock_rehearse_rolling), because all nodes must be down. On PostgreSQL,
            AtlasDB before 0.253.2 ignores the mark, so closing the store does not protect such a service.

  status:
    short_description: Show the state of each service
    description: Run the playbook C(atlasdb.timelock.status). It fails if a service needs attention.
    options: &status
      timelock_status_file:
        type: str
        default: ""
        description: A file on the controller to which C(status.yml) writes what it finds, as JSON without secrets.
      timelock_fresh:
        type: bool
        default: false
        description:
          - Whether the playbook C(status) takes a timestamp from each service's namespace. That is the only way to read
            TimeLock's counter. With V(false), the status skips the checks that need the counter.
          - The variable also decides whether other playbooks take such a timestamp when they check the service at their
            end. A plan ignores it.
      timelock_history_hours:
        type: int
        default: 0
        description: How many past hours the playbook C(status) searches for a timestamp that went back. AtlasDB's
          clients write a timestamp to the table C(_punch) once a minute. The status fails with C(timestamps-went-back)
          if one of these is smaller than an earlier one.

  reverse:
    short_description: Roll services back to embedded timestamps
    description: Run the playbook C(atlasdb.timelock.reverse). It causes an outage.
    options: &reverse
      timelock_lost:
        type: bool
        default: false
        description:
          - Set this to V(true) to roll a service back although TimeLock and its data are lost. It applies to the
            playbooks C(reverse), C(resume) and C(abort).
          - Such a rollback cannot ask TimeLock for its last timestamp, so it relies on your number in
            O(timelock_highest_issued). The report says that this number was not proved.
      timelock_highest_issued:
        type: str
        default: ""
        description:
          - A number that no timestamp of the service has ever exceeded. A repair, or a rollback with O(timelock_lost),
            makes sure that all later timestamps are above it.
          - A number that is too low corrupts the data. A number that is far too high stalls AtlasDB's sweep of old
            data.
          - A rollback without TimeLock does not need this number if the run can prove that no node was ever on
            TimeLock.

  rename:
    short_description: Move a service to another namespace on TimeLock
    description:
      - Run the playbook C(atlasdb.timelock.rename_namespace), with C(--limit) for one service. It causes an outage.
    options: &rename
      timelock_rename_to:
        type: str
        default: ""
        description: The new namespace that the playbook C(rename_namespace) gives to a service.

  server_list:
    short_description: Give migrated services a new list of TimeLock servers
    description: Run the playbook C(atlasdb.timelock.server_list). It restarts one node at a time.
    options: &server_list
      timelock_server_urls:
        type: list
        elements: str
        default: >-
          {{ groups['timelock_servers'] | default([])
             | atlasdb.timelock.server_urls(
               hostvars, timelock_protocol, 'timelock_port' | atlasdb.timelock.typed, timelock_context_path) }}
        description:
          - The base URL of every server of the TimeLock cluster. Set this if TimeLock's servers are not in your
            inventory.
          - By default the collection builds the URLs from the hosts in the group C(timelock_servers). It uses each
            host's C(timelock_server_address), or else its C(ansible_host).

  release_lock:
    short_description: Release the locks of a dead run
    description: Run the playbook C(atlasdb.timelock.repair) with the variable below.
    options: &release_lock
      timelock_repair_action:
        type: str
        default: ""
        choices: ["", invalidate, raise, fast-forward, open, accept]
        version_added: 1.1.0
        description: Which repair the playbook C(repair) makes. If a service needs a repair, the playbook C(status)
          prints the command with the right value. Without a value, C(repair) finishes a migration that somebody began
          by hand.
      timelock_release_lock:
        type: str
        default: ""
        description: The name of a run that has died, as the playbook C(status) shows it. With this variable, the
          playbook C(repair) releases the locks of that run and does nothing else. Other playbooks ignore it.

  first_plan:
    short_description: Plan a procedure, and the reference of all variables
    description:
      - Every procedure begins with this plan, and reads these variables. Set them for all hosts.
      - O(timelock_adopt_namespace), O(timelock_accept_unproven), O(timelock_accept_identity),
        O(timelock_accept_start_risk), O(timelock_accept_jump), O(timelock_ignore_sessions),
        O(timelock_kvs_known_clients) and O(timelock_kvs_poolers) may instead be set for the group of one service.
    author: the atlasdb.timelock authors
    options:
      <<: [*migrate, *rehearse, *status, *reverse, *rename, *server_list, *release_lock]
      timelock_protocol:
        type: str
        default: https
        choices: [https, http]
        description: The protocol of the servers in the group C(timelock_servers).
      timelock_port:
        type: int
        default: 8421
        description: The port of the servers in the group C(timelock_servers).
      timelock_context_path:
        type: str
        default: ""
        description: The path under which the servers in the group C(timelock_servers) answer, such as V(/timelock/api).
          Leave it empty if they answer at their root.
      timelock_server_version:
        type: str
        default: ""
        description:
          - The version of the TimeLock servers, such as V(0.905.0). Set it so that the plan can check the version,
            which the servers do not report themselves.
          - The plan refuses a version below 0.643.0, because such a server can issue a timestamp twice. It also refuses
            a version that is too old for a service's AtlasDB client.
          - Give the version of AtlasDB from which the servers were built. Palantir's own TimeLock packages are numbered
            differently. Write their number with a prefix, as in V(palantir-0.1295.0).
      timelock_reach_unchecked:
        type: str
        default: ""
        description:
          - Set this if a node cannot reach TimeLock or its store until the migration begins. The value is your reason,
            such as V(a hook opens the firewall). You can set it for a node, for a service, or for all hosts.
          - With this variable, the plan does not test the node's connections, and only warns of a fault in its key
            store or trust store. The plan and the report list the connections as not checked, with your reason.
      timelock_client_cert:
        type: str
        default: ""
        description: A PEM file with the client certificate that the collection presents to TimeLock. The file is on the
          same host as O(timelock_ca_path), which is normally the controller.
      timelock_client_key:
        type: str
        default: ""
        description: A PEM file with the key of O(timelock_client_cert), without a passphrase.
      timelock_validate_certs:
        type: bool
        default: true
        description: Whether the collection verifies the certificates of TimeLock's servers.
      timelock_timeout:
        type: float
        default: 30
        description: The timeout of each task that calls TimeLock, in seconds. It includes elections and retries.
      timelock_via:
        type: str
        default: ""
        description:
          - A jump host, for a controller that cannot reach the stores and TimeLock directly. Name a host of the
            inventory, and set the variable for all hosts.
          - The controller tunnels its connections through that host's SSH server, with the login that Ansible uses
            there. The work is still done on the controller, so the jump host needs no Python packages or certificates
            for it.
      timelock_via_kubernetes:
        type: list
        elements: str
        default: []
        version_added: 0.5.0
        description:
          - The namespaces of Kubernetes in which the stores and TimeLock run, if only pods can reach them. The
            controller then connects to their pods through the cluster's API, with C(kubectl). Set it for all hosts.
          - Write V(NAMESPACE.svc.DOMAIN) if the cluster's domain is not C(cluster.local).
      timelock_delegate:
        type: str
        default: "{{ timelock_via or 'localhost' }}"
        description:
          - A host that connects to the stores and to TimeLock in place of the controller. By default the controller
            does that itself, through O(timelock_via) if that is set.
          - Only the playbook C(status) accepts a host other than the controller here. Every other playbook refuses it
            with C(delegate-elsewhere), so use O(timelock_via) for them.
          - The host that you name needs the packages of the collection's C(requirements.txt), and the files that
            O(timelock_ca_path) and similar variables name.
      timelock_pipelining:
        type: bool
        default: true
        description:
          - Whether Ansible sends its modules through the connection, without temporary files. That is fastest. Every
            playbook of the collection sets C(ansible_pipelining) to this value.
          - Set it to V(false) if C(sudo) requires a terminal (C(requiretty)).
      timelock_migration:
        type: str
        default: manual
        choices: [manual, automated]
        description:
          - Who invalidates the bound. With V(manual), the run does it. With V(automated), the service's own AtlasDB
            client does it when the first node starts, and the run checks the result. Set it for the group of a service.
          - Some old versions of AtlasDB cannot invalidate the bound themselves. The plan refuses V(automated) for them,
            with C(migration-unsuitable).
      timelock_client_log:
        type: str
        default: ""
        description:
          - The path of the service's log on the nodes, for O(timelock_migration=automated). If you set it, the run also
            checks that the AtlasDB client has logged its migration.
          - AtlasDB before 0.318.0 logs less of its migration, and the run allows for that. On Cassandra it logs only
            that it has saved the bound, and on PostgreSQL it logs nothing.
      timelock_side_by_side:
        type: int
        default: 1
        description:
          - How many services migrate at the same time, each with its own outage and without waiting for the others.
            V(0) means one service for each processor of the controller. Ansible's C(--forks) limits the number.
          - If more than one service may migrate at a time, the last number of O(timelock_waves) is ignored. With the
            waves V([1, 5]), one service migrates first, and then all others migrate side by side.
      timelock_max_failed_services:
        type: int
        default: 0
        description: How many services may fail. If more fail, the run begins no further service.
      timelock_max_proof_age:
        type: float
        default: 300
        description: For how many seconds the run trusts its proof that all nodes are down. If the proof is older than
          that, the run neither invalidates the bound nor disables the old database login.
      timelock_window_limit:
        type: float
        default: 0
        description:
          - How many seconds a service may be down before its bound is invalidated. If the run takes longer to get
            there, it starts the nodes again with their old configuration, and fails with C(window-too-long). V(0) means
            no limit.
          - The limit does not cover the part of the outage after the invalidation, in which the nodes start on
            TimeLock.
      timelock_reverse_margin:
        type: int
        default: 10000000
        description: How far above TimeLock's last timestamp a rollback sets the new bound.
      timelock_quiet_seconds:
        type: float
        default: 15
        description: How many seconds a rollback or a rename waits after the stop, to check that no other client takes
          timestamps from the service's namespace. The service is down during that time.
      timelock_idle_seconds:
        type: float
        default: 70
        description:
          - How many seconds a rollback or a rename waits to see that no other client takes timestamps, if the store
            cannot list all of its clients, as on Cassandra. It then replaces the shorter O(timelock_quiet_seconds).
          - The wait must be long enough for an idle client to give itself away. Such a client takes a timestamp once a
            minute. If your services set a longer C(punchIntervalMillis), raise this value above it.
      timelock_reverse_on_failure:
        type: bool
        default: true
        description:
          - Whether a migration rolls back by itself if no node starts on TimeLock, or if TimeLock becomes unavailable
            before the first start. The service then serves as before, and the run fails. In the same cases, a rename
            returns to the old namespace.
          - With V(false), the run fails without rolling back. The nodes that it has not tried to start stay held until
            the next run.
      timelock_reverse_opens_store:
        type: bool
        default: false
        version_added: 0.6.0
        description:
          - Whether a rollback leaves the store open, so that AtlasDB's own migration can work on it later. No playbook
            of this collection needs that. The variable also applies to an automatic rollback.
          - By default a rollback closes the store, so that a node which starts with a configuration for TimeLock does
            not serve. On an open store, such a node would serve beside the embedded nodes, and timestamps would go
            back.
          - Before it opens the store, the run watches for O(timelock_idle_seconds) that no node with a configuration
            for TimeLock is waiting to migrate it. The service is up during that time.
          - The variable does not open the store of a service that is already rolled back.
      timelock_start_together:
        type: bool
        default: false
        description:
          - Whether all nodes of a service start at once. By default one node starts first, and the others start when it
            serves.
          - The run checks each node in the same way, whether the nodes start together or not. If no node serves,
            O(timelock_reverse_on_failure) decides whether the run rolls back. This variable has no effect with
            O(timelock_migration=automated).
      timelock_steady_seconds:
        type: float
        default: 30
        version_added: 0.4.0
        description:
          - For how many seconds every node must have served before its service counts as done. This catches a node that
            crashes soon after its start. The service is up during that time.
          - A run waits for this time after its first group of services (O(timelock_waves)), and once more at its end.
            With V(0) it does not wait, but still checks every node at its end.
      timelock_store_timeout:
        type: float
        default: 60
        version_added: 0.4.0
        description: Seconds for which a step waits for a store that does not answer, as while it restarts.
      timelock_session_wait:
        type: float
        default: 15
        description:
          - How many seconds to wait for the store to close the sessions of the stopped nodes.
          - The run waits just as long after a store was unavailable. That gives any client outside the inventory time
            to reconnect, so that the run can find it.
      timelock_ignore_sessions:
        type: list
        elements: dict
        default: []
        description:
          - PostgreSQL sessions that may stay connected during the outage because they are not AtlasDB clients, such as
            those of your monitoring. Any other session in the service's database stops the run.
          - In each entry, give the session's C(user) and C(application) exactly as C(pg_stat_activity) shows them. The
            plan refuses an entry that matches the nodes' own sessions.
        options:
          user:
            type: str
            required: true
            description: The login.
          application:
            type: str
            required: true
            description: The session's C(application_name), which may be empty.
      timelock_kvs_known_clients:
        type: list
        elements: str
        default: []
        description:
          - The addresses or networks of other programs that may stay connected to Cassandra during the outage, such as
            V(10.0.3.17) or V(10.1.0.0/16). List only clients that belong to no service in C(atlasdb_services). Never
            list the address of one of the service's own nodes.
          - The run looks for connections to Cassandra on the hosts of the group C(cassandra_nodes), if you have that
            group. A connection from an address that is neither a known node's nor in this list stops the run. The same
            applies to a connection pooler whose hosts are in the group C(postgres_poolers).
      timelock_kvs_poolers:
        type: list
        elements: str
        default: []
        version_added: 0.4.0
        description:
          - Every connection pooler that leads to the service's PostgreSQL database, as C(host:port). The port is 6432
            if you omit it. List a pooler even if no node uses it, because another client may.
          - The run checks the clients of each pooler, during the plan and during the outage. It can ask PgBouncer for
            its clients. For a pooler that does not list its clients, put its host into the group C(postgres_poolers).
      timelock_accept_unproven:
        type: str
        default: ""
        description:
          - Lets a run continue when it cannot prove something, such as that no process of the service is left. Check it
            yourself first, because a mistake can corrupt the data. The variable does not override a proof that has
            failed, as when the run sees such a process.
          - The variable's value is a sentence that says what you have checked, and the report prints it. A mere yes or
            no is refused with C(reason-missing).
      timelock_confirmed_down:
        type: list
        elements: str
        default: []
        version_added: 0.6.0
        description:
          - The nodes that you confirm to be down, when the run cannot prove it itself. An example is a node whose host
            is dead. Give it with C(-e), and not in the inventory, where it would still apply after the node has come
            back.
          - Each node that you name here must stay down until the run has finished, and must never start with an
            outdated configuration. Otherwise it can corrupt the data. All other checks still apply.
          - If the run cannot reach a confirmed node, it removes the node from its list of the service's nodes. The
            report says so.
          - A refusal may also tell you to confirm something that is not a node. That is either an unknown client, by
            the name that C(second-timestamp-service) gives it, or an unreachable host of C(cassandra_nodes) to which no
            client of the service is connected.
      timelock_accept_identity:
        type: str
        default: ""
        description:
          - Lets a run continue although the service's database is not the one that the last run saw, as after a
            failover or a move. The value is your reason, which the plan shows.
          - Set it only if the new database has everything that the old one had committed. Otherwise timestamps can
            repeat. Never set it if TimeLock was restored from a backup too, or if the database is a copy of another
            installation's.
          - You need it to resume an unfinished run that is refused with C(kvs-identity). You also need it to start
            embedded nodes whose database was moved, if the status reports C(bound-below-record).
      timelock_accept_start_risk:
        type: str
        default: ""
        version_added: 1.1.0
        description:
          - Lets a run continue although the plan predicts that a node will not start again. The value is your reason,
            such as V(a hook installs the new password). The plan and the report show each prediction with your reason.
          - If the plan's prediction is right after all, the service may stay down. The checks that protect the
            timestamps still apply.
      timelock_accept_jump:
        type: str
        default: ""
        version_added: 1.2.0
        description:
          - Lets a run use a very high O(timelock_highest_issued). The value is your reason. Without it, the plan
            refuses with C(jump-too-large) if that number is more than 10^14 above every number that the run has read.
          - A jump of the timestamps by more than 10^14 cannot be undone. It stalls AtlasDB's targeted sweep, which
            deletes old versions of data, for two days or more. This variable overrides no other refusal.
      timelock_adopt_namespace:
        type: bool
        default: false
        description:
          - Whether the service may use a namespace that already exists on TimeLock, although no earlier run shows that
            it belongs to this service. Set it only if you are sure that no other service uses the namespace.
          - The playbook C(repair) needs this variable too, before it fast-forwards a namespace of unknown owner or
            records it as the service's.
      timelock_take_over_run:
        type: str
        default: ""
        description: The name of a dead run that still has a service locked against other runs. This run then takes the
          lock over. The playbook C(status) shows the name. First make sure that C(ansible-playbook) no longer runs on
          the other run's machine.
      timelock_cleanup_tasks:
        type: path
        default: ""
        description: A task file on the controller, by its absolute path. Its tasks run once, on the controller, at the
          end of a run, even if the run is refused. They can read the variable C(timelock_run_failed) to see whether the
          run will fail.
      timelock_skip_refused:
        type: bool
        default: false
        description: Whether to continue with the other services if the plan refuses some. The run names those that it
          left out, and does not fail for them.
      timelock_repair:
        type: bool
        default: false
        description: Whether the run only finishes migrations that somebody began by hand. The playbook C(repair) sets
          this variable, so you do not need to.
      timelock_report_dir:
        type: str
        default: >-
          {{ 'timelock-reports' | atlasdb.timelock.beside_inventory(
             inventory_dir | default(playbook_dir, true), ansible_inventory_sources) }}
        description:
          - The folder on the controller for the reports, patches and journals of the runs. The run creates it with mode
            0700.
          - By default it is C(timelock-reports) beside the inventory. If the inventory is a folder, the default is
            C(.timelock-reports) inside that folder, because Ansible would read any other name there as an inventory.
