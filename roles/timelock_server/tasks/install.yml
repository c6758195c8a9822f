# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Look for the server's user
  ansible.builtin.getent:
    database: passwd
    key: "{{ timelock_server_user }}"
    fail_key: false

# An existing user keeps its shell and its home.
- name: Make the server's user
  ansible.builtin.user:
    name: "{{ timelock_server_user }}"
    system: true
    create_home: false
    home: "{{ timelock_server_root }}"
    shell: /usr/sbin/nologin
  when: not ansible_facts.getent_passwd[timelock_server_user]

- name: Make the folders that only root writes
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop:
    - "{{ timelock_server_root }}"
    - "{{ timelock_server_root }}/versions"
    - "{{ timelock_server_root }}/packages"
    - "{{ timelock_server_root }}/var"

# An existing folder may be shared, and stays unchanged. Each backup file is readable only by root anyway.
- name: Make the folder for backups
  ansible.builtin.command:
    argv: [install, --directory, --mode=0700, "{{ timelock_server_backup_directory }}"]
    creates: "{{ timelock_server_backup_directory }}"

- name: Make the folders that the server writes
  ansible.builtin.file:
    path: "{{ timelock_server_root }}/var/{{ item }}"
    state: directory
    owner: "{{ timelock_server_user }}"
    group: "{{ timelock_server_user }}"
    mode: "0750"
  loop: [conf, log, run, security]

# Only the parents are created: TimeLock assumes that an existing data directory has data. An existing folder keeps its
# owner, since it may be a disk with other content.
- name: Make the folders for its data
  ansible.builtin.command:
    argv:
      - install
      - --directory
      - --mode=0750
      - --owner={{ timelock_server_user }}
      - --group={{ timelock_server_user }}
      - "{{ item }}"
    creates: "{{ item }}"
  loop: >-
    {{ [timelock_server_data_directory | dirname, timelock_server_sqlite_directory | dirname,
        timelock_server_temporary_directory | dirname] | unique }}

# TimeLock's launcher creates this folder at each start, as the server's user.
- name: Make Java's folder for temporary files
  ansible.builtin.file:
    path: "{{ timelock_server_temporary_directory }}"
    state: directory
    owner: "{{ timelock_server_user }}"
    group: "{{ timelock_server_user }}"
    mode: "0700"

- name: Unpack the version beside the others
  ansible.builtin.include_tasks: unpack.yml
  when: timelock_server_version not in timelock_server_looked.versions

- name: Make the key stores for a lab
  ansible.builtin.include_tasks: lab_ca.yml
  when: timelock_server_is_lab

- name: Set the limit of open files for init.sh
  ansible.builtin.copy:
    content: "{{ timelock_server_user }} - nofile {{ 'timelock_server_open_files' | atlasdb.timelock.typed }}\n"
    dest: "/etc/security/limits.d/{{ timelock_server_unit }}.conf"
    owner: root
    group: root
    mode: "0644"
  when: timelock_server_manager == 'sls'
