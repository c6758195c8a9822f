---
bugfixes:
  - All playbooks - a printed command lacked ``ANSIBLE_CONFIG``, ``KUBECONFIG`` and other variables of its call, and
    could act on another environment. It now has them, the call's tags, and the collections beside a team's playbook.
