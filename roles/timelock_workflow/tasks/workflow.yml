# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Compare the controller with the plan
  ansible.builtin.set_fact:
    timelock_workflow_wanted: >-
      {{ timelock_plan_file | expanduser | atlasdb.timelock.plan_workflow(timelock_workflow_settings, {
           'templates': query('awx.awx.controller_api', 'job_templates', query_params={
             'name': timelock_workflow_job_template, 'organization__name': timelock_workflow_organization}),
           'workflows': query('awx.awx.controller_api', 'workflow_job_templates', query_params={
             'name': timelock_workflow_name, 'organization__name': timelock_workflow_organization}),
           'nodes': query('awx.awx.controller_api', 'workflow_job_template_nodes', return_all=true, max_objects=10000,
             query_params={'workflow_job_template__name': timelock_workflow_name,
                           'workflow_job_template__organization__name': timelock_workflow_organization})}) }}
  vars:
    timelock_workflow_settings:
      organization: "{{ timelock_workflow_organization }}"
      job_template: "{{ timelock_workflow_job_template }}"
      plan_path: "{{ timelock_workflow_plan_path }}"
      canary: "{{ timelock_workflow_canary }}"
      group_size: "{{ 'timelock_workflow_group_size' | atlasdb.timelock.typed }}"
      jobs_at_once: "{{ 'timelock_workflow_jobs_at_once' | atlasdb.timelock.typed }}"

- name: Show the workflow
  atlasdb.timelock.say:
    lines: "{{ timelock_workflow_wanted.lines }}"
    verdict: "{{ timelock_workflow_wanted.lines }}"

# An unlinked workflow node would start at once, without approval. A workflow's variable overrides a node's, so every
# job refuses until the last task removes this variable.
- name: Replace the nodes of the workflow
  awx.awx.workflow_job_template:
    name: "{{ timelock_workflow_name }}"
    organization: "{{ timelock_workflow_organization }}"
    description: "{{ timelock_workflow_wanted.description }}"
    extra_vars: {timelock_workflow_job: unfinished}
    destroy_current_nodes: true
    workflow_nodes: "{{ timelock_workflow_wanted.nodes }}"
  when: not timelock_workflow_wanted.is_there

- name: Enable the jobs of the workflow
  awx.awx.workflow_job_template:
    name: "{{ timelock_workflow_name }}"
    organization: "{{ timelock_workflow_organization }}"
    description: "{{ timelock_workflow_wanted.description }}"
    extra_vars: {}
