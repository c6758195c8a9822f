# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Measure what a run keeps of a node
  hosts: atlasdb_services[0]
  gather_facts: false
  vars: {timelock_direction: migrate}
  tasks:
    - name: Look
      ansible.builtin.import_role:
        name: atlasdb.timelock.timelock
        tasks_from: look.yml

    - name: Say how much is kept
      ansible.builtin.debug:
        msg: "{{ atlasdb_look | to_json | length }}"
