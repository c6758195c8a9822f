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
          - Put the PEM file on the controller, even if you name a jump host in C(timelock_via). If you name a host in
            C(timelock_delegate), put the file on that delegate host instead.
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
          - One node, the leader, issues the service's timestamps. When the leader stops, requests stall until the other
            nodes have elected a new leader. The rehearsal stops the leader last, so that there is only one election.
          - A rehearsal that restarts one node at a time tests less than one that stops all nodes. Because some nodes
            are always up, the rehearsal cannot read the bound of a stopped service. It also does not check that nobody
            else is connected to the store.
      timelock_rehearse_closes_store:
        type: bool
        default: true
        version_added: 1.1.0
        description:
          - Whether a rehearsal closes the store, which means that it puts a mark on the store's timestamp table. A node
            that gets its configuration for TimeLock too early does not serve while the mark is there. Embedded nodes
            work as before.
          - That needs all nodes down, so a rehearsal with O(timelock_rehearse_rolling) leaves the store as it is. On
            PostgreSQL, AtlasDB versions before 0.253.2 ignore the mark.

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
        default: true
        description:
          - Whether the playbook C(status) takes a timestamp from each service's namespace. That is the only way to read
            TimeLock's counter. With V(false), the status calls no service on TimeLock consistent.
          - Playbooks such as C(migrate) check the service after their last step. This variable also decides whether
            that final check takes a timestamp from TimeLock. The playbook C(plan) ignores the variable.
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
          - If TimeLock is lost, a rollback cannot ask it for its last timestamp. The rollback relies instead on the
            number that you give in O(timelock_highest_issued). The report says that the run has not proved your number.
      timelock_highest_issued:
        type: str
        default: ""
        description:
          - A number that no timestamp of the service has ever exceeded. A repair, or a rollback with O(timelock_lost),
            makes sure that all later timestamps are above it.
          - If you set this variable too low, the data will be corrupted. If you set it far too high, AtlasDB's
            background deletion of old data (its sweep) stalls.
          - Even with O(timelock_lost), a rollback does not need this variable if the run can prove that no node was
            ever on TimeLock.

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
        description: The name of a run that has died, as the playbook C(status) shows it. A run locks each service that
          it changes, to keep other runs out. If you set this variable, the playbook C(repair) releases the dead run's
          locks and does nothing else. Other playbooks ignore the variable.

  first_plan:
    short_description: Plan a procedure, and the reference of all variables
    description:
      - Every procedure begins with this plan, and reads these variables. Set them for all hosts.
      - O(timelock_adopt_namespace), O(timelock_accept_unproven), O(timelock_accept_identity),
        O(timelock_accept_start_risk), O(timelock_accept_jump), O(timelock_accept_old_namespace),
        O(timelock_ignore_sessions), O(timelock_kvs_known_clients) and O(timelock_kvs_poolers) may instead be set for
        the group of one service.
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
          - The version of the TimeLock servers, such as V(0.905.0). The plan finds out by itself whether a server has
            0.677.0 or later, and refuses any other unless this variable names a safe version.
          - The plan refuses a version below 0.643.0, because such a server can issue a timestamp twice. It also refuses
            a version that is too old for a service's AtlasDB client.
          - Give the version of AtlasDB from which the servers were built. Palantir's own TimeLock packages are numbered
            differently. If you use one of those packages, give the package's version with a prefix, as in
            V(palantir-0.1295.0).
      timelock_reach_unchecked:
        type: str
        default: ""
        description:
          - Set this if a node cannot reach TimeLock or its store until the migration begins. The value is your reason,
            such as V(a hook opens the firewall). You can set it for a node, for a service, or for all hosts.
          - If you set this variable, the plan does not test whether the node can connect to TimeLock and to its store.
            A fault in the node's TLS key store or trust store then causes only a warning. The plan and the report list
            the connections as not checked, and quote the variable's value as the reason.
      timelock_client_cert:
        type: str
        default: ""
        description: A PEM file with the client certificate that the collection presents to TimeLock. Put this file on
          the same host as the file O(timelock_ca_path). That host is normally the controller.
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
        description: The timeout of each task that calls TimeLock, in seconds. The time includes retries, and any wait
          while TimeLock's servers elect their leader.
      timelock_via:
        type: str
        default: ""
        description:
          - A jump host, for a controller that cannot reach the stores and TimeLock directly. Name a host of the
            inventory, and set the variable for all hosts.
          - The controller tunnels its connections through the jump host's SSH server, with the login that Ansible uses
            for that host. The jump host only forwards the connections, so it needs no Python packages or certificates.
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
          - Only the playbook C(status) lets you set this variable to a host other than the controller. If you name such
            a host, every other playbook refuses to run (C(delegate-elsewhere)). For those playbooks, name a jump host
            in O(timelock_via) instead.
          - The host that you name needs the packages of the collection's C(requirements.txt), for Cassandra also
            C(cassandra-driver), and the files that O(timelock_ca_path) and similar variables name.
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
          - Some old versions of AtlasDB cannot invalidate the bound themselves. If a service has one of those versions,
            the plan refuses O(timelock_migration=automated) with C(migration-unsuitable).
      timelock_client_log:
        type: str
        default: ""
        description:
          - The path of the service's log on the nodes. It is used with O(timelock_migration=automated), where the
            AtlasDB library in the service performs the migration. If you set the path, the run also checks that the log
            reports this migration.
          - AtlasDB versions before 0.318.0 log less about a migration than later versions, and the run's check of the
            log allows for that. On Cassandra, the old versions log only that they have saved the bound. On PostgreSQL,
            they log nothing about the migration.
      timelock_side_by_side:
        type: int
        default: 1
        description:
          - How many services migrate at the same time, each with its own outage and without waiting for the others.
            V(0) means one service for each processor of the controller. Ansible's C(--forks) limits the number.
          - If this variable lets several services migrate at a time, the run ignores the last number in the list
            O(timelock_waves). For example, if that list is V([1, 5]), one service migrates first. All others then
            migrate side by side, and not in groups of five.
      timelock_max_failed_services:
        type: int
        default: 0
        description: How many services may fail. If more fail, the run begins no further service.
      timelock_max_proof_age:
        type: float
        default: 300
        description: For how many seconds the run trusts its proof that all nodes are down. If the proof is older than
          that, the run does not invalidate the bound. If you use C(atlasdb_kvs_new_login), the run does not disable the
          service's old database login either.
      timelock_window_limit:
        type: float
        default: 0
        description:
          - A limit, in seconds, on the time from the start of a service's outage to the invalidation of its bound. A
            run that exceeds the limit starts the nodes again with their old configuration, and fails with
            C(window-too-long). V(0) means no limit.
          - This variable limits only the part of the outage before the bound is invalidated. It does not limit the time
            that the nodes then take to start on TimeLock.
      timelock_reverse_margin:
        type: int
        default: 10000000
        description: How far above TimeLock's last timestamp a rollback sets the new bound.
      timelock_quiet_seconds:
        type: float
        default: 15
        description: How many seconds a rollback waits after it has stopped the nodes, to check that no other client
          takes timestamps from the service's namespace. The playbook C(rename_namespace) waits in the same way. The
          service is down during that time.
      timelock_idle_seconds:
        type: float
        default: 70
        description:
          - How many seconds a rollback or the playbook C(rename_namespace) waits after it has stopped the nodes. During
            the wait, the run checks that no other client takes timestamps. This variable applies if the store cannot
            list all of its clients, as can happen with Cassandra. For such a store, this wait replaces the shorter wait
            of O(timelock_quiet_seconds).
          - The run can detect an idle AtlasDB client only when the client takes a timestamp, which it does once a
            minute. If your services set a longer interval in C(punchIntervalMillis), make this variable longer than
            that interval.
      timelock_reverse_on_failure:
        type: bool
        default: true
        description:
          - Whether a migration rolls back by itself if no node starts on TimeLock, or if TimeLock becomes unavailable
            before the first node is started. After the rollback, the service serves as before, and the run fails. In
            the same two cases, the playbook C(rename_namespace) returns the service to its old namespace.
          - If you set this variable to V(false), a migration that cannot start a node on TimeLock fails without rolling
            back. Any node that the run has not tried to start stays held until the next run.
      timelock_reverse_opens_store:
        type: bool
        default: false
        version_added: 0.6.0
        description:
          - Whether a rollback leaves the store open, which means that AtlasDB's own automated migration can migrate the
            store later. No playbook of this collection needs an open store. The variable also applies to an automatic
            rollback.
          - By default a rollback closes the store. That is, it marks the store so that a node with a configuration for
            TimeLock does not serve. Without the mark, that node would serve beside the embedded nodes, and timestamps
            would go back.
          - With this variable, a rollback allows AtlasDB's automated migration on the store. A node that still has a
            configuration for TimeLock could then migrate the store by itself. The rollback therefore first checks that
            no such node is waiting. The check lasts for O(timelock_idle_seconds), and the service is up during that
            time.
          - This variable takes effect only during a rollback. It does not change the store of a service that is already
            rolled back.
      timelock_start_together:
        type: bool
        default: false
        description:
          - Whether all nodes of a service start at once. By default one node starts first, and the others start when it
            serves.
          - Starting all nodes at once does not change the checks that the run makes on each node. If no node serves
            after its start, O(timelock_reverse_on_failure) decides whether the run rolls back.
          - O(timelock_start_together) has no effect with O(timelock_migration=automated).
      timelock_steady_seconds:
        type: float
        default: 30
        version_added: 0.4.0
        description:
          - For how many seconds every node must have served before its service counts as done. This catches a node that
            crashes soon after its start. The service is up during that time.
          - A run waits for this number of seconds after it has migrated its first group of services (see
            O(timelock_waves)), and once more at its end. If you set V(0), the run does not wait, but still checks every
            node at its end.
      timelock_store_timeout:
        type: float
        default: 60
        version_added: 0.4.0
        description: How many seconds a step of the run waits for a store that does not answer, for example because the
          store is restarting.
      timelock_session_wait:
        type: float
        default: 15
        description:
          - How many seconds to wait for the store to close the sessions of the stopped nodes.
          - If a store has been unavailable, the run also waits for this number of seconds after the store is back. Any
            client that is missing from the inventory then has time to reconnect, so that the run can find the client.
      timelock_ignore_sessions:
        type: list
        elements: dict
        default: []
        description:
          - The PostgreSQL sessions that are allowed to stay connected during the outage, such as those of your
            monitoring. List only sessions that are not AtlasDB clients. The run does not continue if any other session
            is connected to the service's database.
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
          - If your inventory has the group C(cassandra_nodes), the run looks on those hosts for connections to
            Cassandra. If the inventory has the group C(postgres_poolers), the run looks on those hosts for connections
            to PostgreSQL's connection pooler, such as PgBouncer. Each connection must come from a node in the
            inventory, or from an address in this variable. The run does not continue if it finds any other connection.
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
          - Lets a run continue when it cannot prove something, such as that no process of the service is left. First
            check for yourself what the run could not prove, because a mistake can corrupt the data. The variable does
            not help if the run has found a fault, such as a process that is still running.
          - Set this variable to a sentence that says how you have checked what the run could not prove. The report
            prints your sentence. A mere yes or no is refused with C(reason-missing).
      timelock_confirmed_down:
        type: list
        elements: str
        default: []
        version_added: 0.6.0
        description:
          - The nodes that you confirm to be down. List a node if the run cannot prove that the node is down, for
            example because its host is dead. Set this variable with C(-e), and not in the inventory. A value in the
            inventory would still apply after the node has come back.
          - Each node that you list in this variable must stay down until the run has finished, and must never start
            with an outdated configuration. A node that breaks either rule can corrupt the data. The run still makes all
            its other checks.
          - If the run cannot reach a node that you list in this variable, the run no longer counts it among the
            service's nodes. The report says that the node was removed.
          - An error message may also tell you to list something other than a node in this variable. One case is an
            unknown AtlasDB client. List the client under the name that the error C(second-timestamp-service) gives it.
            The other case is an unreachable host in the group C(cassandra_nodes). List that host only if no client of
            the service is connected to it.
      timelock_accept_identity:
        type: str
        default: ""
        description:
          - Lets a run continue although the service's database is not the one that the last run saw, as after a
            failover or a move. The value is your reason, which the plan shows.
          - After a failover or a move of the database, set this variable only if the new database has everything that
            the old one had committed. If a commit is missing, timestamps can repeat. Never set the variable if TimeLock
            was restored from a backup too, or if the database is a copy of another installation's.
          - You need this variable to resume an unfinished run that is refused with C(kvs-identity). You also need it if
            the playbook C(status) reports C(bound-below-record) after you have moved the database, and you want to
            start the embedded nodes.
      timelock_accept_start_risk:
        type: str
        default: ""
        version_added: 1.1.0
        description:
          - Lets a run continue although the plan predicts that a node will not start again. The value is your reason,
            such as V(a hook installs the new password). The plan and the report show each prediction with your reason.
          - It also accepts a restart that would lose a setting, such as a Java agent.
          - If a node really does not start again, the service might stay down. The run still makes all checks that
            protect the timestamps.
      timelock_accept_jump:
        type: str
        default: ""
        version_added: 1.2.0
        description:
          - Lets a run use a very high O(timelock_highest_issued). Set this variable to your reason. By default,
            O(timelock_highest_issued) must not be more than 10^14 above the highest number that the run has read. The
            plan refuses a higher value with C(jump-too-large).
          - If a service's timestamps jump ahead by more than 10^14, AtlasDB's targeted sweep stalls for two days or
            more. That sweep deletes old versions of data. You cannot undo the jump. This variable overrides the plan's
            refusal of such a jump (C(jump-too-large)), and no other refusal.
      timelock_accept_old_namespace:
        type: str
        default: ""
        version_added: 2.0.0
        description:
          - Lets a rename begin. Set it to a sentence that says why no copy of the old configuration can start a node.
            TimeLock cannot close the old namespace, and a node that starts with it corrupts the data.
      timelock_adopt_namespace:
        type: bool
        default: false
        description:
          - Whether the service is allowed to use an existing namespace on TimeLock, although no earlier run has
            recorded the service as the namespace's owner. Set this variable only if you are sure that no other service
            uses the namespace.
          - If it is unknown which service owns a namespace, the playbook C(repair) also needs this variable. Without
            the variable, C(repair) neither fast-forwards the namespace nor records the service as its owner.
      timelock_take_over_run:
        type: str
        default: ""
        description: Lets a new run take over from a run that has died. A run locks each service that it changes, to
          keep other runs out, and a dead run can leave its lock behind. First make sure that C(ansible-playbook) no
          longer runs on the dead run's machine. Then set this variable to the dead run's name, which the playbook
          C(status) shows. The new run then takes the lock over.
      timelock_cleanup_tasks:
        type: path
        default: ""
        description: A task file on the controller. Its tasks run once, on the controller, at the end of a run, even if
          the run is refused. They can read the variable C(timelock_run_failed) to see whether the run will fail.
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
