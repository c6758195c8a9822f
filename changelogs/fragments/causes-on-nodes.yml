---
minor_changes:
  - The health URL may redirect on the same host, and may want a login (``atlasdb_health_login``) or headers
    (``atlasdb_health_headers``). ``atlasdb_health_ca_path`` has its certificate verified.
  - node_info - returns ``restarts``, ``restarted_at``, ``ended``, ``coming`` and ``start_timeout``, and in
    ``process`` who else has a port of the service.
bugfixes:
  - A full temporary folder on a node is named as that, and not as a wrong Python.
  - A link such as ``current`` that a deployment moves during a run is named, with the release to point it at. If it
    moves before the stop, the node is not stopped.
  - A password that a host has refused, for ``become`` or for ssh, is sent once in a run. It was sent four times,
    which locks an account. A time-out of ``become`` is named as one.
  - A health URL with an IPv6 address and no port is asked at the usual port.
  - An ordinary line of a log is no longer given as the cause of a node that does not serve. Dropwizard's, Palantir's
    and logback's layouts are read with their levels and times. The message says how the process ended, also by the
    kernel for lack of memory, or that there is no cause in the log.
  - A program that has taken the port of a stopped node is named with its number and command, and is not taken for the
    service.
