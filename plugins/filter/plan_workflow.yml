# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: plan_workflow
  version_added: 0.2.0
  short_description: For the roles only. A plan as a workflow of an automation controller
  description:
    - Creates a job for each group of services that a plan moves, with an approval after the first job.
    - Fails if the plan is refused, the job template cannot run these jobs, or the workflow is somebody else's.
  positional: settings, found
  options:
    _input:
      description: The file that C(plan.yml) has written.
      type: path
      required: true
    settings:
      description:
        - C(organization), C(job_template), C(plan_path), C(canary), C(group_size) and C(jobs_at_once), as the role
          C(timelock_workflow) describes them.
      type: dict
      required: true
    found:
      description: The C(templates) and C(workflows) that have the requested names, and their C(nodes), as the API lists
        them.
      type: dict
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description:
      - C(description) and C(nodes) are for C(awx.awx.workflow_job_template). C(lines) is text to show. C(is_there) says
        whether the workflow already exists with these nodes.
    type: dict
