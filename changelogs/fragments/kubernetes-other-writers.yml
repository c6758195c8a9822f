---
security_fixes:
  - >-
    Kubernetes - 0.4.0 could make timestamps go back, in a run that ended without a warning. It took a Deployment of one
    replica, without a leader block or the strategy ``Recreate``, that something such as Reloader restarts when its
    configuration changes. After a rehearsal, a put back or a rollback, two embedded pods then served at once. To tell
    whether that happened, look in ``kubectl get replicasets`` for one that was made around the end of such a run, and
    see ``docs/upgrades.md``. A run now sets ``Recreate`` first, and leaves it so unless the service ends on TimeLock.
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
  - Kubernetes - what a later release adds to the Secret of a workload no longer makes it unreadable, and is kept.
  - >-
    Kubernetes - a run watches its hold for ``atlasdb_kubernetes_watch_seconds`` before it ends a pod, and names whoever
    undoes it. The plan knows External Secrets and Config Sync.
  - repair - removes a run's finalizers from the pods of a workload that was deleted.
