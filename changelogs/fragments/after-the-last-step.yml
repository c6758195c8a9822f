---
bugfixes:
  - A rehearsal or a rollback that lost a node after its last step said to type ``migrate.yml``.
    It names ``status.yml``.
