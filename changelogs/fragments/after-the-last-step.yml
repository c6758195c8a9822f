---
bugfixes:
  - A rehearsal or a rollback that lost a node after its last step said to type ``migrate.yml``. It names
    ``status.yml``, as does every playbook that was not asked to migrate.
  - A rename of a service that had never had embedded timestamps was not put back when a second run of it failed.
