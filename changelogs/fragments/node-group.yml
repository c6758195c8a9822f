---
minor_changes:
  - >-
    The action group ``atlasdb.timelock.node`` lets ``module_defaults`` set ``path``, ``service`` and ``service_name``
    once for ``client_config``, ``client_config_info``, ``node_offline`` and ``node_online``.
