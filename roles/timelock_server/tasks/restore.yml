# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The data stays as it is: the server may have made promises since its stop.
- name: Stop the server that does not answer
  ansible.builtin.include_tasks: stop.yml

- name: Unpack its former files, and the link to its former version
  ansible.builtin.command:
    argv: "{{ timelock_server_former_tar + ['--extract'] }}"
  changed_when: true

- name: Start the server as before
  ansible.builtin.include_tasks: start.yml
  vars:
    timelock_server_environment:
      JAVA_HOME: "{{ timelock_server_looked.java_in_use or timelock_server_looked.java.home }}"

# A backup is named after the last recorded start, and the next upgrade needs a new one.
- name: Record this start
  atlasdb.timelock.timelock_server_record:
    root: "{{ timelock_server_root }}"
    state: serving
    cluster: "{{ timelock_server_plan.cluster }}"
    members: "{{ timelock_server_members }}"
    version: "{{ timelock_server_look.version }}"
    fresh: "{{ timelock_server_before.fresh_timestamp | string }}"
    files: "{{ timelock_server_files }}"
