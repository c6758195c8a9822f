---
minor_changes:
  - >-
    Kubernetes - step 1 finds before the stop whether a pod has the trust store and the key store, and reaches and
    trusts TimeLock. It runs a command in a pod, a short-lived pod or an ephemeral container, as the login may. With
    none of these rights the run warns as before. The plan judges stores in ConfigMaps and Secrets that it may read.
  - Kubernetes - ``server_list.yml`` and ``rename_namespace.yml`` take workloads. A new list costs a workload an outage.
