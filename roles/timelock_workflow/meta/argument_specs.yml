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
        description: The path at which an AWX job finds the saved plan, inside the job's container. By default it is the
          same path as O(timelock_plan_file).
      timelock_workflow_canary:
        type: list
        elements: str
        default: []
        description: The services that the AWX workflow migrates first. The workflow then waits for your
          approval before it migrates the others. By default that is one service, the first by name.
      timelock_workflow_group_size:
        type: int
        default: 20
        description: How many services each job of the AWX workflow migrates. This applies to the jobs that follow your
          approval of the first migration (O(timelock_workflow_canary)).
      timelock_workflow_jobs_at_once:
        type: int
        default: 1
        description: How many jobs of the AWX workflow run at a time, after you have approved the first migration
          (O(timelock_workflow_canary)). The next jobs begin when all running jobs have succeeded.
