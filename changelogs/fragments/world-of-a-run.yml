---
bugfixes:
  - All playbooks - a printed command lacked ``ANSIBLE_CONFIG``, ``KUBECONFIG`` and other variables of its call, and
    could act on another environment. It now has them, the call's tags, and the collections beside a team's playbook.
  - Kubernetes - ``kubectl config use-context`` during a run turned it to another cluster, and left the workload down.
    A run now keeps the cluster, namespace and workload of its plan, and so do the commands that it prints.
security_fixes:
  - All playbooks - a password in ``-e ansible_become_exe``, in a ``ProxyCommand`` that failed, or in a URL of
    ``timelock_server_urls`` reached screen and report. Secrets of the call are now hidden also where another program
    repeats them.
