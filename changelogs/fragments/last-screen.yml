---
bugfixes:
  - A printed command keeps the SSH options, ``--forks``, ``--timeout``, ``--module-path`` and ``-e`` of the call, and
    an inventory or a user from the environment. A value that may be a secret is left out, and the line above the
    command names its option.
  - A run that is ended by SIGTERM, SIGHUP or a second Ctrl-C says which nodes are down and what to type, also if the
    disk of the reports is full. It names a service that is unfinished with no node down too.
  - After Ctrl-C, a node that still waits in the background for its quorum no longer holds up the next run.
  - "``operator-locked`` says that the run with the lock is suspended, as by Ctrl-Z, and how to wake it."
