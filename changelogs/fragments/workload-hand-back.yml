---
security_fixes:
  - "Kubernetes - the manual and some refusals asked for a deployment without warning that it starts a second embedded
    pod unless the strategy is ``Recreate``. They now ask for that first. After a rollback, the last screen and the
    patch say what else the chart needs."
  - "status - the ``kubectl`` command for an undone rollback gave the embedded file to all replicas that the chart had
    brought back. It now restores the replicas of the rollback first."
bugfixes:
  - "A clean-up that fails no longer keeps a Deployment or a host down. The run warns of what is left."
  - "Kubernetes - a rule that lets only controllers create pods is no longer refused. If the login may impersonate the
    controller, the plan repeats the dry run in its name. Otherwise a rule that rejects the pod is only a warning."
  - "Kubernetes - a run reports two embedded pods that ran at once, and repeats a workload's warnings at its end."
  - "Kubernetes - a Secret that the login cannot read causes one refusal, which names it."
  - "status - a pod that may have read either file is called unknown, and ``migrate`` keeps it if it is ready. The
    command that starts a workload needs only the manual's Role."
