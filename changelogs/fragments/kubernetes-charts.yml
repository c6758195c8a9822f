---
minor_changes:
  - Kubernetes - a file that an init container makes of a template is migrated. The plan compares the two in a pod that
    serves. ``atlasdb_kubernetes_templates`` names a template that its name does not tell.
  - Kubernetes - several workloads of one service may have one ConfigMap or Secret, and a Job or CronJob that is
    suspended may mount it too.
bugfixes:
  - Kubernetes - after a deployment had brought the old file back, the status told the operator to stop the pods that
    served on TimeLock. It now names the side of each pod and prints a command, which costs no outage.
