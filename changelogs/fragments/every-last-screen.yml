---
minor_changes:
  - A run of ``timelock_servers`` that fails or is interrupted, and any run that is interrupted before its first
    effect, has a last screen too.
  - Plan, status and report in JSON name the options that their commands lack, in ``options_to_add``. The report has
    the command that takes a failed service back, in ``other_command``.
  - The status names no command for a service whose lock is held by a run that is seen to be alive.
