---
bugfixes:
  - plan - it refuses more settings that would fail while the service is down. These are a task file or log with nothing
    after its colon, a start timeout or proof age of 0, start and stop commands that need a shell, TLS settings with
    which no client starts, and known clients that are no addresses.
  - plan - it warns of an ``atlasdb_version`` that YAML may have shortened, such as ``0.910`` without quotes.
  - plan - a placeholder may stand for a whole list, such as that of ``leaders``.
  - plan - a password in a URL of TimeLock or of a store was repeated in the refusal.
  - plan, status - a file that Ansible would read as inventory is not made.
minor_changes:
  - plan, status - a list of fewer than three TimeLock servers is noted, and so are words of ``-e`` that Ansible
    ignores.
  - status - the command to type keeps the options for login, become and vault.
