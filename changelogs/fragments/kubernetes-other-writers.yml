---
security_fixes:
  - >-
    Kubernetes - with 0.4.0, timestamps could go back on a Deployment of one replica whose strategy is not ``Recreate``,
    if something such as Reloader answered a run's write to the configuration with a rollout. Two embedded pods then
    served at once, after a rehearsal, a put back or a rollback. A run now sets ``Recreate`` first, and leaves it so
    unless the service ends on TimeLock. To tell whether it happened, see ``docs/upgrades.md``.
  - >-
    Kubernetes - a pod that the control plane had failed counted as ended without its kubelet's word, and the hold was
    proved from the run's own write.
bugfixes:
  - Kubernetes - a StatefulSet with ``OrderedReady``, whose pods are ready only with a quorum, did not come up again.
  - >-
    Kubernetes - the waits follow the workload's grace period, probes, init containers and order of pods. Only the
    service's own container fails a start, and a first pod that crashes keeps no other down.
  - Kubernetes - a ``kuberc`` changes no call, and ``$$`` and ``$(NAME)`` in ``env`` are read as the kubelet reads them.
minor_changes:
  - >-
    Kubernetes - a run watches its hold for ``atlasdb_kubernetes_watch_seconds`` before it ends a pod, and names whoever
    undoes it. The plan knows External Secrets and Config Sync.
  - repair - removes a run's finalizers from the pods of a workload that was deleted.
