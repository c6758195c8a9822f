---
minor_changes:
  - Kubernetes - the plan asks the cluster by server-side dry runs whether it accepts each write of the run and of its
    rollback, and the pod that is to come back. A login that may not create pods gets a warning.
  - atlasdb role - ``atlasdb_kubernetes_paused`` takes any owner of the workload or its configuration.
  - All playbooks - an exception in the planning of one service is that service's refusal (``internal-error``).
security_fixes:
  - Kubernetes - a rollback or an abort could start several replicas with an embedded file that has no leader block, if
    that file was back already or the workload was scaled after the plan. The autoscaler of an owner was not seen.
bugfixes:
  - Kubernetes - a rollback was refused with ``proof-missing`` if the cluster had made no pod for the failed start.
  - Kubernetes - a Deployment that was paused during a run stayed down. The run now resumes it, and proves the gate by
    the ReplicaSets.
  - Kubernetes - ``status.yml`` and ``resume.yml`` crashed on a workload that was held without an unfinished run.
    ``resume.yml`` and ``abort.yml`` now release it.
  - Kubernetes - a pod that was evicted between plan and stop is called replaced (``plan-stale``), and no longer lost.
  - Kubernetes - the advice for an immutable ConfigMap led to a change that the API refuses, and that for
    ``timelock_via_kubernetes`` behind a proxy did not name the proxy.
