# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Makes a workflow in an automation controller (AWX) from the plan in timelock_plan_file. Launches nothing.
- name: Create the workflow of a plan
  hosts: localhost
  gather_facts: false
  vars: {ansible_become: false}
  tasks:
    - name: Create the workflow
      # An imported role would validate its variables whatever the tags of the call.
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock_workflow
