# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
timelock_workflow_name: Move to TimeLock
timelock_workflow_organization: Default
timelock_workflow_plan_path: "{{ timelock_plan_file | default('') | expanduser | realpath }}"
timelock_workflow_canary: []
timelock_workflow_group_size: 20
timelock_workflow_jobs_at_once: 1
