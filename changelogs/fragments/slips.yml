---
bugfixes:
  - plan - it refuses more settings that would fail while the service is down. These are a task file or log with nothing
    after its colon, a start timeout or proof age of 0, start and stop commands that need a shell, TLS settings with
    which no client starts, and known clients that are no addresses.
  - plan - it warns of an ``atlasdb_version`` that YAML may have shortened, such as ``0.910`` without quotes.
  - plan - a placeholder may stand for a whole list, such as that of ``leaders``.
  - plan - a password in a URL of TimeLock or of a store was repeated in the refusal.
  - plan, status - a file that Ansible would read as inventory is not made.
  - plan, status - the plan file or status file could overwrite the inventory.
  - plan - it refuses a backup in place of the configuration file, swapped start and stop commands, and a command of
    another node on the same host.
  - plan - a password that YAML read as part of a key, for lack of a space after the colon, was repeated in the refusal.
  - migrate, reverse - ``--tags plan`` ran the whole playbook. It is refused.
  - reverse - ``timelockRuntime`` stayed in a runtime file that had it before the migration, and the node did not start.
  - status - it showed the lock as free where the store was not read.
minor_changes:
  - plan, status - a list of fewer than three TimeLock servers is noted, and so are words of ``-e`` that Ansible
    ignores.
  - status - the command to type keeps the options for login, become and vault.
