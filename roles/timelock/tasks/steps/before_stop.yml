# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Do what the service wants done before the node stops
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: before_stop.yml
    rolespec_validate: false

# Ansible drops a host that is unreachable in the hook, and that host can then no longer put the others back.
- name: Refuse to hold a node while another one of its service is lost
  atlasdb.timelock.handover_check:
    that: nodes
    nodes: "{{ timelock_lost_nodes }}"
    results: "{{ timelock_lost_nodes | map('extract', hostvars, 'atlasdb_offline') | map('default', {}) | list }}"
  vars:
    timelock_lost_nodes: "{{ timelock_settings.nodes | difference(ansible_play_hosts) }}"
