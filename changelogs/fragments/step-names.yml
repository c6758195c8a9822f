---
minor_changes:
  - handover_step - six choices of ``step`` have names that say what they do, such as ``decide`` for ``put_back``. The
    former names keep working.
bugfixes:
  - migrate, rename_namespace - after an automatic rollback, the verdict keeps a reason of ``timelock_accept_unproven``
    that only the last step before the failed start had needed.
