---
security_fixes:
  - >-
    migrate, status - without ``atlasdb_health_url``, a node that ran and did not serve was called up, and its service
    migrated. A client that waits (``initializeAsync``) or has no leader is now recognized, on hosts and in pods, and
    the cause is taken from its log. Any other node without a health check is called ``unverified``.
  - >-
    status - the rows that a waiting node writes to ``_punch`` after a rollback raised ``timestamps-went-back`` and
    ``store-reactivated``. They now get a note, and the advice is to restart the node with its embedded file.
bugfixes:
  - >-
    reverse, migrate, rename_namespace - a run waited only 15 s for the first timestamp, whatever
    ``atlasdb_start_timeout`` said. It then called a good rollback failed, and gave too short an outage.
  - >-
    rehearse, server_list, abort - without ports and a health URL, a node counted as started as soon as it had a
    process, so a restart in turn could stop all nodes. A start now waits for the ports that the node had before.
  - >-
    plan, migrate - without ``atlasdb_service_ports``, a service was migrated although others took their timestamps from
    it. The ports on which its nodes listen now count.
minor_changes:
  - status - the JSON has the key ``unverified``, and the condition ``waiting``.
  - node_info - returns ``obstacle``.
