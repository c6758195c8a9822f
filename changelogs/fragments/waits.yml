---
minor_changes:
  - >-
    With Ansible's default callback, and those derived from it such as AWX's, a wait of more than 5 s prints a line for
    each service, and again every 15 s. It says whom the run waits for, since when, and for how long at most.
  - >-
    The default callback no longer shows the ``ok`` lines of the collection's own tasks, unless they have a warning.
    ``-v`` or ``display_ok_hosts`` shows them. A good result is printed once, below the recap.
  - >-
    migrate - the title of step 5 says that it is the point of no return.
  - >-
    plan - for a service that was never rehearsed, it prints the command of the rehearsal before that of the migration.
  - >-
    plan - with ``--diff``, only the diff stands above the recap. The plan itself is printed once, below it.
  - >-
    progress - in a file, a wait gets a line after 5 s and then every 15 s. It names an unavailable store, and has the
    limits of workloads and of TimeLock's servers.
bugfixes:
  - >-
    plan - the expected run left out ``timelock_steady_seconds``. The printed time now has it, and ``run_seconds`` has
    the wait between the first wave and the second.
  - >-
    The report's "Took" is the time from "Began" to "Ended". It was that of the steps alone, which the report now
    shows beside it.
  - >-
    rehearse - the result has the outage that later plans expect, and says why it differs from the rehearsal's own.
