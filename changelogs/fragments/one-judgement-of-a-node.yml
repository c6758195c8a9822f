---
security_fixes:
  - >-
    status, repair - an embedded process under a new file for TimeLock counted as on TimeLock if it had a connection to
    any host on TimeLock's port number, such as 443. The status then offered to invalidate the store under it, and the
    repair did so. Now the connection must lead to an address of TimeLock, as the node resolves it.
bugfixes:
  - >-
    resume, server_list - a wrong port in ``atlasdb_service_ports`` made the run stop all nodes of a healthy service
    together. Now it stops none, and the run and the status name the port. With a wrong health URL it restarts one node,
    and ends there.
  - >-
    resume, server_list, rehearse - nodes that came up between the plan and their turn were stopped together. Now the
    run refuses with ``plan-stale``.
  - >-
    status - a node on TimeLock whose file was touched raised an alarm if it reached TimeLock at other addresses than
    the controller. A suspended node without a health URL was counted in the column UP.
minor_changes:
  - node_info - the option ``timelock_endpoints`` returns ``timelock_addresses``, as the service resolves them.
