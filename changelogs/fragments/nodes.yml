---
minor_changes:
  - node_info - the option ``log_path``, and the results ``cause``, ``seen_before`` and ``restarted_while_held``.
    ``epoch`` has the ``playbook`` of the run that held the node.
  - node_offline - a node that is down with the file that a run put back is proved gone with what that run saw of it.
  - node_online - a node that has gone down since a run started it comes back with its user, limits and environment.
    The variables that may be secrets are kept for that in ``/run`` (``/dev/shm`` without root), until a reboot.
bugfixes:
  - node_offline, node_online - a watchdog or supervisor that restarts a held node was taken for a slow stop, or for a
    process of the old configuration. Its processes are now ended, and the warning or refusal says to pause it.
  - node_online - a failed start quoted older lines of a log that was full, cut, rotated or only touched. It now names
    a full disk, and begins with the most telling line.
  - An immutable file, a read-only mount, a command that cannot be run and a port that is taken each have their own
    remedy.
