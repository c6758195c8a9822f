---
minor_changes:
  - >-
    migrate, reverse, rename_namespace, server_list, rehearse, repair, resume and abort - one set of rules now decides
    every change of the bound and every start of a node, independently of the plan. A node gets a file, and starts, only
    after its timestamp source is written to the handover record. See "How it stays safe".
  - >-
    migrate, reverse, rename_namespace, rehearse, resume and abort - no node is restored or started unless the handover
    record can be written first, also after a failed rollback or rename. The nodes stay held until the store is back
    and you run ``resume`` or ``abort``. The nodes after the canary need one further write.
