# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Copy the key store
  ansible.builtin.copy:
    src: >-
      {{ timelock_server_ca_folder ~ '/' ~ inventory_hostname ~ '.p12' if timelock_server_is_lab
         else timelock_server_keystore | expanduser | realpath }}
    dest: "{{ timelock_server_keystore_file }}"
    owner: "{{ timelock_server_user }}"
    group: "{{ timelock_server_user }}"
    mode: "0600"
  when: timelock_server_tls
  no_log: true
  register: timelock_server_keystore_written

- name: Copy the trust store
  ansible.builtin.copy:
    src: >-
      {{ timelock_server_ca_folder ~ '/ca.pem' if timelock_server_is_lab
         else timelock_server_truststore | expanduser | realpath }}
    dest: "{{ timelock_server_truststore_file }}"
    owner: "{{ timelock_server_user }}"
    group: "{{ timelock_server_user }}"
    mode: "0640"
  when: timelock_server_tls
  register: timelock_server_truststore_written

- name: Write Java's options
  ansible.builtin.template:
    src: launcher-custom.yml.j2
    dest: "{{ timelock_server_launcher_file }}"
    owner: root
    group: "{{ timelock_server_user }}"
    mode: "0640"
  register: timelock_server_launcher_written

# The filter reads back what it has written, and refuses what this version would not read.
- name: Write the configuration
  ansible.builtin.copy:
    content: >-
      {{ timelock_server_cluster
         | combine({'admin_address': timelock_server_looked.admin.address,
                    'limits_logs': timelock_server_looked.limits_logs})
         | atlasdb.timelock.server_configuration(timelock_server_member, timelock_server_is_new,
                                                 timelock_server_password) }}
    dest: "{{ timelock_server_config_file }}"
    owner: "{{ timelock_server_user }}"
    group: "{{ timelock_server_user }}"
    mode: "0600"
  no_log: true
  register: timelock_server_config_written

- name: Write the unit
  ansible.builtin.template:
    src: timelock.service.j2
    dest: "{{ timelock_server_unit_file }}"
    owner: root
    group: root
    mode: "0644"
  when: timelock_server_manager == 'systemd'
  register: timelock_server_unit_written
