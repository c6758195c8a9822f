---
security_fixes:
  - all playbooks - an import ran although its tags were not selected, so ``site.yml --tags motd`` stopped and migrated
    a service. An import that is not selected now does nothing.
breaking_changes:
  - all playbooks - a call with ``--tags`` runs a playbook only if its import has one of these tags. Leave the option
    out, or add ``all`` to it, when you call one of the collection's playbooks by itself.
