---
release_summary: |
  Version 0.5.0 could make timestamps go back, and could run on the wrong fleet. Each of the first nine entries below
  gives one such history, how to tell whether it happened to you, and what to do. In this version the handover record
  keeps every node, a rollback closes the store to a client's own migration, and a run stays with its fleet. Records in
  stores and on nodes keep their format. ``docs/upgrades.md`` has the upgrade steps.

  The entries name the files that each run has left in ``timelock_report_dir``, which by default is beside the
  inventory. ``RUN.jsonl`` is the journal, and ``RUN.json`` is the report. In a report, ``playbook`` is at the top, and
  the other keys are below ``services.NAME``. Run ``status`` first, since it writes the missing report of a killed run.

  If ``status -e timelock_history_hours=HOURS`` reports ``timestamps-went-back``, take that as confirmation. A clean
  result rules nothing out, because clients record only one timestamp a minute. Where an entry depends on logs that are
  gone, nobody can tell any more, and the data of that time is suspect. To *treat the data as damaged*, stop all nodes
  of the service, restart none, back up the store, and follow the runbook's section for ``timestamps-went-back``.

security_fixes:
  - >-
    0.5.0 could make timestamps go back after a rename that missed a node. If a node was down and had left the
    inventory, as in a dynamic inventory, ``rename_namespace`` ended with 0 and did not mention it. When that node
    started again, it took timestamps from the old namespace, below those of the other nodes. To tell, compare ``nodes``
    in the rename's report with ``nodes`` in the reports before it. Put a missing node back into the inventory without
    starting it. ``status`` reports ``config-drifted`` while the node has the old namespace. If its log shows that it
    served with that file after the rename, treat the data as damaged. Otherwise give it the new namespace before it
    starts. A rename is now refused until such a node is back, or is named in ``timelock_confirmed_down``.
  - >-
    0.5.0 could make timestamps go back after a rollback, when the file for TimeLock was deployed again, as by the next
    ``helm upgrade`` or by configuration management. The first node that started with it migrated the store by itself,
    while the others still issued embedded timestamps. ``status`` then called the service ``migrated``. It now reports
    ``invalidated-after-rollback``, until a later migration or rollback has finished. After that, look for a report with
    ``store`` ``invalidated`` that directly follows one with ``end.outcome`` ``reversed``. If the logs show that the
    first node started on TimeLock before the last embedded one stopped, treat the data as damaged. Every rollback, also
    an automatic one, now closes the store, so that such a start fails and the other nodes keep serving.
  - >-
    0.5.0 could make timestamps go back by aborting a migration whose first node it had forgotten. The migration was
    killed after a node had started on TimeLock, and that node then failed and left the inventory. ``abort`` was rightly
    refused, but an interrupted ``resume`` removed the node from the record, and a second ``abort`` rolled the service
    back. When the node started again, it migrated the store by itself while the others served. To tell, take each
    report of ``abort.yml`` with ``end.outcome`` ``reversed``. The migration's journal has lines with
    ``"effect": "start"``. Check that each ``node`` of these lines is among that report's ``nodes``. If one is missing,
    put it back into the inventory without starting it. If its log shows a start on TimeLock since the abort, or
    ``status`` reports ``invalidated-after-rollback``, treat the data as damaged. Otherwise give it its embedded file
    before it starts. The record now keeps every node that may still run.
  - >-
    0.5.0 could make timestamps go back by aborting a rename whose first node was lost. The rename was killed after a
    node had served on the new namespace, and that node was destroyed and left the inventory. ``abort`` with
    ``timelock_accept_unproven`` was refused at first, but each attempt took a timestamp, until one was accepted. It
    started the other nodes on the old namespace, below what the lost node had issued. ``status`` cannot rule this out
    afterwards. To tell, look for a report of ``abort.yml`` with ``end.outcome`` ``put back`` that follows a rename
    whose journal has a line with ``"effect": "start"`` and ``"step": "restart_first"``. Treat the data as damaged,
    unless a log proves that this line's ``node`` never served on the new namespace. ``abort`` now renames back, above
    the new namespace, and repeating a command no longer overcomes a refusal.
  - >-
    0.5.0 could make timestamps go back by allowing a held node to be released by hand during a rename. The rename was
    killed before the first start, a node became unreachable, and somebody released it at its console as its held file
    allowed. ``resume`` started the other nodes on the new namespace, while that node used the old one. No run records a
    release by hand. To tell, look for a node in ``end.missing`` of the report of that ``resume``, and read its log.
    ``status`` reports ``config-drifted`` only while that node still has the old namespace. If the node served on the
    old namespace after another had started on the new one, treat the data as damaged. The file that held a node for a
    rollback allowed a release too, so check such a node in the same way. These files now forbid a release by hand, and
    the sessions of such a node stop the run.
  - >-
    0.5.0 could make timestamps go back by starting nodes beside a second timestamp service. While the nodes were
    stopped for a migration, another client, such as a backup job with a copy of the old file without the leader block,
    began to issue timestamps from the store. The run failed with ``kvs-session-open`` and restarted the nodes beside
    that client, and ``status`` ended with 0. ``status`` cannot show this afterwards. To tell, look for a report with
    ``end.failure.code`` ``kvs-session-open`` and ``end.left`` ``put back``. If ``end.numbers`` has a ``bound`` above
    ``end.ts``, a client issued timestamps while all nodes were down. If ``end.ts`` is null, only that client's log can
    tell. ``end.failure.found`` has its address. Stop a client that issued timestamps, and treat the data as damaged
    unless it ended before the nodes started. The nodes now stay held, and both the run and ``status`` report
    ``second-timestamp-service``.
  - >-
    0.5.0 could run on the wrong fleet when a printed command was typed as printed. The command lacked the
    ``ANSIBLE_CONFIG`` and ``KUBECONFIG`` of its call. So it could stop and migrate the services of the default
    environment, and leave the intended ones unfinished. That migration had all its checks, so the harm is an unplanned
    outage and move. To tell, run ``status`` in every environment, and look in ``LAST RUN`` for a run that nobody meant
    to make there. A run's name begins with its time in UTC, and its report has the user in ``by.user``. Either keep
    that service on TimeLock and update whatever deploys its configuration, or roll it back with ``reverse``. Finish the
    intended service with ``resume``. A printed command now repeats the variables and tags of its call.
  - >-
    0.5.0 could run on the wrong fleet when somebody typed ``kubectl config use-context`` during a run, and the
    inventory had no ``atlasdb_kubernetes_context``. The run continued with the workload of the same name in the other
    cluster, and wrote its Secret there. The intended workload stayed down, although the screen said "is up". Reports do
    not record the context. To tell, run ``status`` for each cluster, which now names a workload that is still
    held. Also look for a Secret ``atlasdb-timelock-KIND-NAME`` beside a workload that no run was meant for. Release a
    held workload with ``resume`` or ``abort``. Delete such a Secret only when its workload serves with its own
    configuration. A run and its printed commands now keep the cluster, namespace and workload of the plan.
  - >-
    0.5.0 could run on the wrong fleet when your playbook imported one of the collection's with tags. The import ran
    even if its tags were not selected, so ``site.yml --tags motd``, or a plain run of an import with the tag ``never``,
    stopped and migrated the services and ended with 0. That migration had all its checks, so the harm is an unplanned
    outage and move. Reports do not have the tags of the call. To tell, compare ``LAST RUN`` in ``status``, and the
    times in the names of the reports, with the runs that you intended. Either keep such a service on TimeLock and
    update whatever deploys its configuration, or roll it back with ``reverse``. An import that is not selected now does
    nothing.
  - All playbooks - a password in ``-e ansible_become_exe``, in a ``ProxyCommand`` that failed, or in a URL of
    ``timelock_server_urls`` could reach the screen and the report. Search your reports and job logs for such a
    password, and change it if it is there. The secrets of a call are now hidden, also where another program repeats
    them.
  - Kubernetes - a restart could make an autoscaler add a second embedded pod without a leader block, and timestamps
    went back. The plan now refuses such an autoscaler, also that of the workload's owner, and ``status`` reports two
    such pods.
  - Kubernetes - a rollback or an abort could start several replicas with an embedded file that has no leader block, if
    that file was already back or the workload was scaled after the plan.
  - abort, reverse - these enabled the old login again although a fence had shut out a second timestamp service. That
    now needs ``timelock_accept_unproven``, and a run that fails keeps the nodes held.
  - reverse, resume - a rollback could give several nodes embedded files without a leader block, so that each issued its
    own timestamps. That happened if a service of one node had grown on TimeLock, or if unreachable nodes came back. It
    is now refused (``reverse-multi-node``), and ``status`` no longer prints the start of a second such node.

breaking_changes:
  - A call with ``--tags`` runs a playbook only if its import has one of those tags. Leave the option out, or add
    ``all`` to it, when you call one of the collection's playbooks directly.
  - A rollback leaves the store closed to a client's own migration, and earlier versions refuse a closed store. Upgrade
    all controllers together, or set ``timelock_reverse_opens_store=true``.
  - Check each service that 0.5.0 has run on against the entries above.
  - resume, abort - these are refused with ``hook-missing`` if they lack a hook or the clean-up of the unfinished run.
    The printed commands include them. To continue without one, set its variable to nothing with ``-e``.
  - timestamp_info, timestamp_restore - a closed store is now ``active``, without a ``code`` or a ``backup``. It used to
    be ``ambiguous``. ``guarded`` distinguishes it from an open store.

major_changes:
  - The handover record keeps every node that may still run, also after it has left the inventory. The new
    ``timelock_confirmed_down`` confirms by name that a node is down, and waives no other proof.
  - The manual is rewritten in plain English. It has a glossary, and a checklist for before, during and after a
    migration.

minor_changes:
  - A failed start has a ``cause_kind`` beside its ``cause``, in the report and in the result of ``node_online``.
    ``node_info`` returns it as ``cause.kind``. The last screen shows the cause first, on one line.
  - A run on hosts leaves its change of the configuration as ``RUN.HOST.patch`` beside the report, as a run on a
    workload does. Apply it to the source from which you deploy that configuration. ``handover_report`` returns those
    files in ``patches`` and the lines that name them in ``patch_lines``. ``node_info`` returns ``last_change``.
  - A successful run repeats its verdict below the recap, and shows the title of its seventh step before the first
    start.
  - Ansible's default callback no longer shows the collection's skipped tasks, includes and ``set_fact`` tasks, unless
    the call has ``-v`` or sets ``display_skipped_hosts`` or ``display_ok_hosts``. Tasks that were called "Refuse unless
    ..." are now called "Check that ...".
  - If a release of ansible-core moves a private name that the collection uses, only the feature that needs it is lost.
    The plan then refuses ``timelock_side_by_side`` or hooks with ``controller-requirements``, while ``resume`` and
    ``abort`` warn and continue. The collection no longer changes how ansible-core 2.19 waits for a free fork.
  - JSON - the report and the result of ``fleet_plan`` give the kind of each note in ``note_kinds``. Some refusals name
    their subject in ``concerns``.
  - Kubernetes - ``atlasdb_kubernetes_paused`` accepts any owner of the workload or of its configuration.
  - Kubernetes - a file that an init container renders from a template can be migrated. The new
    ``atlasdb_kubernetes_templates`` names the template if the file names do not identify it.
  - Kubernetes - several workloads of one service may share a ConfigMap or Secret, and a suspended Job or CronJob may
    mount it too.
  - Kubernetes - the plan checks by server-side dry runs that the cluster accepts each write of the run and of its
    rollback, and the pod that is to start. A login that may not create pods gets a warning.
  - The new ``atlasdb_health_timeout`` (``service.health_timeout`` in the modules) sets how long an answer of the health
    URL may take.
  - The plan says which nodes will stop and for about how long, in place of "Expected outage". It also says how a long
    query on a PostgreSQL standby would delay the invalidation.
  - The plan's columns ``STORE`` and ``STATE`` are now headed ``BACKEND`` and ``STORE``, so that ``STORE`` means the
    same as in ``status``. The JSON is unchanged.
  - handover_record - the new ``sides`` and ``planned_sides`` write each node's timestamp source together with the lock.
  - handover_step - six choices of ``step`` have clearer names, such as ``decide`` for ``put_back``. The former names
    keep working.
  - node_online - the new ``was_healthy`` repeats a refused login to the health URL after 30 seconds.
  - timestamp_invalidate, timestamp_restore - both accept a closed store. Raising its bound keeps it closed.

bugfixes:
  - A Dropwizard service that crashes once no longer counts as restarted twice.
  - A health URL that refuses a correct login early in a start no longer fails that start. The login is sent again when
    ``atlasdb_start_timeout`` has passed. A login that gets 403 is no longer repeated at each poll.
  - A printed command finds the collection if it is in ``collections`` beside your playbook.
  - A process that a wrapper script started at the moment of its stop could outlive the stop and take the service's
    port.
  - A runtime configuration that cannot be parsed is no longer reported under the path of the install configuration.
  - A workload's patch had wrong line numbers below a secret of several lines, and left out a line in which only a
    password had changed.
  - A wrong password for ``become`` is sent only once, with every method of ansible-core and community.general. The
    message names the cause, such as a user who is not in sudoers.
  - An exception in the planning of one service now refuses only that service (``internal-error``).
  - Hooks - ``meta`` with ``end_host``, ``end_batch`` or ``end_play``, and a failed ``pause`` or ``run_once`` task, left
    other nodes held. Each now fails the hook on its own node only, and the plan refuses such a ``meta``.
  - Hooks - ``task_timeout`` now applies to the tasks of hooks and of ``timelock_cleanup_tasks``.
  - Hooks - notifying a handler of another play ended the run with nodes held. The plan now refuses that. The handlers
    of a hook's roles run at the end of that hook, and no longer after the restart.
  - Imports - a ``when`` that leaves out some hosts, ``--start-at-task``, and a host that has failed in an earlier play
    are refused with that cause. With ``--start-at-task`` before the import, services that moved side by side took no
    step.
  - Kubernetes - ``status`` and ``resume`` crashed on a workload that was held without an unfinished run. ``resume`` and
    ``abort`` now release it.
  - Kubernetes - a Deployment that was paused during a run stayed down. The run now resumes it.
  - Kubernetes - a pod that was evicted between the plan and the stop is reported as replaced (``plan-stale``), and no
    longer as lost.
  - Kubernetes - a rollback was refused with ``proof-missing`` if the cluster had created no pod for the failed start.
  - Kubernetes - after a deployment had brought the old file back, ``status`` told you to stop the pods that served on
    TimeLock. It now names each pod's timestamp source, and prints a command that repairs the file without an outage.
  - Kubernetes - the advice for an immutable ConfigMap led to a change that the API refuses. The advice for
    ``timelock_via_kubernetes`` behind a proxy did not name the proxy.
  - PostgreSQL - the check of statements in step 1, also in a rehearsal, took a lock that standbys replay. It could
    cancel a long query on a standby, and with ``remote_apply`` it delayed commits by up to 30 s. If there are standbys,
    the check now uses a temporary copy of the table.
  - Report - the page of a killed run no longer mentions a cause to fix (``interrupted`` in the JSON). The page of a
    resumed run says from when its seconds count. A history of timestamps that was not checked is always listed.
  - The callback ``progress`` no longer prints Ansible's "Pausing for" lines.
  - The cause of a failed start is now the root of a stack trace, also in Dropwizard's layouts, or the key that
    Dropwizard refuses. A line of a request log is never the cause, and ``OOMKilled`` comes before a pod's log.
  - migrate - the third node is tried after two have failed for different causes. A node that hangs with its embedded
    file is migrated even while another node is absent.
  - migrate, rename_namespace - after an automatic rollback, the verdict could lack the reason that was given in
    ``timelock_accept_unproven``.
  - migrate, resume - a new fence is refused if it would shut out an absent node that is on TimeLock. Another namespace
    is refused once an unfinished migration has let nodes start.
  - resume - adding a fence to an unfinished migration was refused for a role ``None``. A rehearsal that held a file for
    TimeLock was accepted by the plan and then failed, and is now refused.
  - resume, abort - these ended with 0 without running the hooks and the clean-up that the unfinished run had from a
    playbook or from ``-e``.
  - resume, abort - these left all nodes down if a node was lost during a rollback or a rename, if a run had only taken
    the lock, or if a host was replaced or renamed. They now start the other nodes.
