# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Call the modules
  hosts: orders-1
  gather_facts: false
  tasks:
    - name: Read the node
      atlasdb.timelock.node_info:
        path: "{{ atlasdb_config_path }}"
        service_name: orders
        service: {manager: sls, unit: "{{ home }}", health_url: "{{ atlasdb_health_url }}", health_ca_path: ""}
      register: node
      no_log: true

    - name: Say what they found
      ansible.builtin.debug:
        msg: "coming: {{ node.coming }}, ended: {{ node.ended is not none }}, timed: {{ node.start_timeout > 0 }}"

- name: Migrate
  ansible.builtin.import_playbook: atlasdb.timelock.migrate
  vars:
    timelock_waves: [2]
