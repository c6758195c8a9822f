---
minor_changes:
  - node_info - returns ``restarts``, ``restarted_at``, ``ended``, ``coming`` and ``start_timeout``, and in ``process``
    who else has a port of the service.
bugfixes:
  - An ordinary line of a log is no longer given as the cause of a node that does not serve. Dropwizard's, Palantir's and
    logback's layouts are read with their levels and times. The message says how the process ended, also by the kernel
    for lack of memory, or that there is no cause in the log.
  - A program that has taken the port of a stopped node is named with its number and command, and is not taken for the
    service.
