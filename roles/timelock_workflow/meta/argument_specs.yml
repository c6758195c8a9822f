# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: A workflow of an automation controller (AWX), made from a plan
    description: The playbook C(awx_workflow.yml) runs this role. It needs the collection C(awx.awx), which finds the
      controller by C(CONTROLLER_HOST) and C(CONTROLLER_OAUTH_TOKEN) in the environment.
    author: the atlasdb.timelock authors
    options:
      timelock_plan_file:
        type: path
        required: true
        description: The approved plan, as the playbook C(plan) has written it.
      timelock_workflow_job_template:
        type: str
        required: true
        description: The job template that runs C(migrate.yml). It must prompt for limit and variables.
      timelock_workflow_name:
        type: str
        default: Move to TimeLock
        description: The name of the workflow. The role overwrites this workflow's nodes, description and variables.
      timelock_workflow_organization:
        type: str
        default: Default
        description: The organization of the workflow and of the job template.
      timelock_workflow_plan_path:
        type: str
        default: "{{ timelock_plan_file | default('') | expanduser | realpath }}"
        description: The playbook C(plan) saves its plan in the file O(timelock_plan_file). This variable gives the path
          of that file inside the container of an AWX job. By default the two paths are the same.
      timelock_workflow_canary:
        type: list
        elements: str
        default: []
        description: The playbook C(awx_workflow) creates a workflow in AWX, and this variable lists the services that
          the workflow migrates first. The workflow then waits for your approval before it migrates the other services.
          By default the workflow begins with one service, the first by name.
      timelock_workflow_group_size:
        type: int
        default: 20
        description: How many services each job migrates, in the workflow that the playbook C(awx_workflow) creates. The
          number applies only to the jobs that run after your approval. The workflow asks for that approval when it has
          migrated the services in O(timelock_workflow_canary).
      timelock_workflow_jobs_at_once:
        type: int
        default: 1
        description: How many jobs run at a time, in the workflow that the playbook C(awx_workflow) creates. The next
          jobs begin when all running jobs have succeeded. The number applies only to the jobs that run after your
          approval. The workflow asks for that approval when it has migrated the services in
          O(timelock_workflow_canary).
