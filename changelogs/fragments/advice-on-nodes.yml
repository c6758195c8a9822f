---
security_fixes:
  - >-
    reverse, status - the advice for a node without an embedded file could give it a leader block with which it would
    be a second leader. It now names the free place in the election, or says how the node leaves the service.
  - >-
    status - for a node that has missed a rename, the advice no longer says to make the files agree, which could be done
    with the old namespace.
minor_changes:
  - >-
    ``--check`` - the last line names the nodes that would stay down, where the plan knows them. The exit status is the
    same. ``fleet_plan`` returns them as ``nodes_staying_down``.
bugfixes:
  - >-
    reverse - the advice for a node that was added or rebuilt on TimeLock led back to the same screen. It now has every
    step, also with a fence and after a rename.
  - >-
    reverse - ``reverse-multi-node`` names the nodes that must leave. Before, it said to keep one node, which cannot win
    an election of three.
  - >-
    migrate, resume, status - embedded nodes that all run and are too few to elect a leader get
    ``inventory-node-missing`` with the steps that help. Before, the advice was to read their logs and try again.
  - >-
    reverse, rename_namespace - a run that is refused for a lost host prints its own command again, and not ``resume``.
