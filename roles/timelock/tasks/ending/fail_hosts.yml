# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# All nodes of such a service fail, and one of them says why.
- name: Mark the other nodes of each unsuccessful service as failed
  ansible.builtin.fail:
    msg: Another node of this service says why, below.
  vars:
    timelock_is_explained_below: true
    timelock_nodes_of_service: "{{ timelock_first_plan.services[atlasdb_service_name].nodes }}"
  when:
    - atlasdb_service_name | default('') in timelock_verdict.not_migrated
    - inventory_hostname in (timelock_nodes_of_service | select('in', ansible_play_hosts) | list)[1:]

- name: Mark each unsuccessful service as failed
  ansible.builtin.fail:
    msg: "{{ timelock_verdict.failures[atlasdb_service_name] | join('\n') }}"
  when: atlasdb_service_name | default('') in timelock_verdict.not_migrated
