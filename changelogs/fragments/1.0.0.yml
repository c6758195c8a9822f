---
release_summary: |
  This is the first stable release. From here on the collection follows semantic versioning: only a new major version
  may break what is public. Playbooks, variables, modules and JSON of 0.1.0 to 0.6.0 keep working, and this version
  finishes the runs that they began.

  Version 0.6.0 and older could make timestamps go back, write a wrong file, or break backups. The first five entries
  below give those cases. For each of them, ``docs/upgrades.md`` says how to tell whether it happened to you, and what
  to do. Check every service that an earlier version has run on: a clean ``status`` does not rule them out.

  In this version one small gate decides every step that could let a timestamp go back, and the plan tries what a start
  needs before it stops a service.
security_fixes:
  - >-
    0.1.0 to 0.6.0 could make timestamps go back by starting embedded nodes that each led themselves. A rollback,
    restore or rehearsal started several nodes or pods if each had any leader block, even if the blocks named only the
    node itself, had the same ``localServer``, or had different ``leaders``. ``status`` raised no alarm. Nodes now start
    together only if one election covers them and any node that cannot be read. ``status`` reports several elections as
    ``second-timestamp-service``.
  - >-
    0.1.0 to 0.6.0 could stop backups of PostgreSQL from working. After any run, even a rehearsal, ``pg_dump`` failed
    with ``permission denied for schema atlasdb_timelock`` for every login that could not read that schema. Every login
    may now read the handover record. For a record of an earlier version, ``status`` prints the statements that mend it.
  - >-
    0.4.0 to 0.6.0 could lead you to a second embedded pod, so that timestamps went back. That happens in each rollout
    of a Deployment with one embedded pod, unless its strategy is ``Recreate``. The manual's first step, deploying the
    trust store, was such a rollout. So was deploying a chart with a rollback's patch, which lacked the strategy. The
    manual now asks for ``Recreate`` first, and a rollback's last screen and patch say all that the chart needs.
  - >-
    0.4.0 to 0.6.0 could write a wrong file through their patches, on workloads and, in 0.6.0, on hosts.
    ``RUN.HOST.patch`` had no context. So ``git apply``, or ``patch`` on a copy with one more line, could put a block
    under another key and report success. A patch now gives the right file or fails, with both programs.
  - >-
    0.6.0 could make timestamps go back by opening a closed store beside a waiting node. After a rollback, a node with a
    file for TimeLock and ``initializeAsync: true`` stayed up. When ``timestamp_restore`` or
    ``timelock_reverse_opens_store`` opened the store, that node migrated it while the others served. A store is now
    opened only after its table ``_punch`` has shown that no client waits (``kvs-client-waiting``).
  - >-
    Kubernetes - if a single embedded pod was deleted just before the hold, it could serve beside its successor, and the
    run said only "migrated". To tell, compare the logs of the last two pods before the run. A run now names such pods.
  - >-
    The manual and some messages advised steps that could start a second timestamp service, and now give safe ones. They
    were to add TimeLock to a template that is deployed before the run, to copy another node's embedded file, and to go
    on with another leader block while a lost node could come back. The ``kubectl`` command that ``status`` printed for
    an undone rollback could also give the embedded file to several replicas. If you took such a step, check in the logs
    that no two timestamp services ran at once. If they did, follow "Timestamps went back" in the runbook.
  - >-
    migrate - a fence or a hook was left out if its variable was misspelt, or set in ``group_vars/`` beside the
    importing playbook. The key ``fence`` in an earlier run's report shows whether it had its fence. The plan now
    refuses such a service.
  - >-
    migrate, status - without ``atlasdb_health_url``, a node that ran and did not serve was called up, and its service
    migrated. Run ``status`` again. It now recognizes a client that waits (``initializeAsync``) or has no leader, and
    calls any other node without a health check ``unverified``.
  - >-
    reverse - dropping ``last_allocated`` from a closed PostgreSQL table, as AtlasDB's error suggests, lost the bound.
    If you did that, follow "Repair the bound by hand" in the runbook, or "Timestamps went back" if a node has started
    on TimeLock since. The table now keeps a copy of the bound, and has a comment that says what to do. The next run
    that takes the lock adds both to a table that 0.6.0 has closed.
  - >-
    status - a store that was restored from another installation's backup got advice from that installation's record,
    such as to use its namespace. It is now reported as a copy (``store-copied``, or a note).
  - >-
    status - a node that waited on a closed store raised the false alarms ``timestamps-went-back`` and
    ``store-reactivated``. It now gets a note, with the advice to restart it with its embedded file.
breaking_changes:
  - Check each service that an earlier version has run on, as ``docs/upgrades.md`` describes.
  - >-
    Upgrade all controllers together. Version 0.6.0 refuses a PostgreSQL store that this version has closed, or has
    locked while it was closed (``bound-ambiguous``).
  - >-
    Without ports and a health URL, a start now waits for the ports that the node had before. Allow for the whole start
    in ``atlasdb_start_timeout``.
  - >-
    reverse, rehearse - these are refused before the stop if one election does not cover the embedded nodes. A restore
    starts the nodes of one election, and leaves the others held. See "Several elections" in the runbook.
  - >-
    timestamp_restore - opening a closed store now takes 90 s, unless nobody has a session. Raise the new option
    ``idle_seconds`` if your service sets ``punchIntervalMillis``. A run waits ``timelock_idle_seconds``.
major_changes:
  - >-
    One gate now decides every change of the bound and every start of a node, whatever the plan says. A node gets a file
    and starts only after its timestamp source is in the handover record. So nodes stay held while the store cannot be
    written, until you run ``resume`` or ``abort``. See ``docs/how-it-stays-safe.md``.
  - >-
    The plan tries what a start needs, such as the login in each node's file, and refuses with the new code
    ``node-would-not-start``. A service that served on old sessions, as after a rotated password, used to be stopped and
    could not start again. A rollback also checks the password of a login that a fence has disabled.
minor_changes:
  - >-
    Messages, reports, plays and tasks use the words of the glossary, and each refusal and note says what to do. The
    plan's columns ``PROOFS`` and ``WOULD`` are now ``DETECTED`` and ``ACTION``, and the status's ``AGREE`` is
    ``CONSISTENT``. ``UP`` may read ``2/2 unverified``. A script that reads the screen may need a change. Existing codes
    and the documented JSON keys are unchanged.
  - >-
    Every playbook ends below Ansible's recap with its verdict or its refusal, and repeats its warnings on variables and
    workloads there. A refusal is shown once, as text, and ``-v`` still shows the whole result.
  - >-
    After a failure, the printed command is the one after which the most nodes would serve. The alternative says what it
    does, and which serving nodes it stops.
  - The general note on unlisted poolers is now only in the report and in JSON.
  - >-
    The held file of a migration, rehearsal or repair has a checklist for restoring the nodes when no playbook can run.
    That of ``server_list`` no longer offers a release by hand.
  - The manual says which files you may remove when nobody will roll back.
  - The plan warns of the collection's variables in ``vars`` or ``vars_files`` of another play, which no run uses.
  - Nodes with the same change share one patch. The others' ``RUN.HOST.patch`` are links to it.
  - >-
    In a clone, ``make test-real`` runs the main procedures against the real TimeLock server and AtlasDB client, from
    jars that you give it.
  - "``ansible-doc -t role`` lists the procedures as entry points, each with its main variables."
  - >-
    node_info - returns ``obstacle``, ``start_obstacles`` and ``overrides_tls_stores``. The option ``service`` of the
    node modules takes ``atlasdb_version``.
  - status - the JSON has the new key ``unverified``, and the new condition ``waiting``.
bugfixes:
  - >-
    A failed clean-up no longer keeps a host or a Deployment down. The run warns of what is left.
  - >-
    A start failed or hung with an outdated variable of the last process, such as the ``JAVA_HOME`` of a replaced JDK.
    It is now repeated without such variables, and a failed start names those that the run has supplied.
  - >-
    Kubernetes - a rule that lets only controllers create pods is no longer refused. If the login may impersonate the
    controller, the plan repeats the dry run in its name. Otherwise any rule that rejects the pod is only a warning.
  - >-
    A proxy on a node's own host could cause ``kvs-session-open`` before the stop, if one of its sessions had a source
    port that the node used too. The node's other sessions were then taken for those of a forgotten node.
  - Kubernetes - a Secret that the login cannot read causes one refusal, which names it.
  - >-
    Kubernetes - a pod that may have read either file is called unknown, and ``migrate`` keeps it if it is ready. The
    printed command that starts a workload needs only the manual's Role.
  - >-
    Printed commands work as printed. They keep ``timelock_confirmed_down``, name a dead run in
    ``timelock_take_over_run``, and cover a whole service that ``--limit`` has split. A rename gets one for each
    service.
  - >-
    The cause of a failed start is found in a JSON log with renamed fields, keeps the end of a long error, and is not
    hidden by a health check's timeout. A pod's configuration path is no longer masked in it.
  - >-
    The report has the same fresh timestamp as the screen, and its heading counts a service that lacks only some nodes.
    A run names a node that gets no patch because it could not be read at the end.
  - abort - a rollback is undone even if too few nodes are left to elect an embedded leader.
  - >-
    migrate - a node that was broken before the first run blocked the migration while its host answered. With
    ``timelock_confirmed_down`` it stays held, and the other nodes move.
  - >-
    migrate - without ``atlasdb_service_ports``, a service was migrated although others took their timestamps from it,
    and a first node that hung failed the whole migration.
  - >-
    migrate - on an Aurora whose catalog does not list ``aurora_version``, the first step could lock the timestamp
    table. The correction has not been tried on Aurora.
  - >-
    migrate, resume - a migration goes on after a node with ``initializeAsync`` has waited on the closed store. A file
    that is written anew for a node that does not serve keeps its renamed namespace.
  - >-
    migrate, reverse, rename_namespace - a run waited only 15 s for the first timestamp, whatever
    ``atlasdb_start_timeout`` said. It then called a good rollback failed, and gave too short an outage.
  - plan - the table says that a run would refuse a service while other clients use its store.
  - plan, status - a vault of a host outside ``--limit`` no longer ends the run. A warning names the file.
  - >-
    rehearse, server_list, abort - without ports and a health URL, a node counted as started as soon as it had a
    process, so a restart in turn could stop all nodes.
  - >-
    resume - a fence that is added to an unfinished migration is refused while an absent node may be on TimeLock with
    the old login.
  - status - the playbook fails on ``internal-error``.
known_issues:
  - >-
    Kubernetes - if a rule against updates of pods comes after the stop of a StatefulSet, it stays down until that rule
    is lifted. The last screen names the rule, and prints the command to type then.
