---
bugfixes:
  - >-
    status - after a restore of an embedded service's tables beside the handover record, as by ``pg_restore --clean``,
    the status could print the command that starts a node, and that start repeated timestamps. It now fails with
    ``bound-below-record`` and prints the repair ``raise``. If you started a node after such a restore without that
    repair, follow 'Timestamps went back' in the runbook.
  - >-
    repair - the held file of ``raise`` had the checklist of a migration, and a release by that list repeated
    timestamps. It now offers no release. If you released a node by hand after a ``raise`` that did not finish, follow
    'Timestamps went back' in the runbook.
  - >-
    status, plan - no message offers a start by hand that the gate would refuse, as beside an unknown client, or beside
    a lost node that no run has seen. The message says what is in the way.
  - >-
    status, plan - advice to restart a running node, as without a Java option, begins with "Restart no node yet" and
    the reason if the gate would refuse that start. On a store that was restored under the node, the restart repeated
    timestamps.
  - >-
    status - a migrated store without a record, beside files for TimeLock, passed as sound although the nodes had seen
    a later rollback. The status now asks for the repair ``invalidate``.
  - >-
    status, resume, reverse, server_list - if a migrated service's store was restored from before its last run, and
    TimeLock with it, ``resume`` started the nodes, and the status offered a rollback. Both repeated timestamps. While
    no node serves on TimeLock, such a store now gets ``bound-below-record`` until the repair ``invalidate`` has run, or
    ``timelock_accept_identity`` gives a reason. If you ran another playbook in place of that repair after a restore of
    both, follow 'Timestamps went back' in the manual.
  - >-
    resume, server_list - these no longer start nodes on a TimeLock that is below the bound which a rollback has set,
    after the service's tables and files were restored from before that rollback (``timelock-behind-backup``).
  - >-
    plan, status, resume - with an unfinished run, a session whose address PostgreSQL hides from the run's login no
    longer ends the plan with ``internal-error``. It counts as an unknown client's.
  - >-
    status, plan - if a closed store was restored from before the migration, a note said "Keep the nodes' embedded
    files", although the nodes were on TimeLock and a start with those files would repeat timestamps. The note is gone.
minor_changes:
  - >-
    status, plan - a database that was restored or moved since the last run counts against the start of an embedded
    node, until a node serves on it, the repair ``raise`` has run, or ``timelock_accept_identity`` gives a reason.
  - >-
    status, plan - a note says so if the store is open, although the last run left it closed.
  - >-
    handover record - the new fields ``seen_bound`` and ``left_closed`` say what a run has left in the store. Earlier
    releases still read the record.
