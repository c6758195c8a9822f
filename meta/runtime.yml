---
requires_ansible: ">=2.22.0"
action_groups:
  # Those with the same options, for module_defaults: which TimeLock, which store, and which node.
  timelock:
    - fleet_plan
    - timelock_fast_forward
    - timelock_info
  kvs:
    - handover_record
    - kvs_login
    - kvs_sessions_info
    - timestamp_info
    - timestamp_invalidate
    - timestamp_open
    - timestamp_restore
  node:
    - client_config
    - client_config_info
    - node_offline
    - node_online
