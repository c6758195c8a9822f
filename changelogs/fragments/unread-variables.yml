---
security_fixes:
  - "migrate - a fence or a hook that was misspelt, or set in ``group_vars/`` beside the importing playbook, was left
    out. The plan now refuses that service. Check in the reports of earlier runs that they had their fence."
  - "migrate - the manual advised adding TimeLock to the deployed template, and some messages advised copying another
    node's embedded file. Either could start a second timestamp service. Both now give the safe steps."
bugfixes:
  - "plan, status - a vault of a host outside ``--limit`` no longer ends the run. A warning names the file."
minor_changes:
  - "plan - warnings on variables that a run does not read are repeated below the recap, also by ``status``."
  - "migrate, reverse - nodes with the same change share one patch. The others' ``RUN.HOST.patch`` are links to it."
