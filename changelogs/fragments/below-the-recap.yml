---
minor_changes:
  - Every playbook ends below Ansible's recap with its verdict or its refusal, also ``plan``, ``status``,
    ``timelock_servers`` and ``awx_workflow``.
  - With Ansible's default callback, a refusal is shown once, as text. ``-v`` still shows the whole result.
  - The plan warns of the collection's variables in ``vars`` or ``vars_files`` of another play, which no run uses.
  - "``ansible-doc -t role`` lists the procedures as entry points, each with its main variables."
  - Most plays and tasks have new names, in the words of the glossary.
