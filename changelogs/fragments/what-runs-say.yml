---
bugfixes:
  - >-
    The plan's estimate of an outage comes only from earlier runs that took the same procedure without a fault, and
    found the service as it is now. That of a workload that was never timed includes the grace period of its pods.
  - >-
    Every run that has stopped a node says how long the service was down, also one that has put it back, has rolled it
    back, or has left it down.
  - >-
    An outage ends with the first timestamp, however long the run waits for another node.
minor_changes:
  - >-
    The report has each node's own time down (``node_times``), and what the run has noticed of a workload
    (``warnings``).
  - >-
    A run that leaves a service serving in part says where its store is, which nodes are missing, and why (``in_part``
    and ``missing`` in the report). A workload is called down only if no pod serves.
  - >-
    ``status.yml`` tells starting, restarting, hung, unhealthy and dead nodes apart (``conditions``). It says ``wait``,
    and names no command, while nodes are only starting.
