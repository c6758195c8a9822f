ancestor: null
releases:
  0.1.0:
    changes:
      major_changes:
      - Playbooks - ``plan`` looks and writes nothing, ``migrate`` hands over service
        by service, ``status`` says where every service is.
      - Playbooks - ``reverse`` takes a service back to its embedded timestamps, ``rename_namespace``
        brings it to another namespace of TimeLock, ``repair`` finishes what was begun
        by hand.
      - Playbooks - ``timelock_servers`` founds, changes and upgrades a cluster of
        TimeLock.
      minor_changes:
      - A fence (``atlasdb_kvs_new_login``) shuts out the login that the old configuration
        carries.
      - Each run writes a journal, and a report as a page and as JSON.
      - Services can be left to their client's own migration (``timelock_migration=automated``).
      release_summary: 'The first release moves AtlasDB services on PostgreSQL and
        Cassandra from their embedded timestamp and lock services to

        an external TimeLock cluster.

        '
    fragments:
    - 0.1.0.yml
    modules:
    - description: Bring TimeLock into the AtlasDB configuration of a node, or the
        old one back
      name: client_config
      namespace: ''
    - description: Read the AtlasDB configuration of a node, and look at the node
      name: client_config_info
      namespace: ''
    - description: Plan the handover of a whole fleet, or say why not
      name: fleet_plan
      namespace: ''
    - description: Judge between two steps of a handover, and refuse or go on
      name: handover_check
      namespace: ''
    - description: Take, write and give back the record of a service
      name: handover_record
      namespace: ''
    - description: Keep what a run planned, did, saw and proved, and how it ended
      name: handover_report
      namespace: ''
    - description: Shut a login out of a key\-value service, or let it in again
      name: kvs_login
      namespace: ''
    - description: Look at who has a session at a key\-value service
      name: kvs_sessions_info
      namespace: ''
    - description: Look at who is connected to a key\-value service, on its own host
      name: kvs_sockets_info
      namespace: ''
    - description: Look at one node of an AtlasDB service
      name: node_info
      namespace: ''
    - description: Stop a node, keep it down, and prove it
      name: node_offline
      namespace: ''
    - description: Give a node its new configuration, or its old one back, and start
        it
      name: node_online
      namespace: ''
    - description: Lay a node's new configuration beside the old one
      name: node_stage
      namespace: ''
    - description: Bring a TimeLock namespace above a timestamp
      name: timelock_fast_forward
      namespace: ''
    - description: Look at a TimeLock cluster
      name: timelock_info
      namespace: ''
    - description: Judge between two servers of a rolling restart of TimeLock, and
        refuse or go on
      name: timelock_server_check
      namespace: ''
    - description: Look at what lies on a TimeLock server
      name: timelock_server_info
      namespace: ''
    - description: Weigh what is to be done with the servers of a TimeLock cluster
      name: timelock_server_plan
      namespace: ''
    - description: Write down on a TimeLock server how far it has come
      name: timelock_server_record
      namespace: ''
    - description: Look at the timestamp bound of a key\-value service
      name: timestamp_info
      namespace: ''
    - description: Invalidate the timestamp bound of a key\-value service
      name: timestamp_invalidate
      namespace: ''
    - description: Make the timestamp bound of a key\-value service live again
      name: timestamp_restore
      namespace: ''
    plugins:
      callback:
      - description: A line for each service and step of a handover
        name: progress
        namespace: null
      filter:
      - description: Where a connection to each URL would lead
        name: endpoints
        namespace: null
      - description: The services that this run has tried and not migrated
        name: failed_services
        namespace: null
      - description: What the inventory and the look say of each node
        name: fleet_nodes
        namespace: null
      - description: Where every service is now, and what to type next
        name: fleet_status
        namespace: null
      - description: The key\-value service of each service
        name: fleet_stores
        namespace: null
      - description: The looks at the sockets of hosts
        name: host_looks
        namespace: null
      - description: A plan in the format that other programs read
        name: run_document
        namespace: null
      - description: How a run ended for each service
        name: run_verdict
        namespace: null
      - description: The configuration file of a TimeLock server
        name: server_configuration
        namespace: null
      - description: The base URL of each TimeLock server
        name: server_urls
        namespace: null
      - description: In which order the services move, and how many at a time
        name: service_waves
        namespace: null
    release_date: '2026-12-20'
  0.2.0:
    changes:
      breaking_changes:
      - If the inventory is a folder, reports are in ``.timelock-reports`` there,
        since Ansible read them as inventories. Rename an existing ``timelock-reports``.
        The lab's certificate authority is in ``.timelock-lab-ca`` likewise.
      - timelock_servers - the next run writes a new unit, and so restarts each server.
      bugfixes:
      - An old ansible-core, a ``cassandra-driver`` without libev, an invalid host
        name or one unreadable variable no longer ends a playbook without a plain
        message.
      - Cassandra - the keyspace of the records could have fewer copies than a service's
        own. It is made with enough, and one with fewer is refused (``kvs-record-at-risk``).
      - migrate - a node that ended after ``atlasdb_stop_timeout`` stayed down. It
        is waited for, and started again.
      - migrate - a service failed without need in a slow wave with a fence, when
        several took their first lock on one Cassandra, and after its own migration
        by a client before 0.318.0.
      - migrate, reverse - ``--tags plan`` ran the whole playbook. It is refused.
      - plan - it accepts set-ups that it refused wrongly. Among them are placeholders,
        a database without a password, hosts in another order, certificates that the
        service accepts, escaped names of units, and TimeLock with ``LEADER_PER_CLIENT``.
      - plan - it refuses more mistakes that showed only while the service was down.
        Among them are missing task files, commands that need a shell, unusable TLS
        settings, and two services with one pid file or stop command.
      - plan, status - the plan file or status file could overwrite the inventory.
      - rename_namespace - a service on Cassandra got a namespace with which it does
        not start. That is refused.
      - reverse - a node did not start if values of its leader block came back in
        quotes, or if ``timelockRuntime`` stayed in its runtime file.
      - status - it showed the lock as free where the store was not read.
      - timelock_servers - a server that had crashed stayed down. Versions, folders
        and Java paths with which no server starts are refused beforehand.
      major_changes:
      - '``timelock_side_by_side`` moves several services at a time, each by itself.
        The plan estimates each outage and the end of the run.'
      - '``timelock_via`` reaches stores and TimeLock through another host, which
        needs only an sshd.'
      - awx_workflow - the new playbook makes a workflow in AWX from a plan, with
        a canary and an approval.
      - server_list - the new playbook brings a corrected list of TimeLock's servers
        to nodes that are on TimeLock.
      minor_changes:
      - A job in a new container on the same machine takes over the locks of a job
        that is gone, if both mount the same ``timelock_report_dir``. With ``timelock_plan_file``,
        a job slice that splits a service is refused.
      - Plan, status and a failed run give the command to type next. After Ctrl-C
        the last lines name each service that is down.
      - Services are down for a shorter time, and a run ends sooner.
      - The runbook has every recovery, by situation.
      - '``atlasdb_kvs_overrides`` takes ``search_path``, ``sslmode``, ``service_user``,
        ``namespace`` and ``verify_names``. ``atlasdb_config_harmless_keys`` names
        keys that the plan may pass over.'
      - plan - it names sessions that are of no node, suspended processes, TimeLock
        servers that do not answer, and misspelt options.
      - status - ``timelock_history_hours`` checks that timestamps only rose. The
        playbook also writes the report of a killed run, and says since when nodes
        are held.
      - timelock_servers - only one run at a time works on a cluster.
      release_summary: This release corrects cases in which 0.1.0 could move a service
        by the wrong table, or without one of its nodes. Check the services that 0.1.0
        has moved with ``status -e timelock_history_hours=HOURS``, as ``docs/upgrades.md``
        says. Services can now move side by side, through another host, and by a workflow
        in AWX.
      security_fixes:
      - PostgreSQL - a run could read and invalidate another timestamp table than
        the service's, so that timestamps went back. It took the first table that
        its own login found, ignored ``url``, ``hikariProperties``, ``currentSchema``
        and further hosts, and followed variables such as ``PGSERVICE``. It now connects
        as the service does, and ``status`` finds services that were moved by another
        table.
      - 'TLS - a store''s certificate was not always verified where the service verifies
        it, and Cassandra''s ``ssl: yes`` was read as no encryption.'
      - migrate - with a fence, a login in ``url`` or ``hikariProperties`` stayed
        the old one. That is refused.
      - plan - a password was shown if it followed an option such as ``--password``,
        stood in a URL, or lacked the space after its colon.
      - plan - a run could take the wrong store or namespace where AtlasDB reads a
        configuration differently. That concerns Java options such as ``-Ddw.atlasdb.keyValueService.keyspace``,
        values without quotes such as ``no`` and ``007``, unknown keys, and Cassandra's
        servers in both files. The plan now reads these as AtlasDB does, or refuses
        them by name. It also refuses a store to which the running service writes
        nothing.
      - plan - a service could be moved without one of its nodes, if the inventory
        gave that host two services, or had fewer nodes than the leader block. Both
        are refused.
      - reverse, rename_namespace - a forgotten client that was idle could be missed.
        Where the store does not show every client, the namespace is now watched for
        ``timelock_idle_seconds``.
      - timelock_servers - after a boot, a server could start before its volume was
        mounted, with an empty database. The unit now requires the mounts.
    fragments:
    - 0.2.0.yml
    modules:
    - description: For the roles only. Take a step of a handover as the coordinator
        of a service
      name: handover_step
      namespace: ''
    - description: For the roles only. Take one service through its steps in a play
        of its own
      name: service_play
      namespace: ''
    - description: For the roles only. Let one run at a time work on the servers of
        a TimeLock cluster
      name: timelock_server_lock
      namespace: ''
    plugins:
      filter:
      - description: For the roles only. The normalized base URLs of TimeLock's servers
        name: base_urls
        namespace: null
      - description: For the roles only. A folder beside the inventory that Ansible
          does not read as an inventory
        name: beside_inventory
        namespace: null
      - description: For the roles only. The estimated downtime of services and duration
          of a run
        name: expected_times
        namespace: null
      - description: For the roles only. The steps of a service's handover
        name: handover_steps
        namespace: null
      - description: For the roles only. A service's settings, and what its preparation
          has found out
        name: known_so_far
        namespace: null
      - description: For the roles only. The task results of each node of a service
        name: node_results
        namespace: null
      - description: For the roles only. A plan as a workflow of an automation controller
        name: plan_workflow
        namespace: null
      - description: For the roles only. The command for a playbook of the collection,
          ready to be pasted
        name: to_type
        namespace: null
    release_date: '2026-12-25'
  0.3.0:
    changes:
      breaking_changes:
      - A new default - if the first node does not come to serve on TimeLock, ``migrate``
        rolls back by itself, and the service serves as before. ``timelock_reverse_on_failure=false``
        leaves the nodes held, as earlier versions did.
      - A new package - TimeLock is asked with ``requests``. Install ``requirements.txt``
        again on the controller, on a ``timelock_delegate``, and in an execution environment.
        Without it the plan refuses (``controller-requirements``). Nodes, TimeLock's
        servers and ``timelock_via`` need no package.
      - awx_workflow - run it again for a workflow that exists. After a job that was
        cancelled or ended in error, no later job then changes anything.
      bugfixes:
      - A start command that hung kept the node's lock. A hook that failed before
        the stop was reported as ``node-lost``.
      - Options in the ``vars`` of a play or of ``import_playbook``, and a role's
        parameters, count everywhere. The plan did not see them, and ``atlasdb_before_stop_tasks``
        was skipped.
      - PostgreSQL - a run stopped the subscribers of a publication, and a rollback
        failed at a published timestamp table. The plan gives the statements for both
        sides (``kvs-published``).
      - Reading and editing a large configuration takes time in proportion to its
        size.
      - Reports - a resumed run has the whole outage, and other files in ``timelock_report_dir``
        no longer end a run. Beside an inventory that is a file the default is ``timelock-reports``
        again. Timestamps in ``timelock_run.earlier`` stay text.
      - Services with blocks of their own in one runtime file move one after the other,
        and keep each other's blocks.
      - Side by side, callbacks get every task of every service, and the recap counts
        them. A ``pause`` in a hook no longer waits for other services, and what a
        hook sets counts for later plays.
      - The role ``timelock`` has its entry point ``automated`` again. Under ``roles``
        it fails, instead of doing nothing.
      - migrate - a session of somebody else at PostgreSQL, or the lock of a dump,
        refuses the run before any node stops. The service was stopped first, and
        then put back.
      - migrate - a wave with manual and automated migrations left the automated ones
        held.
      - migrate - an unfinished run goes on after the list of TimeLock's servers was
        corrected.
      - plan - it accepts inventories again that 0.2.0 refused wrongly. Among them
        are an overridden ``atlasdb_service_name``, variables that resemble an option,
        harmless parameters of a driver, quoted arguments of commands, and a trust
        store that is a folder.
      - plan, status - a step of the clock at the handover was taken for ``timestamps-went-back``,
        and a node's wrong clock for ``probe-blind``.
      - reverse - an idle client of TimeLock is found before the nodes lose their
        configuration. A service with a fence is rolled back also after its files
        have changed. ``kvs-record-at-risk`` is only a note.
      - server_list - it stops no node while another one is down, starts nodes that
        are down, writes a report, and fails unless all serve.
      - systemd - a service that the collection had started died at Ansible's logout
        with ``KillUserProcesses``. Socket, path and timer units that start a service
        are stopped with it.
      major_changes:
      - A service behind PgBouncer or HAProxy is migrated with a proof. The plan notices
        a pooler, and asks for its list of clients, for its hosts in ``postgres_poolers``,
        or for a fence.
      - '``atlasdb_service_manager`` may be ``podman``, ``docker`` or ``supervisord``.
        ``atlasdb_manager_user`` names the user whose systemd or rootless engine has
        the service, and ``atlasdb_manager_command`` the manager''s program.'
      - plan - each node tries TimeLock's servers with the service's own trust store
        and key store. A start that is sure to fail is refused. ``timelock_reach_unchecked``
        says why a node cannot try that.
      - rehearse - the new playbook takes a service through a migration up to its
        point of no return, and puts it back. The plan uses the measured outage.
      minor_changes:
      - A configuration may have 4 MiB, a plan file 64 MiB, and a journal 256 MiB.
        A larger file is not read.
      - A run packs one module for the nodes instead of four.
      - Each procedure has one task file that lists its steps, such as ``roles/timelock/tasks/migrate.yml``.
        Modules and filters that only the roles need say so in their documentation.
      - Messages use one word for one thing, such as *rollback* and *store*, and say
        what each name and number is. Codes, options and the values in JSON are spelt
        as before.
      - Status and verdict say whether a service is up, and how to start it. A failure
        is told once.
      - The message of a failed start has the end of the node's log (``atlasdb_log_path``).
        The next run gives that node its files anew from a corrected inventory. A
        start that undoes the new configuration is refused (``config-rewritten``).
      - With the managers ``sls``, ``command`` and ``sysvinit`` a service comes back
        with the user, groups, environment, limits and umask that it had.
      - '``atlasdb_validate_command`` runs the service''s own checker on the new configuration
        before any node stops.'
      - '``timelock_cleanup_tasks`` names tasks that run at the end of a run, also
        after a refusal.'
      - '``timelock_start_together`` starts all nodes of a service at once, with the
        same proofs.'
      - plan - it refuses a client that is too new for ``timelock_server_version``,
        and notes a TimeLock server whose clock is off. Its estimates take into account
        how many services move at a time. Plan and report list the sessions and addresses
        that are ignored.
      - repair - ``-e timelock_release_lock=RUN`` releases the lock of a run that
        has died, and does nothing else.
      release_summary: A migration now rolls back by itself if its first node does
        not serve, and can be rehearsed. Services may run in containers, under supervisord,
        and behind a pooler. Before the first run, install ``requirements.txt`` again.
        ``docs/upgrades.md`` has all steps.
      security_fixes:
      - PostgreSQL - the invalidation and a restored bound count as done only when
        the synchronous standbys have them. A standby that is away is refused at the
        plan (``kvs-standby-away``).
      - migrate - side by side, a node got the passwords of its service's first node.
      - node_offline - if a pid file named process 1, a supervisor or another program,
        every process below that one was ended. A signal now goes only to a process
        that is proved to be the service's own.
      - plan - a service that does not see its hold started with its old configuration
        after the invalidation. That happens if the file is mounted by itself into
        a container that stays up. It is refused.
      - plan - an entry of ``timelock_ignore_sessions`` that matched the nodes' own
        sessions hid forgotten nodes too, so that timestamps could go back. It is
        refused.
      - reverse - it refuses an inventory with fewer nodes than the leader block names,
        as ``migrate`` does.
      - server_list - during a rename it could start a node on the old namespace,
        which repeated timestamps. It now plans again, and takes the lock at the plan's
        epoch.
    fragments:
    - 0.3.0.yml
    modules:
    - description: For the roles only. Try a login at PostgreSQL from a node
      name: kvs_login_info
      namespace: ''
    - description: For the roles only. Do the work of one of the four modules of a
        node
      name: node_call
      namespace: ''
    plugins:
      filter:
      - description: For the roles only. Why a playbook makes no plan
        name: call_refusal
        namespace: null
      - description: For the roles only. The playbook of a run
        name: called_as
        namespace: null
      - description: For the roles only. The plan as a run prints it
        name: plan_lines
        namespace: null
      - description: For the roles only. The message for a mistake that a task has
          found
        name: refusal_for
        namespace: null
      - description: For the roles only. What became of the locks of a dead run
        name: released_locks
        namespace: null
      - description: For the roles only. The procedure that each service takes
        name: service_ways
        namespace: null
    release_date: '2026-12-26'
  0.4.0:
    changes:
      breaking_changes:
      - A run waits ``timelock_steady_seconds`` (30) after its first wave and at its
        end, and fails if a node has not stayed up. The service is up meanwhile. With
        0 it only reads the nodes again.
      - Name every pooler of a database in ``timelock_kvs_poolers``, also one that
        no node uses.
      - Programs that read the JSON of ``status.yml`` find a playbook in ``do`` only
        if the plan accepts it, and otherwise ``see CODE``.
      - Run ``status.yml`` once, since 0.3.0 may have ended with 0 although nodes
        died just after their start.
      - Set ``timelock_server_admin_address`` to close the admin port of existing
        TimeLock servers to other hosts.
      bugfixes:
      - A PKCS12 store with bytes after its end, such as a line break, is accepted.
        For a trust store from ``openssl pkcs12 -export -nokeys``, the plan says that
        it lacks Java's trust attribute, and what to type.
      - A failed start under supervisord without ``redirect_stderr`` had no cause.
        It now has the end of standard error.
      - A private key in a PEM trust store and a PEM key that is not RSA are refused,
        where they gave a warning. So is a ``keyStorePassword`` for a PEM key store,
        from AtlasDB 0.905.0 on. The client does not start with any of them.
      - A service stayed down if a unit ran ``docker compose up`` and its stop removed
        the container. The unit is now stopped and started.
      - An immutable file, a read-only mount, a command that cannot be run and a port
        that is taken each have their own remedy.
      - On a host with glibc before 2.34, such as RHEL 8, TimeLock's names did not
        resolve for a service in a container. They are now resolved by the container's
        hosts file and DNS servers, whatever the host's C library. So is the store's
        name when a node tries the new login of a fence.
      - The controller accepts the certificates of TimeLock and Cassandra that Java
        accepts, also on Python 3.13 and later. The authority in ``ca_path`` may lack
        ``keyUsage``, be an intermediate, or have expired; SHA-1 and RSA of 1024 bits
        are accepted under it.
      - The plan refuses a trust store or key store that the client cannot load, and
        names the cause. It passed a PEM key with CRLF, a certificate that stood twice
        in a key store, a byte order mark, certificates joined without a line break,
        a damaged certificate, and a cipher that Java lacks, and the first node then
        did not start.
      - '``atlasdb_manager_user`` was refused on RHEL 7, whose ``setpriv`` lacks ``--init-groups``.'
      - all playbooks - ``--start-at-task``, and ``--limit`` with a host that has
        the name of its group, get a remedy that fits.
      - all playbooks - one failed SSH connection could leave a service down. Each
        call of a node is now repeated three times, unless you have set Ansible's
        own number of retries. A host that falls silent is called lost after 75 s.
      - client_config_info - a call outside of a role ended with an error of Python
        if the node had a hook.
      - hooks and ``atlasdb_config_template`` had no facts. They are gathered at the
        plan, for nodes that have either.
      - migrate - a template that gives another text each time, as with ``template_run_date``,
        was always refused as ``plan-stale``. It is rendered once for a run, and its
        comments do not make a plan file stale.
      - migrate - behind a PgBouncer with ``application_name_add_host``, the run took
        its own session for a stranger's, and no entry of ``timelock_ignore_sessions``
        matched.
      - node_offline, node_online - a watchdog or supervisor that restarts a held
        node was taken for a slow stop, or for a process of the old configuration.
        Its processes are now ended, and the warning or refusal says to pause it.
      - node_online - a failed start quoted older lines of a log that was full, cut,
        rotated or only touched. It now names a full disk, and begins with the most
        telling line.
      - plan - a connection that a service closed while it was probed counted as another
        process's, and the service could be refused (``proof-missing``).
      - plan - a hook with an undefined variable or a broken template failed in the
        outage. It is refused before the stop.
      - plan - a store that turns the connection down gets the remedy of its reason,
        such as a connection limit, a disabled login, a server that is starting, or
        a password that ends in a line break.
      - plan - the table said ``migrate`` although the fleet as a whole was refused.
      - plan - warns if ``timelock_report_dir`` cannot be written.
      - plan, status - with ``display_ok_hosts = false`` no table was printed. The
        tables are now plain lines, whatever that setting says.
      - rehearse - a rolling rehearsal was said to cause no outage. Requests stall
        for an election when the leader stops.
      - reverse - one node that did not start could keep the whole service down. All
        nodes are now started together.
      - reverse, rehearse - nodes whose quorum is larger than Ansible's forks waited
        for each other until the start timed out.
      - reverse, rename_namespace - a service whose nodes were down was refused (``node-unhealthy-before``).
        So was a run that was to go on with such nodes, and the end of a rehearsal.
      - side by side, a service could hang for ever as it began, on a lock that a
        callback held for another service.
      - timelock_info - with a short timeout, ``timelock-many-leaders`` could leave
        out a server, or be missed.
      - timelock_info, timelock_fast_forward - a request was given up after 5 s and
        a handshake after 2 s, however long the timeout was. Both now grow with a
        timeout above 30 s.
      - timelock_servers - calls during the first election, the rolling restart and
        the proof gave up after 30 s, whatever ``timelock_server_start_timeout`` said.
      - timelock_servers - if one server could not be reached, the run said that ``--limit``
        leaves out all of them. It now names that server, and the cause.
      - timelock_servers - no run could start the servers of an unfinished bootstrap
        once several of them were down, since they still had ``is-new-service`` switched
        on.
      major_changes:
      - A Deployment or a StatefulSet on Kubernetes is planned, rehearsed, migrated
        and rolled back, with ``atlasdb_service_manager`` set to ``kubernetes``. The
        controller needs only ``kubectl``. The run leaves its change as a patch for
        the chart.
      minor_changes:
      - A failed run ends with the state of each failed service, the cause, and a
        command that the plan accepts. ``status`` names the same one, and a second
        one for a cause that cannot be fixed.
      - Docker's own engine is supported with compose, also under a unit or a program
        of supervisord. The plan refuses a unit that does not show which container
        is the service, and one whose stop would end a database in another container.
      - The variable ``timelock_steady_seconds`` (30) says how long nodes must have
        served. A run waits for that after its first wave, and at its end.
      - The variable ``timelock_store_timeout`` (60) says how long a step waits for
        a store that is away.
      - all playbooks - a service with more nodes than Ansible has forks is down for
        one stop and one start. All nodes are told before any is waited for.
      - migrate - if TimeLock goes away before any node was on it, the run rolls back
        without it.
      - migrate, rename_namespace - the quiet period of an automatic rollback passes
        during the failed start, unless somebody takes a timestamp meanwhile.
      - node_info - the option ``log_path``, and the results ``cause``, ``seen_before``
        and ``restarted_while_held``. ``epoch`` has the ``playbook`` of the run that
        held the node.
      - node_offline - a node that is down with the file that a run put back is proved
        gone with what that run saw of it.
      - node_offline, node_online - the option ``wait``. With ``false`` the node does
        the work in the background.
      - node_online - a node that has gone down since a run started it comes back
        with its user, limits and environment. The variables that may be secrets are
        kept for that in ``/run`` (``/dev/shm`` without root), until a reboot.
      - plan - a PostgreSQL that withholds the functions of its WAL, its identifier,
        or its views of replication and locks is migrated. Plan and report say what
        was not seen.
      - plan - a client of AtlasDB 0.1140.0 or later gets a warning if TimeLock's
        package is older than 0.1606.0.
      - rehearse - a rolling rehearsal stops the leader last, so that requests stall
        for one election only. For that ``client_config_info`` has the option ``ask_leader``,
        and ``node_info`` the option ``local_server``.
      - rename_namespace - if the first node does not come to serve, the run renames
        the service back.
      - timelock_info, timelock_fast_forward - a refusal has the remedy for its cause,
        such as a name, a route, a closed port, a proxy, each fault of a certificate,
        or slow answers, for which it names ``timelock_timeout``. Each of the ``nodes``
        has it as ``do``.
      - timelock_servers - a bootstrap that fails says what each server is left with,
        and that a second run finishes it (``server-bootstrap-unfinished``).
      - timelock_servers - the admin port of a new server listens on loopback. A configured
        server keeps what it has, with a warning if other hosts can reach it. ``timelock_server_admin_address``
        chooses the address.
      release_summary: Every run ends by reading the service again, and says what
        is so and which command leads on. Services may run on Kubernetes. A service
        is down for one stop and one start, however many nodes it has. Records in
        stores and on nodes keep their format. ``docs/upgrades.md`` has all steps.
      security_fixes:
      - A failed run called a node ``held, and down`` that somebody had given its
        old file and started. It also called a rollback failed whose node a watchdog
        had started, and that served.
      - A run said ``migrated`` and ended with 0 although nodes had died just after
        their start. Every run now ends by reading nodes, store and TimeLock again,
        and fails unless each node has stayed up.
      - After an automatic rollback a run said that the service serves as before,
        while a subscriber of its store had stopped. The plan and the last lines now
        have the statements that the subscriber needs.
      - PgBouncer's list missed an idle client whose login had been slow, if its database
        came from the fallback entry (``*``). Such a client is now found.
      - migrate - a forgotten node behind a pooler that no other node uses went unnoticed
        while that pooler had no session, and timestamps went back. Each pooler in
        ``timelock_kvs_poolers``, and on the hosts of ``postgres_poolers``, is now
        asked. Plan and report say what only a fence covers.
      - plan - on hosts with two Cassandra clusters, the CQL port could be that of
        the other cluster. It is now compared with the Thrift port that the service
        uses.
      - status - a migrated service with a node that is down had ``nothing`` to do.
        The node, the cause and the command that starts it are now named.
    fragments:
    - ansible.yml
    - containers.yml
    - endings.yml
    - kubernetes.yml
    - nodes.yml
    - release.yml
    - stores-as-java-reads-them.yml
    - stores.yml
    - timelock-servers.yml
    - wide-services.yml
    modules:
    - description: For the roles only. Gather the facts of a node that has a hook
        or a template
      name: node_facts
      namespace: ''
    - description: For the roles only. Show lines to the operator
      name: say
      namespace: ''
    plugins:
      filter:
      - description: For the roles only. Which nodes a run reads at its end, and when
        name: last_reading
        namespace: null
    release_date: '2026-12-27'
  0.5.0:
    changes:
      breaking_changes:
      - Check each workload on Kubernetes that 0.4.0 has rehearsed, put back or rolled
        back, as the entry above says.
      - Install ``requirements.txt`` again, and build an execution environment anew.
        It names the package ``websocket-client``, which ``timelock_via_kubernetes``
        needs.
      - Programs that read the JSON find ``resume.yml`` and ``abort.yml`` in ``do``,
        ``then`` and ``otherwise``. In AWX, make a job template for each.
      - Upgrade all controllers together. 0.4.0 cannot go on with a run that this
        version has begun on a workload. This version goes on with what 0.4.0 has
        begun.
      bugfixes:
      - A fence is refused while a standby, subscriber or backup is connected with
        the old login. Before PostgreSQL 16, the plan also sees that only a superuser
        may shut out a login with ``REPLICATION``.
      - A full temporary folder on a node is named as that, and not as a wrong Python.
      - A health URL with an IPv6 address and no port is asked at the usual port.
      - 'A hook that took a service''s first node out of the play by ``meta: end_host``
        did not keep later waves from beginning.'
      - A link such as ``current`` that a deployment moves during a run is named,
        with the release to point it at. If it moves before the stop, the node is
        not stopped.
      - A migration also rolls back by itself if TimeLock answers with errors, or
        has reached its limit of namespaces, before any node was on it.
      - A node on which Ansible cannot give a file the owner of the configuration
        is found before the first node stops.
      - A password that a host has refused, for ``become`` or for ssh, is sent once
        in a run. It was sent four times, which locks an account. A time-out of ``become``
        is named as one.
      - A pooler is noticed although one of its sessions has by chance the source
        port of a connection of a node. The plan took that node for a direct client.
      - A printed command keeps the SSH options, ``--forks``, ``--timeout``, ``--module-path``
        and ``-e`` of the call, and an inventory or a user from the environment. A
        value that may be a secret is left out, and the line above the command names
        its option.
      - A program that has taken the port of a stopped node is named with its number
        and command. It is not taken for the service, and no longer keeps the node
        from being proved gone.
      - A rehearsal or a rollback that lost a node after its last step said to type
        ``migrate.yml``. It names ``status.yml``, as does every playbook that was
        not asked to migrate.
      - A rename of a service that had never had embedded timestamps was not put back
        when a second run of it failed.
      - A run could hang after Ctrl-C, if that had ended one of Ansible's workers
        while it sent a result. It now ends within seconds, and says what to type.
      - A run that is ended by SIGTERM, SIGHUP or a second Ctrl-C says which nodes
        are down and what to type, also if the disk of the reports is full. So does
        a run of ``timelock_servers`` that fails or is interrupted.
      - A task of ``atlasdb_before_stop_tasks`` or ``atlasdb_after_start_tasks`` whose
        delegate cannot be reached now fails the hook (``hook-failed``). Ansible used
        to drop the node, and without its first node a service stayed down.
      - After Ctrl-C, a node that still waits in the background for its quorum no
        longer holds up the next run.
      - An error of the store that does not pass by itself has the new code ``kvs-rejected``,
        and is not waited for. It was ``kvs-unreachable``, and kept the nodes down
        for ``timelock_store_timeout``.
      - An ordinary line of a log is no longer given as the cause of a node that does
        not serve. Dropwizard's, Palantir's and logback's layouts are read with their
        levels and times. The message says how the process ended, also by the kernel
        for lack of memory, or that there is no cause in the log.
      - Every run that has stopped a node says how long the service was down, also
        one that has put it back, has rolled it back, or has left it down. An outage
        ends with the first timestamp, however long the run waits for another node.
      - Kubernetes - a StatefulSet with ``OrderedReady``, whose pods are ready only
        with a quorum, did not come up again.
      - Kubernetes - a ``kuberc`` changes no call, and ``$$`` and ``$(NAME)`` in ``env``
        are read as the kubelet reads them.
      - Kubernetes - a full quota or an admission rule was answered with the advice
        to get more rights. The message now names the quota.
      - Kubernetes - the report said that ``atlasdb_service_ports`` is not set, which
        a workload does not use.
      - Kubernetes - the waits follow the workload's grace period, probes, init containers
        and order of pods. Only the service's own container fails a start, and a first
        pod that crashes keeps no other down.
      - PostgreSQL's ``transaction_timeout`` no longer ends the collection's own sessions.
      - The plan's estimate of an outage comes only from earlier runs that took the
        same procedure without a fault, and found the service as it is now. That of
        a workload that was never timed includes its pods' ``preStop`` hook.
      - '``operator-locked`` says that the run with the lock is suspended, as by Ctrl-Z,
        and how to wake it.'
      major_changes:
      - One bad node costs one node, in every procedure. If the first node fails,
        the next one is the first, and a migration or a rename is rolled back only
        if no node comes to serve. A run that leaves a service serving in part says
        which nodes are missing and why, and fails. The printed command starts the
        mended node, and restarts no other.
      - The playbook ``resume`` finishes whatever a run has begun, for each service
        by its own record, and starts the nodes of a migrated service that are down.
        The playbook ``abort`` brings each unfinished service back to where it was.
        Last screen, status and report name these two after a failure.
      minor_changes:
      - A migration, rehearsal or rollback tries its statements in the store before
        it stops a node, and keeps nothing of them. It refuses if the store rejects
        one that it needs, and warns if only a later rollback would fail.
      - A rollback goes on without a held node that cannot get its embedded file,
        or was added after the migration. That node stays held.
      - A run puts no node back that its record calls held, unless it can change that
        record. So nodes stay held on a copy of the store that lacks the run's lock.
        See 'The store is another one' in the runbook.
      - A run takes less of the controller's processor, which shortens the plan of
        a large fleet and the outage of a wide service.
      - An unfinished run goes on without a node that cannot be reached or written
        to, if the record shows that this is safe, or else puts the others back. The
        nodes of a migrated service that are down are started, although another one
        cannot be reached.
      - If ``atlasdb_before_stop_tasks`` fail on one node, no node of the service
        is stopped.
      - JSON - the report has each node's own time down (``node_times``), the nodes
        that are missing (``in_part``, ``missing``), the command that goes back (``other_command``),
        and what was noticed of a workload (``warnings``). Plan, status and report
        name the options that their commands lack (``options_to_add``).
      - Kubernetes - ``server_list.yml`` and ``rename_namespace.yml`` take workloads.
        A new list costs a workload an outage.
      - Kubernetes - a run watches its hold for ``atlasdb_kubernetes_watch_seconds``
        before it ends a pod, and names whoever undoes it. The plan knows External
        Secrets and Config Sync.
      - Kubernetes - a workload may store in Cassandra, with a fence or with ``cassandra_nodes``.
      - Kubernetes - step 1 finds before the stop whether a pod has the trust store
        and the key store, and reaches and trusts TimeLock. It runs a command in a
        pod, a short-lived pod or an ephemeral container, as the login may. With none
        of these rights the run warns as before. The plan judges stores in ConfigMaps
        and Secrets that it may read.
      - Kubernetes - what a later release adds to the Secret of a workload no longer
        makes it unreadable, and is kept.
      - Kubernetes - with ``timelock_via_kubernetes`` the controller reaches stores
        and TimeLock that have names only inside a cluster, through its API.
      - The advice of a refusal (``do``) says what a person must do, and no longer
        names a playbook to run next. The last screen and ``status.yml`` give the
        command, limited by the service's group where that has just its nodes.
      - The health URL may redirect on the same host, and may want a login (``atlasdb_health_login``)
        or headers (``atlasdb_health_headers``). ``atlasdb_health_ca_path`` has its
        certificate verified.
      - client_config_info - reads a configuration that cannot be written to, and
        has that among its ``problems``.
      - fleet_plan - the options ``way_out`` and ``choices`` plan each service for
        the procedure that its record chooses.
      - handover_steps filter - the filter, which is for the roles only, no longer
        returns ``by_all``. No role read it.
      - node_info - returns ``restarts``, ``restarted_at``, ``ended``, ``coming``
        and ``start_timeout``, and in ``process`` who else has a port of the service.
      - plan - names PostgreSQL's enabled triggers and its ``idle_session_timeout``,
        and refuses a service whose sessions are read-only by default.
      - repair - removes a run's finalizers from the pods of a workload that was deleted.
      - status - tells starting, restarting, hung, unhealthy and dead nodes apart
        (``conditions``). It names no command while nodes are only starting, or while
        the run with the lock is seen to be alive.
      release_summary: On Kubernetes, 0.4.0 could make timestamps go back. The first
        entry below says when, and how to tell whether it did. In this version one
        bad node costs one node, and two commands, ``resume`` and ``abort``, lead
        out of any unfinished run. Records in stores and on nodes keep their format.
        ``docs/upgrades.md`` has all steps.
      security_fixes:
      - Kubernetes - 0.4.0 could make timestamps go back, in a run that ended with
        0 and no warning. It took a Deployment of one replica, without a leader block
        or the strategy ``Recreate``, that something such as Reloader restarts when
        its configuration changes. After a rehearsal, a put back or a rollback, two
        embedded pods then served at once. To tell whether that happened, look in
        ``kubectl get replicasets`` for one that was made around the end of such a
        run. If the logs of its first pod and of the pod before it overlap, or are
        gone, what was written meanwhile is suspect; see ``docs/upgrades.md``. A run
        now sets ``Recreate`` first, and leaves it so unless the service ends on TimeLock.
      - Kubernetes - a pod that the control plane had failed counted as ended without
        its kubelet's word, and the hold was proved from the run's own write. Both
        are now read from the cluster.
    fragments:
    - 0.5.0.yml
    modules:
    - description: For the roles only. Let the pods of a deleted workload leave the
        cluster
      name: release_pods
      namespace: ''
    release_date: '2026-12-29'
  0.6.0:
    changes:
      breaking_changes:
      - A call with ``--tags`` runs a playbook only if its import has one of those
        tags. Leave the option out, or add ``all`` to it, when you call one of the
        collection's playbooks directly.
      - A rollback leaves the store closed to a client's own migration, and earlier
        versions refuse a closed store. Upgrade all controllers together, or set ``timelock_reverse_opens_store=true``.
      - Check each service that 0.5.0 has run on against the entries above.
      - resume, abort - these are refused with ``hook-missing`` if they lack a hook
        or the clean-up of the unfinished run. The printed commands include them.
        To continue without one, set its variable to nothing with ``-e``.
      - timestamp_info, timestamp_restore - a closed store is now ``active``, without
        a ``code`` or a ``backup``. It used to be ``ambiguous``. ``guarded`` distinguishes
        it from an open store.
      bugfixes:
      - A Dropwizard service that crashes once no longer counts as restarted twice.
      - A health URL that refuses a correct login early in a start no longer fails
        that start. The login is sent again when ``atlasdb_start_timeout`` has passed.
        A login that gets 403 is no longer repeated at each poll.
      - A printed command finds the collection if it is in ``collections`` beside
        your playbook.
      - A process that a wrapper script started at the moment of its stop could outlive
        the stop and take the service's port.
      - A runtime configuration that cannot be parsed is no longer reported under
        the path of the install configuration.
      - A workload's patch had wrong line numbers below a secret of several lines,
        and left out a line in which only a password had changed.
      - A wrong password for ``become`` is sent only once, with every method of ansible-core
        and community.general. The message names the cause, such as a user who is
        not in sudoers.
      - An exception in the planning of one service now refuses only that service
        (``internal-error``).
      - Hooks - ``meta`` with ``end_host``, ``end_batch`` or ``end_play``, and a failed
        ``pause`` or ``run_once`` task, left other nodes held. Each now fails the
        hook on its own node only, and the plan refuses such a ``meta``.
      - Hooks - ``task_timeout`` now applies to the tasks of hooks and of ``timelock_cleanup_tasks``.
      - Hooks - notifying a handler of another play ended the run with nodes held.
        The plan now refuses that. The handlers of a hook's roles run at the end of
        that hook, and no longer after the restart.
      - Imports - a ``when`` that leaves out some hosts, ``--start-at-task``, and
        a host that has failed in an earlier play are refused with that cause. With
        ``--start-at-task`` before the import, services that moved side by side took
        no step.
      - Kubernetes - ``status`` and ``resume`` crashed on a workload that was held
        without an unfinished run. ``resume`` and ``abort`` now release it.
      - Kubernetes - a Deployment that was paused during a run stayed down. The run
        now resumes it.
      - Kubernetes - a pod that was evicted between the plan and the stop is reported
        as replaced (``plan-stale``), and no longer as lost.
      - Kubernetes - a rollback was refused with ``proof-missing`` if the cluster
        had created no pod for the failed start.
      - Kubernetes - after a deployment had brought the old file back, ``status``
        told you to stop the pods that served on TimeLock. It now names each pod's
        timestamp source, and prints a command that repairs the file without an outage.
      - Kubernetes - on Cassandra with ``timelock_via_kubernetes``, a run could take
        its own closing connection for a client (``kvs-session-open``), and leave
        the service down. It now waits for that connection to close.
      - Kubernetes - the advice for an immutable ConfigMap led to a change that the
        API refuses. The advice for ``timelock_via_kubernetes`` behind a proxy did
        not name the proxy.
      - PostgreSQL - the check of statements in step 1, also in a rehearsal, took
        a lock that standbys replay. It could cancel a long query on a standby, and
        with ``remote_apply`` it delayed commits by up to 30 s. If there are standbys,
        the check now uses a temporary copy of the table.
      - Report - the page of a killed run no longer mentions a cause to fix (``interrupted``
        in the JSON). The page of a resumed run says from when its seconds count.
        A history of timestamps that was not checked is always listed.
      - Side by side, a service on Cassandra could be refused at its turn with ``kvs-session-open``,
        because of the run's own connection for another service. That check now waits
        up to ``timelock_session_wait``, as the later ones do.
      - The callback ``progress`` no longer prints Ansible's "Pausing for" lines.
      - The cause of a failed start is now the root of a stack trace, also in Dropwizard's
        layouts, or the key that Dropwizard refuses. A line of a request log is never
        the cause, and ``OOMKilled`` comes before a pod's log.
      - migrate - the third node is tried after two have failed for different causes.
        A node that hangs with its embedded file is migrated even while another node
        is absent.
      - migrate, rename_namespace - after an automatic rollback, the verdict could
        lack the reason that was given in ``timelock_accept_unproven``.
      - migrate, resume - a new fence is refused if it would shut out an absent node
        that is on TimeLock. Another namespace is refused once an unfinished migration
        has let nodes start.
      - rehearse - if a store could not be read or had no clear bound, the plan said
        that another run had begun with the service, and left out some of its refusals.
      - resume - adding a fence to an unfinished migration was refused for a role
        ``None``. A rehearsal that held a file for TimeLock was accepted by the plan
        and then failed, and is now refused.
      - resume, abort - these ended with 0 without running the hooks and the clean-up
        that the unfinished run had from a playbook or from ``-e``.
      - resume, abort - these left all nodes down if a node was lost during a rollback
        or a rename, if a run had only taken the lock, or if a host was replaced or
        renamed. They now start the other nodes.
      major_changes:
      - The handover record keeps every node that may still run, also after it has
        left the inventory. The new ``timelock_confirmed_down`` confirms by name that
        a node is down, and waives no other proof.
      - The manual is rewritten in plain English. It has a glossary, and a checklist
        for before, during and after a migration.
      minor_changes:
      - A failed start has a ``cause_kind`` beside its ``cause``, in the report and
        in the result of ``node_online``. ``node_info`` returns it as ``cause.kind``.
        The last screen shows the cause first, on one line.
      - A run on hosts leaves its change of the configuration as ``RUN.HOST.patch``
        beside the report, as a run on a workload does. Apply it to the source from
        which you deploy that configuration. ``handover_report`` returns those files
        in ``patches`` and the lines that name them in ``patch_lines``. ``node_info``
        returns ``last_change``.
      - A successful run repeats its verdict below the recap, and shows the title
        of its seventh step before the first start.
      - Ansible's default callback no longer shows the collection's skipped tasks,
        includes and ``set_fact`` tasks, unless the call has ``-v`` or sets ``display_skipped_hosts``
        or ``display_ok_hosts``. Tasks that were called "Refuse unless ..." are now
        called "Check that ...".
      - If a release of ansible-core moves a private name that the collection uses,
        only the feature that needs it is lost. The plan then refuses ``timelock_side_by_side``
        or hooks with ``controller-requirements``, while ``resume`` and ``abort``
        warn and continue. The collection no longer changes how ansible-core 2.19
        waits for a free fork.
      - JSON - the report and the result of ``fleet_plan`` give the kind of each note
        in ``note_kinds``. Some refusals name their subject in ``concerns``.
      - Kubernetes - ``atlasdb_kubernetes_paused`` accepts any owner of the workload
        or of its configuration.
      - Kubernetes - a file that an init container renders from a template can be
        migrated. The new ``atlasdb_kubernetes_templates`` names the template if the
        file names do not identify it.
      - Kubernetes - several workloads of one service may share a ConfigMap or Secret,
        and a suspended Job or CronJob may mount it too.
      - Kubernetes - the plan checks by server-side dry runs that the cluster accepts
        each write of the run and of its rollback, and the pod that is to start. A
        login that may not create pods gets a warning.
      - The new ``atlasdb_health_timeout`` (``service.health_timeout`` in the modules)
        sets how long an answer of the health URL may take.
      - The plan says which nodes will stop and for about how long, in place of "Expected
        outage". It also says how a long query on a PostgreSQL standby would delay
        the invalidation.
      - The plan's columns ``STORE`` and ``STATE`` are now headed ``BACKEND`` and
        ``STORE``, so that ``STORE`` means the same as in ``status``. The JSON is
        unchanged.
      - handover_record - the new ``sides`` and ``planned_sides`` write each node's
        timestamp source together with the lock.
      - handover_step - six choices of ``step`` have clearer names, such as ``decide``
        for ``put_back``. The former names keep working.
      - node_online - the new ``was_healthy`` repeats a refused login to the health
        URL after 30 seconds.
      - timestamp_invalidate, timestamp_restore - both accept a closed store. Raising
        its bound keeps it closed.
      release_summary: 'Version 0.5.0 could make timestamps go back, and could run
        on the wrong fleet. Each of the first nine entries below

        gives one such history, how to tell whether it happened to you, and what to
        do. In this version the handover record

        keeps every node, a rollback closes the store to a client''s own migration,
        and a run stays with its fleet. Records in

        stores and on nodes keep their format. ``docs/upgrades.md`` has the upgrade
        steps.


        The entries name the files that each run has left in ``timelock_report_dir``,
        which by default is beside the

        inventory. ``RUN.jsonl`` is the journal, and ``RUN.json`` is the report. In
        a report, ``playbook`` is at the top, and

        the other keys are below ``services.NAME``. Run ``status`` first, since it
        writes the missing report of a killed run.


        If ``status -e timelock_history_hours=HOURS`` reports ``timestamps-went-back``,
        take that as confirmation. A clean

        result rules nothing out, because clients record only one timestamp a minute.
        Where an entry depends on logs that are

        gone, nobody can tell any more, and the data of that time is suspect. To *treat
        the data as damaged*, stop all nodes

        of the service, restart none, back up the store, and follow the runbook''s
        section for ``timestamps-went-back``.

        '
      security_fixes:
      - 0.5.0 could make timestamps go back after a rename that missed a node. If
        a node was down and had left the inventory, as in a dynamic inventory, ``rename_namespace``
        ended with 0 and did not mention it. When that node started again, it took
        timestamps from the old namespace, below those of the other nodes. To tell,
        compare ``nodes`` in the rename's report with ``nodes`` in the reports before
        it. Put a missing node back into the inventory without starting it. ``status``
        reports ``config-drifted`` while the node has the old namespace. If its log
        shows that it served with that file after the rename, treat the data as damaged.
        Otherwise give it the new namespace before it starts. A rename is now refused
        until such a node is back, or is named in ``timelock_confirmed_down``.
      - 0.5.0 could make timestamps go back after a rollback, when the file for TimeLock
        was deployed again, as by the next ``helm upgrade`` or by configuration management.
        The first node that started with it migrated the store by itself, while the
        others still issued embedded timestamps. ``status`` then called the service
        ``migrated``. It now reports ``invalidated-after-rollback``, until a later
        migration or rollback has finished. After that, look for a report with ``store``
        ``invalidated`` that directly follows one with ``end.outcome`` ``reversed``.
        If the logs show that the first node started on TimeLock before the last embedded
        one stopped, treat the data as damaged. Every rollback, also an automatic
        one, now closes the store, so that such a start fails and the other nodes
        keep serving.
      - '0.5.0 could make timestamps go back by aborting a migration whose first node
        it had forgotten. The migration was killed after a node had started on TimeLock,
        and that node then failed and left the inventory. ``abort`` was rightly refused,
        but an interrupted ``resume`` removed the node from the record, and a second
        ``abort`` rolled the service back. When the node started again, it migrated
        the store by itself while the others served. To tell, take each report of
        ``abort.yml`` with ``end.outcome`` ``reversed``. The migration''s journal
        has lines with ``"effect": "start"``. Check that each ``node`` of these lines
        is among that report''s ``nodes``. If one is missing, put it back into the
        inventory without starting it. If its log shows a start on TimeLock since
        the abort, or ``status`` reports ``invalidated-after-rollback``, treat the
        data as damaged. Otherwise give it its embedded file before it starts. The
        record now keeps every node that may still run.'
      - '0.5.0 could make timestamps go back by aborting a rename whose first node
        was lost. The rename was killed after a node had served on the new namespace,
        and that node was destroyed and left the inventory. ``abort`` with ``timelock_accept_unproven``
        was refused at first, but each attempt took a timestamp, until one was accepted.
        It started the other nodes on the old namespace, below what the lost node
        had issued. ``status`` cannot rule this out afterwards. To tell, look for
        a report of ``abort.yml`` with ``end.outcome`` ``put back`` that follows a
        rename whose journal has a line with ``"effect": "start"`` and ``"step": "restart_first"``.
        Treat the data as damaged, unless a log proves that this line''s ``node``
        never served on the new namespace. ``abort`` now renames back, above the new
        namespace, and repeating a command no longer overcomes a refusal.'
      - 0.5.0 could make timestamps go back by allowing a held node to be released
        by hand during a rename. The rename was killed before the first start, a node
        became unreachable, and somebody released it at its console as its held file
        allowed. ``resume`` started the other nodes on the new namespace, while that
        node used the old one. No run records a release by hand. To tell, look for
        a node in ``end.missing`` of the report of that ``resume``, and read its log.
        ``status`` reports ``config-drifted`` only while that node still has the old
        namespace. If the node served on the old namespace after another had started
        on the new one, treat the data as damaged. The file that held a node for a
        rollback allowed a release too, so check such a node in the same way. These
        files now forbid a release by hand, and the sessions of such a node stop the
        run.
      - 0.5.0 could make timestamps go back by starting nodes beside a second timestamp
        service. While the nodes were stopped for a migration, another client, such
        as a backup job with a copy of the old file without the leader block, began
        to issue timestamps from the store. The run failed with ``kvs-session-open``
        and restarted the nodes beside that client, and ``status`` ended with 0. ``status``
        cannot show this afterwards. To tell, look for a report with ``end.failure.code``
        ``kvs-session-open`` and ``end.left`` ``put back``. If ``end.numbers`` has
        a ``bound`` above ``end.ts``, a client issued timestamps while all nodes were
        down. If ``end.ts`` is null, only that client's log can tell. ``end.failure.found``
        has its address. Stop a client that issued timestamps, and treat the data
        as damaged unless it ended before the nodes started. The nodes now stay held,
        and both the run and ``status`` report ``second-timestamp-service``.
      - 0.5.0 could run on the wrong fleet when a printed command was typed as printed.
        The command lacked the ``ANSIBLE_CONFIG`` and ``KUBECONFIG`` of its call.
        So it could stop and migrate the services of the default environment, and
        leave the intended ones unfinished. That migration had all its checks, so
        the harm is an unplanned outage and move. To tell, run ``status`` in every
        environment, and look in ``LAST RUN`` for a run that nobody meant to make
        there. A run's name begins with its time in UTC, and its report has the user
        in ``by.user``. Either keep that service on TimeLock and update whatever deploys
        its configuration, or roll it back with ``reverse``. Finish the intended service
        with ``resume``. A printed command now repeats the variables and tags of its
        call.
      - 0.5.0 could run on the wrong fleet when somebody typed ``kubectl config use-context``
        during a run, and the inventory had no ``atlasdb_kubernetes_context``. The
        run continued with the workload of the same name in the other cluster, and
        wrote its Secret there. The intended workload stayed down, although the screen
        said "is up". Reports do not record the context. To tell, run ``status`` for
        each cluster, which now names a workload that is still held. Also look for
        a Secret ``atlasdb-timelock-KIND-NAME`` beside a workload that no run was
        meant for. Release a held workload with ``resume`` or ``abort``. Delete such
        a Secret only when its workload serves with its own configuration. A run and
        its printed commands now keep the cluster, namespace and workload of the plan.
      - 0.5.0 could run on the wrong fleet when your playbook imported one of the
        collection's with tags. The import ran even if its tags were not selected,
        so ``site.yml --tags motd``, or a plain run of an import with the tag ``never``,
        stopped and migrated the services and ended with 0. That migration had all
        its checks, so the harm is an unplanned outage and move. Reports do not have
        the tags of the call. To tell, compare ``LAST RUN`` in ``status``, and the
        times in the names of the reports, with the runs that you intended. Either
        keep such a service on TimeLock and update whatever deploys its configuration,
        or roll it back with ``reverse``. An import that is not selected now does
        nothing.
      - All playbooks - a password in ``-e ansible_become_exe``, in a ``ProxyCommand``
        that failed, or in a URL of ``timelock_server_urls`` could reach the screen
        and the report. Search your reports and job logs for such a password, and
        change it if it is there. The secrets of a call are now hidden, also where
        another program repeats them.
      - Kubernetes - a restart could make an autoscaler add a second embedded pod
        without a leader block, and timestamps went back. The plan now refuses such
        an autoscaler, also that of the workload's owner, and ``status`` reports two
        such pods.
      - Kubernetes - a rollback or an abort could start several replicas with an embedded
        file that has no leader block, if that file was already back or the workload
        was scaled after the plan.
      - abort, reverse - these enabled the old login again although a fence had shut
        out a second timestamp service. That now needs ``timelock_accept_unproven``,
        and a run that fails keeps the nodes held.
      - reverse, resume - a rollback could give several nodes embedded files without
        a leader block, so that each issued its own timestamps. That happened if a
        service of one node had grown on TimeLock, or if unreachable nodes came back.
        It is now refused (``reverse-multi-node``), and ``status`` no longer prints
        the start of a second such node.
    fragments:
    - 0.6.0.yml
    modules:
    - description: For the roles only. Open a closed store for the client that is
        about to migrate it
      name: timestamp_open
      namespace: ''
    - description: For the roles only. Wait while started nodes must stay up
      name: wait_steady
      namespace: ''
    plugins:
      filter:
      - description: For the roles only. The refusal for hosts that have failed in
          an earlier play
        name: failed_before
        namespace: null
      - description: For the roles only. The names and properties of a procedure
        name: get_procedure
        namespace: null
      - description: For the roles only. The results that the steps have registered
          on a host
        name: registered_results
        namespace: null
      - description: For the roles only. Why a playbook would run in part
        name: selection_refusal
        namespace: null
    release_date: '2026-12-31'
  1.0.0:
    changes:
      breaking_changes:
      - Check each service that an earlier version has run on, as ``docs/upgrades.md``
        describes.
      - Upgrade all controllers together. Version 0.6.0 refuses a PostgreSQL store
        that this version has closed, or has locked while it was closed (``bound-ambiguous``).
      - Without ports and a health URL, a start now waits for the ports that the node
        had before. Allow for the whole start in ``atlasdb_start_timeout``.
      - reverse, rehearse - these are refused before the stop if one election does
        not cover the embedded nodes. A restore starts the nodes of one election,
        and leaves the others held. See "Several elections" in the runbook.
      - timestamp_restore - opening a closed store now takes 90 s, unless nobody has
        a session. Raise the new option ``idle_seconds`` if your service sets ``punchIntervalMillis``.
        A run waits ``timelock_idle_seconds``.
      bugfixes:
      - A failed clean-up no longer keeps a host or a Deployment down. The run warns
        of what is left.
      - A proxy on a node's own host could cause ``kvs-session-open`` before the stop,
        if one of its sessions had a source port that the node used too. The node's
        other sessions were then taken for those of a forgotten node.
      - A start failed or hung with an outdated variable of the last process, such
        as the ``JAVA_HOME`` of a replaced JDK. It is now repeated without such variables,
        and a failed start names those that the run has supplied.
      - Kubernetes - a Secret that the login cannot read causes one refusal, which
        names it.
      - Kubernetes - a pod that may have read either file is called unknown, and ``migrate``
        keeps it if it is ready. The printed command that starts a workload needs
        only the manual's Role.
      - Kubernetes - a rule that lets only controllers create pods is no longer refused.
        If the login may impersonate the controller, the plan repeats the dry run
        in its name. Otherwise any rule that rejects the pod is only a warning.
      - Printed commands work as printed. They keep ``timelock_confirmed_down``, name
        a dead run in ``timelock_take_over_run``, and cover a whole service that ``--limit``
        has split. A rename gets one for each service.
      - The cause of a failed start is found in a JSON log with renamed fields, keeps
        the end of a long error, and is not hidden by a health check's timeout. A
        pod's configuration path is no longer masked in it.
      - The report has the same fresh timestamp as the screen, and its heading counts
        a service that lacks only some nodes. A run names a node that gets no patch
        because it could not be read at the end.
      - abort - a rollback is undone even if too few nodes are left to elect an embedded
        leader.
      - migrate - a node that was broken before the first run blocked the migration
        while its host answered. With ``timelock_confirmed_down`` it stays held, and
        the other nodes move.
      - migrate - on an Aurora whose catalog does not list ``aurora_version``, the
        first step could lock the timestamp table. The correction has not been tried
        on Aurora.
      - migrate - without ``atlasdb_service_ports``, a service was migrated although
        others took their timestamps from it, and a first node that hung failed the
        whole migration.
      - migrate, resume - a migration goes on after a node with ``initializeAsync``
        has waited on the closed store. A file that is written anew for a node that
        does not serve keeps its renamed namespace.
      - migrate, reverse, rename_namespace - a run waited only 15 s for the first
        timestamp, whatever ``atlasdb_start_timeout`` said. It then called a good
        rollback failed, and gave too short an outage.
      - plan - the table says that a run would refuse a service while other clients
        use its store.
      - plan, status - a vault of a host outside ``--limit`` no longer ends the run.
        A warning names the file.
      - rehearse, server_list, abort - without ports and a health URL, a node counted
        as started as soon as it had a process, so a restart in turn could stop all
        nodes.
      - resume - a fence that is added to an unfinished migration is refused while
        an absent node may be on TimeLock with the old login.
      - reverse, abort, rehearse - after a fence, PgBouncer could still refuse the
        old login, so that the nodes stayed down. A node that exits then gets two
        more starts (``after_fence`` of ``node_online``).
      - status - a node that may be started by hand gets its command also while a
        run on another machine has the lock, on the condition that this run has died.
      - status - the playbook fails on ``internal-error``.
      known_issues:
      - Kubernetes - if a rule against updates of pods comes after the stop of a StatefulSet,
        it stays down until that rule is lifted. The last screen names the rule, and
        prints the command to type then.
      major_changes:
      - One gate now decides every change of the bound and every start of a node,
        whatever the plan says. A node gets a file and starts only after its timestamp
        source is in the handover record. So nodes stay held while the store cannot
        be written, until you run ``resume`` or ``abort``. See ``docs/how-it-stays-safe.md``.
      - The plan tries what a start needs, such as the login in each node's file,
        and refuses with the new code ``node-would-not-start``. A service that served
        on old sessions, as after a rotated password, used to be stopped and could
        not start again. A rollback also checks the password of a login that a fence
        has disabled.
      minor_changes:
      - After a failure, the printed command is the one after which the most nodes
        would serve. The alternative says what it does, and which serving nodes it
        stops.
      - Every playbook ends below Ansible's recap with its verdict or its refusal,
        and repeats its warnings on variables and workloads there. A refusal is shown
        once, as text, and ``-v`` still shows the whole result.
      - In a clone, ``make test-real`` runs the main procedures against the real TimeLock
        server and AtlasDB client, from jars that you give it.
      - Messages, reports, plays and tasks use the words of the glossary, and each
        refusal and note says what to do. The plan's columns ``PROOFS`` and ``WOULD``
        are now ``DETECTED`` and ``ACTION``, and the status's ``AGREE`` is ``CONSISTENT``.
        ``UP`` may read ``2/2 unverified``. A script that reads the screen may need
        a change. Existing codes and the documented JSON keys are unchanged.
      - Nodes with the same change share one patch. The others' ``RUN.HOST.patch``
        are links to it.
      - The general note on unlisted poolers is now only in the report and in JSON.
      - The held file of a migration, rehearsal or repair has a checklist for restoring
        the nodes when no playbook can run. That of ``server_list`` no longer offers
        a release by hand.
      - The manual says which files you may remove when nobody will roll back.
      - The plan warns of the collection's variables in ``vars`` or ``vars_files``
        of another play, which no run uses.
      - '``ansible-doc -t role`` lists the procedures as entry points, each with its
        main variables.'
      - node_info - returns ``obstacle``, ``start_obstacles`` and ``overrides_tls_stores``.
        The option ``service`` of the node modules takes ``atlasdb_version``.
      - status - the JSON has the new key ``unverified``, and the new condition ``waiting``.
      release_summary: 'This is the first stable release. From here on the collection
        follows semantic versioning: only a new major version

        may break what is public. Playbooks, variables, modules and JSON of 0.1.0
        to 0.6.0 keep working, and this version

        finishes the runs that they began.


        Version 0.6.0 and older could make timestamps go back, write a wrong file,
        or break backups. The first five entries

        below give those cases. For each of them, ``docs/upgrades.md`` says how to
        tell whether it happened to you, and what

        to do. Check every service that an earlier version has run on: a clean ``status``
        does not rule them out.


        In this version one small gate decides every step that could let a timestamp
        go back, and the plan tries what a start

        needs before it stops a service.

        '
      security_fixes:
      - 0.1.0 to 0.6.0 could make timestamps go back by starting embedded nodes that
        each led themselves. A rollback, restore or rehearsal started several nodes
        or pods if each had any leader block, even if the blocks named only the node
        itself, had the same ``localServer``, or had different ``leaders``. ``status``
        raised no alarm. Nodes now start together only if one election covers them
        and any node that cannot be read. ``status`` reports several elections as
        ``second-timestamp-service``.
      - 0.1.0 to 0.6.0 could stop backups of PostgreSQL from working. After any run,
        even a rehearsal, ``pg_dump`` failed with ``permission denied for schema atlasdb_timelock``
        for every login that could not read that schema. Every login may now read
        the handover record. For a record of an earlier version, ``status`` prints
        the statements that mend it.
      - 0.4.0 to 0.6.0 could lead you to a second embedded pod, so that timestamps
        went back. That happens in each rollout of a Deployment with one embedded
        pod, unless its strategy is ``Recreate``. The manual's first step, deploying
        the trust store, was such a rollout. So was deploying a chart with a rollback's
        patch, which lacked the strategy. The manual now asks for ``Recreate`` first,
        and a rollback's last screen and patch say all that the chart needs.
      - 0.4.0 to 0.6.0 could write a wrong file through their patches, on workloads
        and, in 0.6.0, on hosts. ``RUN.HOST.patch`` had no context. So ``git apply``,
        or ``patch`` on a copy with one more line, could put a block under another
        key and report success. A patch now gives the right file or fails, with both
        programs.
      - '0.6.0 could make timestamps go back by opening a closed store beside a waiting
        node. After a rollback, a node with a file for TimeLock and ``initializeAsync:
        true`` stayed up. When ``timestamp_restore`` or ``timelock_reverse_opens_store``
        opened the store, that node migrated it while the others served. A store is
        now opened only after its table ``_punch`` has shown that no client waits
        (``kvs-client-waiting``).'
      - Kubernetes - if a single embedded pod was deleted just before the hold, it
        could serve beside its successor, and the run said only "migrated". To tell,
        compare the logs of the last two pods before the run. A run now names such
        pods.
      - The manual and some messages advised steps that could start a second timestamp
        service, and now give safe ones. They were to add TimeLock to a template that
        is deployed before the run, to copy another node's embedded file, and to go
        on with another leader block while a lost node could come back. The ``kubectl``
        command that ``status`` printed for an undone rollback could also give the
        embedded file to several replicas. If you took such a step, check in the logs
        that no two timestamp services ran at once. If they did, follow "Timestamps
        went back" in the runbook.
      - migrate - a fence or a hook was left out if its variable was misspelt, or
        set in ``group_vars/`` beside the importing playbook. The key ``fence`` in
        an earlier run's report shows whether it had its fence. The plan now refuses
        such a service.
      - migrate, status - without ``atlasdb_health_url``, a node that ran and did
        not serve was called up, and its service migrated. Run ``status`` again. It
        now recognizes a client that waits (``initializeAsync``) or has no leader,
        and calls any other node without a health check ``unverified``.
      - reverse - dropping ``last_allocated`` from a closed PostgreSQL table, as AtlasDB's
        error suggests, lost the bound. If you did that, follow "Repair the bound
        by hand" in the runbook, or "Timestamps went back" if a node has started on
        TimeLock since. The table now keeps a copy of the bound, and has a comment
        that says what to do. The next run that takes the lock adds both to a table
        that 0.6.0 has closed.
      - status - a node that waited on a closed store raised the false alarms ``timestamps-went-back``
        and ``store-reactivated``. It now gets a note, with the advice to restart
        it with its embedded file.
      - status - a store that was restored from another installation's backup got
        advice from that installation's record, such as to use its namespace. It is
        now reported as a copy (``store-copied``, or a note).
    fragments:
    - 1.0.0.yml
    release_date: '2027-01-02'
  1.1.0:
    changes:
      bugfixes:
      - An older ansible-core gets a clear error, and a controller without ``/proc``
        knows that its killed run is dead.
      - Kubernetes - a pod that is not ready and may have an overwritten file is named
        and replaced.
      - The HTML report marks the nodes that the last screen calls unverified.
      - The ``patch`` of macOS applies the patches.
      - The runbook's task that raised the bound opened a closed store when it was
        run twice.
      - abort - it stopped the nodes for a rollback that had to fail, because the
        pooler's host could not be checked.
      - migrate, resume, abort - one lost host of Cassandra no longer leaves the service
        down after the invalidation. A restore, or a node that joins the others on
        TimeLock, needs no check of a lost host of the store or its pooler.
      - plan - an idle thread of AtlasDB before 0.100.0 no longer makes a healthy
        node count as waiting.
      - plan - it reads Cassandra's members as the driver does, and names the keyspace,
        node or setting at fault.
      - plan - the trial of a login only warns if the service connects with a setting
        that the trial does not reproduce. A session at a standby no longer hides
        that the primary rejects the login.
      - resume - a node that had missed a migration with a fence was started with
        the disabled login, again and again. The plan now names that login.
      - resume - a rehearsal that had found a second timestamp service behind its
        fence could not be finished.
      - resume - a rollback failed again and again at a node that was to stay held,
        if its file had changed since an earlier run had prepared a new one.
      - resume, abort - on Cassandra, a running node with a full disk was taken for
        an unknown client.
      - resume, abort - the plan says so if the run needs the waiver of the unfinished
        one again.
      - resume, status - they fail, with the cause, for a stopped embedded service
        whose timestamp table was emptied.
      - reverse - its refusals about the fence lead on, also if the old login was
        dropped or has lost its tables.
      - status - it prints the command that starts a stopped embedded node also if
        the inventory lacks another node.
      - timelock_servers - a server keeps its Java unless the inventory names another,
        and a Java that cannot run the package is refused before the stop.
      known_issues:
      - After several faults in one run, a printed command can be refused, or leave
        a node down until a lost host is back. ``docs/development.md`` says how often
        the simulator finds that.
      - status - a node that waits on a closed store can raise a false ``timestamps-went-back``.
        That takes a file with the namespace from before a rename, or a migration
        that was restored after its fast-forward. The node's log shows that it has
        never served.
      major_changes:
      - repair - ``timelock_repair_action`` invalidates a store again, raises its
        bound, fast-forwards its namespace, opens it, or accepts its invalidation.
        ``status`` prints the command.
      minor_changes:
      - '``requirements.txt`` accepts older releases of each library.'
      - kvs_sessions_info - it returns ``taken`` and ``gaps``.
      - node_info - it returns ``answered``.
      - plan - ``timelock_accept_start_risk`` takes a reason, and lifts the refusals
        that only predict a failed start.
      - plan - ``timelock_confirmed_down`` also takes a host of Cassandra whose connections
        cannot be checked.
      - plan - it warns if the keyspace ``atlasdb_timelock`` needs a data centre that
        the service does not.
      - plan - it warns that ``timelock_accept_unproven`` does not cover the sessions
        that a pooler keeps open.
      - rehearse - ``timelock_rehearse_closes_store`` leaves the store closed to a
        node that gets its new file too early. Version 1.0.0 refuses such a store.
      - rename_namespace - the new namespace begins a billion above the old one, so
        that a client refuses the old one.
      - reverse - with ``timelock_lost``, the plan says so if it cannot see whether
        a forgotten client waits for TimeLock.
      - roles - a run loads Cassandra's driver only if a service uses that store.
      - roles - with pipelining, a call on a node takes about a fifth less processor
        time.
      - status - it reports ``second-timestamp-service`` if the table ``_punch`` shows
        two blocks of the bound in use.
      - timelock_servers - a server that does not come back from a change gets its
        former files and version again, if that is safe.
      - timestamp_info - it returns ``taken``, ``fenced`` and ``punched``.
      release_summary: 'Version 1.0.0 and older could make timestamps go back, take
        a service''s quorum away, or run a service''s code as the

        database''s administrator. The first five entries below say when, how to tell,
        and what to do. Check every service that

        an earlier version has run on: a clean ``status`` does not rule these cases
        out.


        In this version the gate takes an old or partial check for unknown. Playbooks,
        variables,

        modules and JSON of earlier versions keep working, and this version finishes
        the runs that they began.

        '
      security_fixes:
      - 1.0.0 and older could make timestamps go back by starting nodes beside an
        unknown client. On Cassandra, with or without ``cassandra_nodes``, and behind
        ``postgres_poolers``, a job with the old file could take a block of timestamps
        during the outage. A failed run, an abort or a rehearsal then started the
        embedded nodes beside it. To tell, look in your jobs' logs for a start during
        such an outage. Only some of those reports have ``bound-moved``. If you find
        such a start, stop the job and the service, and follow "Timestamps went back"
        in the runbook. If a block is taken while the nodes are held, they now stay
        so until a run sees that the client is gone, or you confirm it.
      - 1.0.0 and older could make timestamps go back on Cassandra without ``cassandra_nodes``,
        if somebody released and started a node during the stop. That node kept its
        block of timestamps. To tell, look in the nodes' logs for a start with the
        old file during the outage, and then follow "Timestamps went back" in the
        runbook. If the bound has moved during the stop, a run now stops the nodes
        once more.
      - 1.0.0 and older could make timestamps go back through ``timestamp_restore``
        with ``accept_unproven``, as in the runbook's task that opened a closed store.
        For a service on TimeLock it made the bound live again, below the timestamps
        already issued. To tell, run ``status``, which reports ``store-reactivated``
        or ``config-mixed-active`` until a node restarts on TimeLock. After that,
        look for the task in your logs of Ansible. If a client has served with an
        embedded file since, follow "Timestamps went back" in the runbook. Otherwise
        do what ``status`` says. The module now refuses such a task.
      - 1.0.0 and older could run a service's code as the administrator of PostgreSQL,
        if ``atlasdb_kvs_overrides`` had that login. The code could be a function
        or operator with the name of a built-in one, or a trigger on the handover
        record or on ``_timestamp``. To tell, list the triggers, rules and checks
        of those tables, and the functions and operators in the service's schemas.
        If you find any that you do not trust, change the administrator's password,
        and review the server's roles and grants. ``docs/privileges.md`` says what
        can still run on the service's own table.
      - 1.0.0 and older could take a service's quorum away in a rolling rehearsal
        or in ``server_list``, and report success. Without ``atlasdb_health_url``,
        they stopped the next node once the last one had opened its port, before it
        served. To tell, look for failed requests in the service's log during the
        run. No data was damaged, but the measured outages were too short, so rehearse
        again. A node now counts when it answers.
      - Cassandra could answer "applied" to a write that a row with a later time ignored,
        and the bound was then lost.
      - Diffs, reports and patches showed the values next to a change, such as a webhook's
        URL. Read old ones before you share them, and replace a secret that was shared.
      - abort - it undid a rollback although nodes that had left the inventory had
        their embedded files. On Cassandra, a late write of that rollback could then
        make the bound live again.
      - reverse, rename_namespace - they could watch the old namespace too briefly
        to find an idle client that the store did not show. That happened if a host
        of the store or a pooler was not checked, or if they were resumed beside a
        node that might serve.
      - status - after a store and the old files were restored, it reported no fault
        until a node had repeated timestamps.
      - timestamp_invalidate, kvs_login - in a task of your own, the modules ignored
        a higher timestamp or a second timestamp service in the record.
    fragments:
    - 1.1.0.yml
    release_date: '2027-01-04'
  1.2.0:
    changes:
      breaking_changes:
      - A TimeLock server that an earlier version set up writes up to 500 MB of logs
        a day. The playbook ``timelock_servers`` prints the setting that rotates them.
        A new server gets it from the start.
      - A ``timelock_highest_issued`` that is more than 10^14 above every number that
        the run has read is refused with ``jump-too-large``. To use it all the same,
        give a reason in ``timelock_accept_jump``.
      - A database that was restored or moved since the last run is refused with ``bound-below-record``
        while no node serves on it. Run the repair that the status prints. If nothing
        was lost, give that reason in ``timelock_accept_identity``.
      - A namespace counts as the service's only on better evidence than the nodes'
        files or a copied record. Set ``timelock_adopt_namespace`` for a service that
        was migrated by hand, has no record and is down. You may also need it if the
        database has moved and all nodes were rebuilt.
      - If the timestamp table has a trigger, rule or check, the service's role may
        need ``TEMPORARY`` on the database. That is PostgreSQL's default. The plan
        prints the grant if it is missing.
      - The values ``y`` and ``t`` now mean true in every boolean variable. Some,
        such as ``timelock_lost`` and ``timelock_reverse_opens_store``, took them
        for false.
      bugfixes:
      - A failure names its step by the title that the run has shown, and the nodes
        that do not serve. A failed task without a message is explained by the rest
        of its result.
      - A printed command no longer names a hook or clean-up file that this controller
        lacks. The status names the file (``hook-missing``), and says which option
        to add.
      - A schema whose name has a percent sign works on PostgreSQL, and so does a
        data centre whose name has a quote on Cassandra.
      - A site's own triggers on the handover record, such as an audit, work again
        as with 1.0.0. With 1.1.0, runs failed or were refused. The plan refuses an
        event trigger that would run a service's code as an administrator.
      - Cassandra - the plan of a fence kept asking for a right that was already granted,
        if the name of the old login or of one of its roles began with a slash.
      - Cassandra - with a partitioner that hashes its keys, an outage scans the table
        ``_punch`` once, for about 3 seconds at most. The scans could add 20 seconds.
        A scan that ends at its time limit no longer counts as evidence.
      - Kubernetes - a start of an earlier run that was still at work could scale
        a held workload up. No timestamp went back, since the later run stopped those
        pods.
      - Kubernetes - after a run was killed while it started embedded pods, the next
        run could take those pods for an unknown client (``second-timestamp-service``),
        and left the service down. It now knows them by their addresses.
      - PostgreSQL - a client on a pooler's own host could be missed, if one of the
        pooler's sessions in the database happened to have the same source address
        and port.
      - PostgreSQL - a fence no longer asks that the new login own tables that the
        old one does not own.
      - PostgreSQL - a session whose address is hidden from the run's login no longer
        ends the plan with ``internal-error``. In version 10, the workers of a node's
        parallel query no longer count as unknown clients.
      - The report shows the notes that hold at the end of the run, which the JSON
        has in ``notes`` of ``end``. Its heading no longer counts a failed service
        as migrated, and its "Took" is the time from "Began" to "Ended".
      - The time of a plan, a status or a patch grows in proportion to its input,
        and no longer with the square of it.
      - With ansible-core 2.19.0 to 2.19.3, the playbooks that change services ask
        for 2.19.4. They ended with "Unexpected Exception".
      - '``docs/refusals.md`` has its own remedy for each cause of a code. For three
        codes it gave opposite advice.'
      - migrate - a plan file of 1.0.0 was refused as stale if the service had a template
        and a value of several lines.
      - migrate, resume - a ``timelock_adopt_namespace`` that is a template, or is
        set by the play, counts for all nodes.
      - migrate, resume, status - embedded nodes that are too few to elect a leader
        get ``inventory-node-missing``, with the steps that help.
      - migrate, reverse - ``git apply`` failed for a patch whose change stood next
        to an ordinary value, such as a timeout.
      - plan - a diff no longer masks booleans, timeouts, hosts, paths and other values
        that are no secrets.
      - plan - it no longer refuses nodes whose boolean variables differ only in spelling,
        such as ``yes`` and ``true``.
      - plan - it refuses, before the stop, four things that made a run fail later.
        These are a Java option that would undo the edit, a ``timelock_cleanup_tasks``
        that cannot be loaded, a keyspace with several data centres on which the client
        would not start, and a new server list for which the run could not make the
        handover record.
      - plan - the checks of a start fit an old JDBC driver, which lacks ``targetServerType=primary``
        or SCRAM.
      - plan, rehearse - the expected run includes ``timelock_steady_seconds``, and
        a rehearsal prints the outage that later plans expect.
      - resume, server_list - a wrong port in ``atlasdb_service_ports`` made the run
        stop all nodes of a healthy service together. So did nodes that came up between
        the plan and their turn, also in a rehearsal.
      - resume, server_list - they no longer start nodes on a TimeLock that is below
        the bound which a rollback has set, after the service's tables and files were
        restored from before that rollback.
      - reverse - the advice for a node that was added or rebuilt on TimeLock led
        back to the same screen. ``reverse-multi-node`` now names the nodes that must
        leave.
      - With ansible-core 2.22, printed paths, messages and commands had ``$REDACTED$``
        in place of the end of a run's name, and of each value of ``atlasdb_kvs_overrides``.
      - With ansible-core 2.22, a printed command could act on another inventory, if
        the path in ``ANSIBLE_CONFIG`` contained a value of a vault. Such a command
        now has ``<hidden-by-ansible>`` in that place, and does not run until you replace it.
      - With ansible-core 2.22, runs warned of ``run_once``, and failed for ``localhost``
        if the condition on a playbook's import was not defined there.
      - plan - a node whose Python lacks ``os.memfd_create``, such as conda's, could
        not be checked if its client has a key store.
      - reverse, rename_namespace - a run that is refused for a lost host prints its
        own command again, and not ``resume``.
      - status - ``LAST RUN`` shows how a repair, a start or a change of the server
        list has ended. ``UP`` no longer counts a suspended node.
      - status - a migrated store without a record passed as sound, although the nodes
        had seen a later rollback.
      - status - it raised false alarms for a node that waits on a closed store, and
        for a node that reaches TimeLock at other addresses than the controller.
      - status, plan - no message offers a start or restart by hand that the gate
        would refuse, or says to keep embedded files that would repeat timestamps.
        On a store that was restored under a node, such a restart repeated timestamps.
      - timelock_servers - with ``timelock_server_manager=sls``, a host's ``JAVA_11_HOME``
        no longer replaces the Java that the role has tested.
      known_issues:
      - After several faults in one run, a printed command can be refused, or leave
        a node down until a lost host is back. ``docs/maintainers/simulator.md`` says
        how often the simulator finds that.
      - Version 1.0.0 cannot end a run on a store that a rehearsal has closed. Do
        not go back to it.
      minor_changes:
      - A patch is a plain unified diff. Apply it with ``git apply``, which also notices
        a copy that has changed.
      - The action group ``atlasdb.timelock.node`` lets ``module_defaults`` set ``path``,
        ``service`` and ``service_name`` once for ``client_config``, ``client_config_info``,
        ``node_offline`` and ``node_online``.
      - The handover record has new fields that say what a run has left in the store.
        Earlier versions still read it.
      - The manual is arranged by its readers' tasks. ``docs/first-migration.md``
        shows the whole output of each command, and ``docs/approval.md`` is for whoever
        approves a migration. Screens and reports name its pages by their path.
      - With Ansible's default callback, and those derived from it such as AWX's,
        a wait of more than 5 s says whom the run waits for, and for how long at most.
        The ``ok`` lines of the collection's own tasks are hidden, unless you add
        ``-v`` or set ``display_ok_hosts``.
      - kvs_login_info, node_info - a session says whether the server has asked for
        SCRAM, and ``atlasdb_version`` has the version of PostgreSQL's JDBC driver.
      - migrate - the title of step 5 says that it is the point of no return. With
        ``--check``, the last line names the nodes that would stay down, and ``fleet_plan``
        returns them as ``nodes_staying_down``.
      - migrate, rehearse, reverse - the gate too compares the leader block with the
        inventory, and refuses to give up a rollback that may have sent its reactivation
        of the bound. Only the plan did so.
      - node_info - the option ``timelock_endpoints`` returns ``timelock_addresses``,
        as the service resolves them.
      - plan - it lists what it could not check and what would settle it, once for
        the whole fleet. The JSON has that list in the new key ``unchecked``.
      - plan - it prints the command of a rehearsal first, if the service was never
        rehearsed.
      - plan - on Cassandra it asks for rights on the keyspace ``atlasdb_timelock``
        alone, and no longer for ``CREATE ON ALL KEYSPACES``.
      - status - a row fits 120 columns, and each command stands below the table on
        a line of its own. The JSON has the same keys and values as before.
      - status, plan - a note says so if the store is open, although the last run
        left it closed.
      release_summary: 'Some advice of version 1.1.0 was wrong. Following it could
        make timestamps go back, give two installations one

        namespace, stall AtlasDB''s sweep, run a program on the controller, or make
        a service a superuser. Its plan could also

        hide a change. Each entry of the first section says how to tell, and what
        to do; ``docs/upgrades.md`` has the details.

        Check every service that an earlier version has run on, because a clean ``status``
        does not rule these cases out.


        "Timestamps went back" is the procedure in ``docs/wrong-state.md``.


        Playbooks, variables, modules and JSON of earlier versions keep working, and
        this version finishes the runs that they

        began.

        '
      security_fixes:
      - 1.1.0 could make timestamps go back after a rename. Its manual said that a
        node with the old namespace is mostly turned away, but such a node serves.
        Its status said to make the nodes' files agree, and not which namespace is
        right. To tell, look in the nodes' logs and your deployments for a start with
        the old file since the rename. If you find one, follow "Timestamps went back".
        The plan and the last screen of a rename now say how to rule that out.
      - 1.1.0 could make timestamps go back after a failed stop. It put a new block
        of the bound down to nodes whose stop had only lost its answer, or that had
        no quorum, like one node of two. It then restored the service beside the unknown
        client that had taken the block. To tell, look for a run that failed to stop
        some nodes, and for a job with the embedded file that ran at that time. If
        you find both, follow "Timestamps went back". A run now checks the store's
        sessions before such a restore.
      - 1.1.0 could make timestamps go back after a restore of an embedded service's
        tables, as by ``pg_restore --clean``. The status found no fault, and printed
        the command that starts a node. To tell, find out whether a node was started
        after such a restore, and before the repair ``raise``. If so, follow "Timestamps
        went back". The status now fails with ``bound-below-record``, and prints that
        repair.
      - 1.1.0 could make timestamps go back during the repair ``raise``. A held node's
        file had a checklist for releasing the node by hand, and every line of it
        could be true while the bound was still too low. To tell, find out whether
        somebody put a node's file back after a ``raise`` that failed or was killed.
        If so, follow "Timestamps went back". The held file of a repair now offers
        no release.
      - 1.1.0 could make timestamps go back if a migrated service's database and TimeLock
        were both restored from before its last run. The status asked for the repair
        ``invalidate``, but ``resume`` and ``reverse`` started the nodes without it.
        To tell, look in your reports for the first run after the restore. If it was
        not that repair and started nodes, follow "Timestamps went back". Such a run
        is now refused with ``bound-below-record``.
      - 1.1.0 could make timestamps go back if a rollback with ``timelock_lost`` failed
        while it stopped the nodes. It started them again on TimeLock. To tell, look
        in your reports for such a rollback. If TimeLock ran without its data while
        those nodes were up, follow "Timestamps went back". The nodes now stay held.
      - 1.1.0 could make timestamps go back if it refused the repair ``raise`` or
        ``fast-forward`` after a restore. The last screen then said to start the nodes,
        or to run ``resume``. To tell, look in your reports for a refused repair.
        If a node was started before a later repair succeeded, follow "Timestamps
        went back". The screen now prints the repair again, with what it lacks.
      - 1.1.0 could make timestamps go back in a rollback, if a node had been added
        since the migration. Its advice could give that node a leader block with which
        it became a second leader. To tell, check that every node's file lists all
        nodes under ``leaders``, and has its own ``localServer``. If not, follow "Several
        elections" in ``docs/leader-blocks.md``. The advice now names the node's place
        in the election, or says how it leaves the service.
      - 1.1.0 could make timestamps go back in a rollback that was resumed twice. The
        second resume forgot a node that had left the inventory during the rollback,
        and could start another node with the same ``localServer``. Both could lead
        once the first was back. To tell, check that each node, also one that has left
        the inventory, has its own ``localServer``. If not, follow "Several elections"
        in ``docs/leader-blocks.md``. Such a node now counts until the run has finished,
        or you name it in ``timelock_confirmed_down``.
      - 1.1.0 could make timestamps go back through the repair ``invalidate``. It
        took an embedded process for a client of TimeLock if the node had its new
        file, and a connection to any host on TimeLock's port number, such as 443.
        To tell, check in each node's log that it was restarted with the new file
        before that repair. If a node went on serving embedded beside one on TimeLock,
        follow "Timestamps went back". The connection must now lead to an address
        of TimeLock.
      - A repair by 1.1.0 could let a copy of a database share the original's namespace,
        and so its timestamps and locks. The repair ``raise`` recorded the namespace
        as the copy's own, and the copy's migration was then no longer refused. To
        tell, check whether the files of a repaired copy name the original's TimeLock
        and namespace. If so, roll the copy back if it is migrated, and give it a
        namespace of its own. No run now gives a copy the namespace of a copied record.
      - The advice of 1.1.0 could make a service a superuser of PostgreSQL. If ``postgres``
        owned the tables, as after ``pg_restore --no-owner``, it advised ``GRANT postgres
        TO orders``, and the like for a fence's new login. To tell, list the memberships
        with ``\du`` in ``psql``, or ``\drg`` since version 16. Give the service its
        own tables, and revoke the grant. The plan now prints the least statements
        that supply a missing right.
      - The advice of 1.1.0 to add ``-e timelock_take_over_run=RUN`` could run a program
        on the controller. The service's database login can write that name, and your
        shell or Ansible ran the code in it. To tell, search your shell history and
        CI logs for that option with ``$``, a backtick, ``;`` or ``{{`` in its value.
        If you find one, treat the controller's account and its secrets as exposed.
        A printed command now passes every value as text.
      - The manual of 1.1.0 could lead you to stall AtlasDB's targeted sweep for days.
        It said of ``timelock_highest_issued`` that only too low a number does harm,
        but the sweep steps through every skipped timestamp. To tell, compare the
        numbers in the status with those from before you set that variable. Never
        lower them. Let the sweep finish, and avoid restarting the service meanwhile.
        The plan now says what a jump of more than 10^12 costs, and refuses one of
        more than 10^14.
      - The plan of 1.1.0 could hide a change that ``atlasdb_config_template`` made.
        Its diff lacked a changed line if its old and its new value also stood elsewhere
        in the file, as ``true`` and ``false`` do. To tell, read the migration's patch,
        which has every changed line. If you did not want a change, correct the template
        and the nodes' files. A diff now has every changed line.
      - Version 1.1.0 ran a service's trigger, rule or check on its timestamp table
        as the administrator in ``atlasdb_kvs_overrides``. To tell, list those of
        ``_timestamp``. If you do not trust one, change the administrator's password,
        and review the server's roles and grants. The run now makes such a write as
        the service's role.
    fragments:
    - 1.2.0.yml
    plugins:
      filter:
      - description: For the roles only. Why a task has failed
        name: failure_reason
        namespace: null
      - description: For the roles only. The value of a role variable, in the type
          that its role declares
        name: typed
        namespace: null
    release_date: '2027-01-09'
