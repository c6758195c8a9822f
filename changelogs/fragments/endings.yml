---
security_fixes:
  - A run said ``migrated`` and ended with 0 although nodes had died just after their start. Every run now ends by
    reading nodes, store and TimeLock again, and fails unless each node has stayed up.
  - status - a migrated service with a node that is down had ``nothing`` to do. The node, the cause and the command
    that starts it are now named.
  - A failed run called a node ``held, and down`` that somebody had given its old file and started. It also called a
    rollback failed whose node a watchdog had started, and that served.
  - After an automatic rollback a run said that the service serves as before, while a subscriber of its store had
    stopped. The plan and the last lines now have the statements that the subscriber needs.
minor_changes:
  - A failed run ends with the state of each failed service, the cause, and a command that the plan accepts. ``status``
    names the same one, and a second one for a cause that cannot be fixed.
  - The variable ``timelock_steady_seconds`` (30) says how long nodes must have served. A run waits for that after its
    first wave, and at its end.
  - The variable ``timelock_store_timeout`` (60) says how long a step waits for a store that is away.
  - migrate - if TimeLock goes away before any node was on it, the run rolls back without it.
  - rename_namespace - if the first node does not come to serve, the run renames the service back.
  - rehearse - a rolling rehearsal stops the leader last, so that requests stall for one election only. For that
    ``client_config_info`` has the option ``ask_leader``, and ``node_info`` the option ``local_server``.
bugfixes:
  - reverse, rename_namespace - a service whose nodes were down was refused (``node-unhealthy-before``). So was a run
    that was to go on with such nodes, and the end of a rehearsal.
  - reverse - one node that did not start could keep the whole service down. All nodes are now started together.
  - rehearse - a rolling rehearsal was said to cause no outage. Requests stall for an election when the leader stops.
