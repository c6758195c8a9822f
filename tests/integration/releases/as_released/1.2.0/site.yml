# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Call the modules
  hosts: orders-1
  gather_facts: false
  module_defaults:
    group/atlasdb.timelock.node:
      path: "{{ atlasdb_config_path }}"
      service_name: orders
      service: {manager: sls, unit: "{{ home }}"}
  tasks:
    - name: Read the configuration
      atlasdb.timelock.client_config_info:
      register: look
      no_log: true

    - name: Read the node
      atlasdb.timelock.node_info:
        path: "{{ atlasdb_config_path }}"
        service_name: orders
        service: {manager: sls, unit: "{{ home }}"}
        timelock_endpoints: ["127.0.0.1:{{ lab.timelock_ports[0] }}"]
      register: node
      no_log: true

    - name: Say what they found
      ansible.builtin.debug:
        msg: >-
          store: {{ look.kvs.type }},
          resolved: {{ node.timelock_addresses == ['127.0.0.1:' ~ lab.timelock_ports[0]] }}

- name: Migrate
  ansible.builtin.import_playbook: atlasdb.timelock.migrate
  vars:
    timelock_waves: [2]
