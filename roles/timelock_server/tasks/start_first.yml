# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Prepare the server's first start
  when: timelock_server_plan.unfinished
  block:
    # The record is written before any server starts, and before this one is configured. So a server without it has lost
    # its disk if others have started, and has lost the record if it is configured.
    - name: Record that the server starts as new
      atlasdb.timelock.timelock_server_record:
        root: "{{ timelock_server_root }}"
        state: founding
        cluster: "{{ timelock_server_plan.cluster }}"
        members: "{{ timelock_server_members }}"
        version: "{{ timelock_server_version }}"

    - name: Configure
      ansible.builtin.include_tasks: configure.yml
      vars:
        timelock_server_is_new: "{{ inventory_hostname in timelock_server_plan.new }}"

    - name: Make the version current
      ansible.builtin.file:
        path: "{{ timelock_server_root }}/current"
        src: "{{ timelock_server_home }}"
        state: link

# A server that a failed bootstrap has left as new would refuse to start beside its own data.
- name: Set is-new-service to false
  ansible.builtin.replace:
    path: "{{ timelock_server_config_file }}"
    regexp: "^( +is-new-service:) true$"
    replace: '\1 false'
  no_log: true
  when:
    - not timelock_server_plan.unfinished
    - inventory_hostname in timelock_server_plan.start_first
    - timelock_server_looked.configured_as_new

- name: Start the server
  ansible.builtin.include_tasks: start.yml
  when: inventory_hostname in timelock_server_plan.start_first

# All servers have started by now: with any_errors_fatal, no host gets here earlier.
- name: Record that all servers have started
  atlasdb.timelock.timelock_server_record:
    root: "{{ timelock_server_root }}"
    state: founded
    cluster: "{{ timelock_server_plan.cluster }}"
    members: "{{ timelock_server_members }}"
    version: "{{ timelock_server_version }}"
  when: timelock_server_plan.unfinished
