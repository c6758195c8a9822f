---
minor_changes:
  - awx_workflow - the new playbook makes a workflow in AWX from a plan, with a canary, an approval, and a job for each
    group of services. Only this playbook needs ``awx.awx``.
  - migrate - with ``timelock_plan_file``, a job slice that splits a service is refused with
    ``inventory-service-split``, which names the missing nodes.
  - migrate, reverse, repair, rename_namespace - a job in a new container on the same machine takes over the locks of a
    job that is gone, and writes its report, if both mount the same ``timelock_report_dir``.
  - handover_report - in a workflow the statistic ``timelock_run`` has the services of the jobs before as ``earlier``.
