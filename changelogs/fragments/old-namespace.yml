---
security_fixes:
  - >-
    rename_namespace - the manual said that a node which starts with the old namespace is mostly turned away by its own
    check. It is not: the node serves, and corrupts the data. The plan, the last screen and the manual now say so, and
    how to rule it out. If you have renamed a namespace, look in the nodes' logs and your deployments for a start with
    the old file since. If there was one, follow 'Timestamps went back' in the manual.
