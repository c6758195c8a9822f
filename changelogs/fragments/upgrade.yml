---
breaking_changes:
  - >-
    Install ``requirements.txt`` again, and build an execution environment anew. It names the package
    ``websocket-client``, which ``timelock_via_kubernetes`` needs.
  - >-
    Kubernetes - 0.4.0 cannot go on with a run that this version has begun on a workload. Upgrade all controllers
    together. This version goes on with what 0.4.0 has begun.
