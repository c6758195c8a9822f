---
minor_changes:
  - all playbooks - a service with more nodes than Ansible has forks is down for one stop and one start. All nodes are
    told before any is waited for.
  - node_offline, node_online - the option ``wait``. With ``false`` the node does the work in the background.
  - migrate, rename_namespace - the quiet period of an automatic rollback passes during the failed start, unless
    somebody takes a timestamp meanwhile.
bugfixes:
  - reverse, rehearse - nodes whose quorum is larger than Ansible's forks waited for each other until the start
    timed out.
