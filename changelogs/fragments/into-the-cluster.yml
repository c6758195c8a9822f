---
minor_changes:
  - timelock_via_kubernetes - the controller reaches stores and TimeLock that have names only inside a cluster, through
    its API.
  - A workload of Kubernetes may store in Cassandra, with a fence or with ``cassandra_nodes``.
