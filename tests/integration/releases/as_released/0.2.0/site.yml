# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the plan down
  ansible.builtin.import_playbook: atlasdb.timelock.plan
  vars: &agreed
    timelock_plan_file: "{{ lab.tasks }}/plan.json"
    timelock_side_by_side: 2
    timelock_waves: [2]

- name: Carry it out
  ansible.builtin.import_playbook: atlasdb.timelock.migrate
  vars: *agreed
