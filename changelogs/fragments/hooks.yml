---
bugfixes:
  - atlasdb - a hook that notified a handler of another play ended the run with nodes held. The plan refuses it. The
    handlers of a hook's roles run at the end of that hook, and no longer after the restart.
  - atlasdb - ``task_timeout`` holds for the tasks of hooks and of ``timelock_cleanup_tasks``.
  - atlasdb - ``meta`` with ``end_host``, ``end_batch`` or ``end_play`` in a hook, and a failed ``pause`` or
    ``run_once`` task, left other nodes held. Each now fails the hook on its own node. The plan refuses such a ``meta``.
  - resume, abort - ended well without the hooks and the clean-up that the unfinished run had from a playbook or from
    ``-e``. The printed commands now name those files.
breaking_changes:
  - resume, abort - are refused with ``hook-missing`` if they lack a hook or the clean-up of the unfinished run. To go
    on without one, set its option to nothing with ``-e``.
