# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop the unit
  ansible.builtin.systemd_service:
    name: "{{ timelock_server_unit }}"
    state: stopped
    daemon_reload: true
  vars:
    timelock_server_wait_limit: "{{ 'timelock_server_stop_timeout' | atlasdb.timelock.typed }}"
  when: timelock_server_manager == 'systemd'

- name: Stop by init.sh
  ansible.builtin.command:
    argv: >-
      {{ ['timeout', 'timelock_server_stop_timeout' | atlasdb.timelock.typed | string]
         + timelock_server_init + ['stop'] }}
  environment: "{{ timelock_server_environment }}"
  vars:
    timelock_server_wait_limit: "{{ 'timelock_server_stop_timeout' | atlasdb.timelock.typed }}"
  changed_when: true
  when:
    - timelock_server_manager == 'sls'
    - timelock_server_look.listening

- name: Wait until the server's port is closed
  ansible.builtin.wait_for:
    host: "{{ timelock_server_host }}"
    port: "{{ timelock_server_port }}"
    state: stopped
    timeout: "{{ timelock_server_wait_limit }}"
  vars:
    timelock_server_wait_limit: "{{ 'timelock_server_stop_timeout' | atlasdb.timelock.typed }}"
