---
security_fixes:
  - rename_namespace, reverse, abort - a node that had left the inventory was forgotten, and timestamps went back when
    it returned. The record now keeps every node.
  - abort - put a rename back although a node that was gone had served on the new namespace. It now renames back.
  - rename_namespace, reverse - the held file allowed a release by hand that could make timestamps go back.
  - migrate, rehearse, resume, abort - nodes were started beside a second timestamp service. They now stay down
    (``second-timestamp-service``).
  - abort, reverse - let a second timestamp service in again that a fence had shut out. That now needs
    ``timelock_accept_unproven``, and a run that fails keeps the nodes held.
  - resume - a rollback could give its only reachable node a file without a leader block, beside nodes that came back.
  - reverse - gave several nodes their embedded files although those had no leader block, if a service of one node had
    grown on TimeLock. That is now refused (``reverse-multi-node``), and ``status`` has no second such node
    started.
  - All playbooks - repeating a command could cure the refusal of a TimeLock that was a few timestamps behind.
minor_changes:
  - timelock role - ``timelock_confirmed_down`` names nodes that are down, and that no run can prove so.
  - node_online - returns the ``cause`` of a failed start.
bugfixes:
  - resume, abort - bring the other nodes up after a node is lost during a rollback or a rename, after a run that has
    only taken the lock, and after a host was replaced or renamed.
  - migrate - takes along a node that hangs with its embedded file, also while another one is absent.
  - resume - a fence that was added to an unfinished migration was refused for a role ``None``.
  - migrate, resume - refuse a new fence that would shut out an absent node on TimeLock.
  - migrate - tries the third node after two have failed of different causes.
