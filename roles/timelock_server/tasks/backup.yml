# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Look for the backup of an earlier run
  ansible.builtin.stat:
    path: "{{ timelock_server_backup }}"
  register: timelock_server_kept_before

- name: Back up both data directories and the configuration
  when: not timelock_server_kept_before.stat.exists
  block:
    # The backup holds the server's password and keys, and its folder may be shared.
    - name: Make a file that only root reads
      ansible.builtin.command:
        argv: [install, --mode=0600, /dev/null, "{{ timelock_server_backup }}.partial"]
      changed_when: true

    - name: Pack the backup
      ansible.builtin.command:
        argv: "{{ timelock_server_tar + ['--create', '--'] + timelock_server_kept_paths }}"
      changed_when: true

    - name: Compare the backup with what was packed
      ansible.builtin.command:
        argv: "{{ timelock_server_tar + ['--compare'] }}"
      changed_when: false

    - name: Give the backup its final name
      ansible.builtin.command:
        argv: [mv, "{{ timelock_server_backup }}.partial", "{{ timelock_server_backup }}"]
        creates: "{{ timelock_server_backup }}"
