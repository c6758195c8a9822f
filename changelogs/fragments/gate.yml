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
  - >-
    status, and every failed run - of the commands that the plan accepts, the one is printed after which the most nodes
    would serve.
bugfixes:
  - >-
    resume, abort - no node is started under the ``localServer`` of a node that may be running and cannot be read.
  - >-
    migrate, resume - a file that is written anew for a node that does not serve keeps its renamed namespace.
  - >-
    resume - a fence that is added to an unfinished migration is refused while an absent node may be on TimeLock with
    the old login.
  - >-
    migrate, resume - a migration goes on after a node with ``initializeAsync`` has waited on the closed store. Its
    timestamps from TimeLock were taken for a contradiction of the bound (``bound-contradicted``).
  - >-
    abort - a rollback is undone even if too few nodes are left to elect an embedded leader.
  - >-
    reverse, resume - the runbook says that lost nodes must be destroyed if the others go on with another leader block,
    or with none. A lost node that came back with its old embedded file could become a second timestamp service.
