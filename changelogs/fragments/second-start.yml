---
bugfixes:
  - A start that hangs with a probably outdated variable of the last process is stopped and repeated without it. A Java
    path that is gone is not passed to a start script that sets its own.
  - A systemd unit starts even if neither the hold's drop-in nor its marker can be removed. A warning names the file to
    remove before the next reboot.
  - The cause of a failed start is found in a JSON log with renamed fields, keeps the end of a long error, and quotes a
    logged error when the health check times out.
minor_changes:
  - The held file of a migration, rehearsal or repair has a checklist for restoring the nodes when no playbook can run.
    That of ``server_list`` no longer offers a release by hand.
