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
          - The value of C(sslConfiguration) for TimeLock in the services' configuration. All paths are on the nodes.
          - C(trustStorePath) is always needed, since an AtlasDB client does not start without it. C(trustStoreType),
            C(keyStorePath), C(keyStorePassword), C(keyStoreType) and C(keyStoreKeyAlias) are optional.
      timelock_ca_path:
        type: str
        default: ""
        description:
          - A PEM file with the authorities that may issue the servers' certificates. By default those of the system.
          - The file is on the controller, also with C(timelock_via), unless you set C(timelock_delegate).
      timelock_waves:
        type: list
        elements: int
        default: [1]
        description:
          - How many services migrate at once, wave by wave. The last number applies to all later waves. V([1, 5])
            migrates one service, and then five at a time.
          - The services of a wave share one outage.
      timelock_plan_file:
        type: str
        default: ""
        description: A file on the controller for the plan, as JSON without secrets. C(plan.yml) writes it.
          C(migrate.yml) carries out that plan, or refuses if a service has changed since (C(plan-stale)).

  rehearse:
    short_description: Stop and restore services, to test a migration
    description: Run the playbook C(atlasdb.timelock.rehearse). It causes an outage, and migrates nothing.
    options: &rehearse
      timelock_rehearse_rolling:
        type: bool
        default: false
        description:
          - Whether C(rehearse.yml) restarts one node at a time. That needs a leader block that keeps its quorum without
            one node.
          - Requests stall for an election when the leader stops, so the leader stops last.
          - Such a rehearsal does not check the store's sessions with all nodes down, and does not read the final bound.
      timelock_rehearse_closes_store:
        type: bool
        default: false
        version_added: 1.1.0
        description: Whether C(rehearse.yml) leaves the store closed, as a rollback does. A node that gets its file for
          TimeLock too early then does not serve. A rolling rehearsal cannot do this.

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
        description: Whether C(status.yml) takes a timestamp from each service's namespace. That is the only way to read
          TimeLock's counter. If V(false), the checks that need the counter are skipped. The reading at the end of a run
          does the same. A plan ignores this variable.
      timelock_history_hours:
        type: int
        default: 0
        description: How many past hours C(status.yml) checks, to see that each service's timestamps only rose. It reads
          the timestamps that clients recorded once a minute (C(_punch)), and fails if one was smaller than an earlier
          one (C(timestamps-went-back)).

  reverse:
    short_description: Roll services back to embedded timestamps
    description: Run the playbook C(atlasdb.timelock.reverse). It causes an outage.
    options: &reverse
      timelock_lost:
        type: bool
        default: false
        description: Set it for C(reverse.yml), C(resume.yml) or C(abort.yml) if TimeLock and its data are lost. The
          rollback then relies on O(timelock_highest_issued), and the report says that this was not proved.
      timelock_highest_issued:
        type: str
        default: ""
        description: With O(timelock_lost), a number at least as high as every timestamp that TimeLock ever issued to
          the service. You do not need it if the run can prove that no node ever was on TimeLock. A repair goes above
          this number too. One that is too low corrupts the data, and one that is far too high stalls AtlasDB's sweep.

  rename:
    short_description: Move a service to another namespace on TimeLock
    description:
      - Run the playbook C(atlasdb.timelock.rename_namespace), with C(--limit) for one service. It causes an outage.
    options: &rename
      timelock_rename_to:
        type: str
        default: ""
        description: The new namespace that C(rename_namespace.yml) gives to a service.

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
        description: The base URL of every server of the TimeLock cluster. By default the collection builds the URLs
          from the hosts in the group C(timelock_servers), using C(timelock_server_address) or else C(ansible_host). If
          somebody else runs TimeLock, name the URLs yourself.

  release_lock:
    short_description: Release the locks of a dead run
    description: Run the playbook C(atlasdb.timelock.repair) with the variable below.
    options: &release_lock
      timelock_repair_action:
        type: str
        default: ""
        choices: ["", invalidate, raise, fast-forward, open, accept]
        version_added: 1.1.0
        description: The repair that C(repair.yml) does, in place of finishing a migration by hand. C(status.yml) prints
          the one that a service needs, and the runbook explains each.
      timelock_release_lock:
        type: str
        default: ""
        description: The name of a run that has died. C(repair.yml) then releases the locks of that run, and does
          nothing else. C(status.yml) shows the name. Other playbooks ignore this option.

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
        description: The context path of these servers, such as V(/timelock/api), if they do not answer at their root.
      timelock_server_version:
        type: str
        default: ""
        description:
          - The version of the TimeLock servers, such as V(0.905.0). The servers do not report it. The plan refuses a
            version below 0.643.0, since it can issue a timestamp twice, and one that is too old for a service's client.
          - A bare version is the tag of AtlasDB that the servers are built from. Palantir's own packages count
            otherwise. Write such a number as V(palantir-0.1295.0).
      timelock_reach_unchecked:
        type: str
        default: ""
        description:
          - The reason why a node cannot reach TimeLock or its store during the plan, such as V(a hook opens the
            firewall). Set it for a node, a service or all.
          - The node then connects to no server, and a fault in its key store or trust store is only a warning. Plan and
            report list that as not checked, with this reason.
      timelock_client_cert:
        type: str
        default: ""
        description: A PEM file with the certificate that the collection presents to TimeLock, on the host of
          O(timelock_ca_path).
      timelock_client_key:
        type: str
        default: ""
        description: A PEM file with the key of O(timelock_client_cert), without a passphrase.
      timelock_validate_certs:
        type: bool
        default: true
        description: Whether the collection verifies the servers' certificates.
      timelock_timeout:
        type: float
        default: 30
        description: The timeout of each task that calls TimeLock, in seconds. It includes elections and retries.
      timelock_via:
        type: str
        default: ""
        description: A host of the inventory through which the controller reaches the stores and TimeLock, if it has no
          route of its own. The controller uses the host's sshd, with the login that Ansible has there. The work is
          still done on the controller, with its clock, packages and files. Set it for all hosts.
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
          - A host that connects to the stores and to TimeLock instead of the controller. It needs the packages of the
            collection's C(requirements.txt), and the files that O(timelock_ca_path) and similar variables name.
          - It can only be used with C(status.yml). Every other playbook refuses it (C(delegate-elsewhere)), and works
            with O(timelock_via).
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
          - Who invalidates the bound. With V(manual) it is this collection. With V(automated) it is the service's own
            AtlasDB client when the first node starts, and the run checks the result.
          - The plan refuses V(automated) for clients whose own migration does nothing (C(migration-unsuitable)). Set it
            for the group of a service.
      timelock_client_log:
        type: str
        default: ""
        description:
          - With O(timelock_migration=automated), the path of the client's log on the nodes. The log must then show the
            migration.
          - Clients before 0.318.0 log only the backup, and on PostgreSQL nothing. The run expects only that from them.
      timelock_side_by_side:
        type: int
        default: 1
        description:
          - How many services migrate at a time, each independently, so that none waits for another. V(0) is one for
            each processor of the controller. There are never more than Ansible has forks.
          - With more than one, the last number of O(timelock_waves) is ignored, and all remaining services are one
            wave. V([1, 5]) then migrates one service first, and after it the others side by side.
      timelock_max_failed_services:
        type: int
        default: 0
        description: How many services may fail. If more fail, the run begins no further service.
      timelock_max_proof_age:
        type: float
        default: 300
        description: The maximum age, in seconds, of the proof that the nodes are down, when the run invalidates the
          bound or disables the old login.
      timelock_window_limit:
        type: float
        default: 0
        description: How many seconds a service may be down before its bound is invalidated. If it takes longer, the
          service is restored (C(window-too-long)). V(0) is no limit.
      timelock_reverse_margin:
        type: int
        default: 10000000
        description: How far above TimeLock's last timestamp C(reverse.yml) sets the bound.
      timelock_quiet_seconds:
        type: float
        default: 15
        description: How many seconds C(reverse.yml) and C(rename_namespace.yml) check that no client takes timestamps
          from the namespace. The service is down meanwhile.
      timelock_idle_seconds:
        type: float
        default: 70
        description: Replaces O(timelock_quiet_seconds) if the store may not show every client, as on Cassandra. An idle
          client takes a timestamp once a minute, or as often as its C(punchIntervalMillis) says. This value must be
          longer than that interval.
      timelock_reverse_on_failure:
        type: bool
        default: true
        description:
          - Whether a migration rolls back by itself if no node that it starts serves on TimeLock, or if TimeLock
            becomes unavailable before a start. A rename likewise returns to the old namespace. The service then serves
            as before, and the run fails.
          - With V(false) the nodes that were not tried stay held until the next run.
      timelock_reverse_opens_store:
        type: bool
        default: false
        version_added: 0.6.0
        description:
          - Whether a rollback, also an automatic one, opens the store to the client's own migration at its end.
          - By default the store stays closed, so a node that is started with a file for TimeLock does not serve. On an
            open store such a node migrates the store while the embedded nodes serve, and timestamps go back. No
            playbook needs an open store.
          - The run first checks for C(timelock_idle_seconds) that no client waits to migrate it. The nodes serve
            meanwhile.
          - It does not open the store of a service that is rolled back already.
      timelock_start_together:
        type: bool
        default: false
        description:
          - Whether all nodes of a service start at once. By default one starts first, and the others when it serves.
          - Every node needs the same proofs either way. If none serves, O(timelock_reverse_on_failure) applies.
          - It has no effect where the client migrates itself (O(timelock_migration=automated)).
      timelock_steady_seconds:
        type: float
        default: 30
        version_added: 0.4.0
        description:
          - Seconds for which every node must have served before its service counts as done.
          - A run waits for that after its first wave, and once more at its end. The service is up meanwhile.
          - With V(0) the second wave begins at once. The run still reads every node at its end.
      timelock_store_timeout:
        type: float
        default: 60
        version_added: 0.4.0
        description: Seconds for which a step waits for a store that does not answer, as while it restarts.
      timelock_session_wait:
        type: float
        default: 15
        description:
          - Seconds to wait until the store has closed the sessions of stopped nodes.
          - After a store was unavailable, the run waits this long for unlisted clients to reconnect, so that it finds
            them.
      timelock_ignore_sessions:
        type: list
        elements: dict
        default: []
        description:
          - Sessions at PostgreSQL that are not AtlasDB clients, such as monitoring. Name C(user) and C(application)
            exactly as C(pg_stat_activity) shows them. Any other session stops the run.
          - An entry that matches the nodes' own sessions is refused.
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
          - Addresses or networks of clients of Cassandra that belong to no service in C(atlasdb_services), such as
            V(10.0.3.17) or V(10.1.0.0/16). With the group C(cassandra_nodes), a connection from anywhere else stops the
            run. The same applies to the clients of a pooler whose hosts are in C(postgres_poolers).
          - Never name an address of one of the service's own nodes.
      timelock_kvs_poolers:
        type: list
        elements: str
        default: []
        version_added: 0.4.0
        description:
          - Every pooler that leads to the service's PostgreSQL database, as C(host:port). The run checks the clients of
            each, in the plan and in the outage, also if no node uses it. Without a port, 6432 is meant.
          - The run queries a PgBouncer for its clients. If a pooler does not list them, its host must be in
            C(postgres_poolers).
      timelock_accept_unproven:
        type: str
        default: ""
        description:
          - The reason for continuing without a proof that is unavailable, in your own words. The report prints it.
          - It does not override a proof that has failed. A mere yes or no is refused (C(reason-missing)).
      timelock_confirmed_down:
        type: list
        elements: str
        default: []
        version_added: 0.6.0
        description:
          - The nodes, by their names in the inventory or the record, that you confirm to be down, where the run cannot
            prove it. Each must stay down until the run is finished, and never start with an outdated file.
          - Such a node leaves the record if it cannot be read, and the report says so. All other checks still apply.
          - It also takes the name that C(second-timestamp-service) gives to an unknown client which no run can see.
          - And it takes a host of C(cassandra_nodes) that is out of reach, and has no client of the service.
          - Give it with C(-e) for one run. In the inventory it would still apply after the node has come back.
      timelock_accept_identity:
        type: str
        default: ""
        description: The reason for resuming an unfinished run although the identity of its store has changed
          (C(kvs-identity)), such as after a failover, or for starting embedded nodes after their database was moved
          (C(bound-below-record)). The new store must have everything that the old store had committed. The plan shows
          the reason.
      timelock_accept_start_risk:
        type: str
        default: ""
        version_added: 1.1.0
        description: The reason for going on although the plan predicts that a node will not start, such as V(a hook
          installs the new password). It waives no proof, but if you are wrong the service may stay down. Plan and
          report show each such finding with the reason.
      timelock_accept_jump:
        type: str
        default: ""
        version_added: 1.2.0
        description: The reason for a O(timelock_highest_issued) that is more than 10^14 above every number that the run
          has read (C(jump-too-large)). Such a jump stalls AtlasDB's targeted sweep for two days or more, and cannot be
          undone. It lifts no other refusal.
      timelock_adopt_namespace:
        type: bool
        default: false
        description: Whether the service may use a namespace that already exists on TimeLock, although no record shows
          that it belongs to this service. A repair needs it too, before it moves or records such a namespace.
      timelock_take_over_run:
        type: str
        default: ""
        description: The name of a run whose lock this run takes over. Use it only for a run that has ended for good.
          C(status.yml) shows its name.
      timelock_cleanup_tasks:
        type: path
        default: ""
        description: A file of tasks, by its absolute path. They run once, on the controller, at the end of a run, also
          of one that is refused. C(timelock_run_failed) tells them whether the run will fail.
      timelock_skip_refused:
        type: bool
        default: false
        description: Whether to continue with the other services if the plan refuses some. The run names those that it
          left out, and does not fail for them.
      timelock_repair:
        type: bool
        default: false
        description: Whether the run only finishes migrations that somebody began by hand. C(repair.yml) sets it.
      timelock_report_dir:
        type: str
        default: >-
          {{ 'timelock-reports' | atlasdb.timelock.beside_inventory(
             inventory_dir | default(playbook_dir, true), ansible_inventory_sources) }}
        description:
          - The folder on the controller for the journals and reports of the runs. The run creates it with mode 0700.
          - By default it is C(timelock-reports) beside the inventory. If the inventory is a folder, it is
            C(.timelock-reports) inside, since Ansible reads every other file there as an inventory.
