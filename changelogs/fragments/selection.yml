---
security_fixes:
  - all playbooks - an import ran although its tags were not selected, so ``site.yml --tags motd`` stopped and migrated
    a service. An import that is not selected now does nothing.
breaking_changes:
  - all playbooks - a call with ``--tags`` runs a playbook only if its import has one of these tags. Leave the option
    out, or add ``all`` to it, when you call one of the collection's playbooks by itself.
bugfixes:
  - all playbooks - a ``when`` on an import that leaves out some hosts, ``--start-at-task`` and a host that has failed
    in an earlier play are refused with that cause. A ``when`` need not be defined for ``localhost``.
  - all playbooks - with ``--start-at-task`` at a task before the import, services that moved side by side took no step.
