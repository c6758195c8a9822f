# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show why the server restarts
  atlasdb.timelock.say:
    lines: "{{ timelock_server_outdated.reasons }}"

- name: Check that this run still has the lock
  ansible.builtin.include_tasks: lock.yml
  vars:
    timelock_server_lock_state: held

- name: Take a fresh timestamp before the restart
  atlasdb.timelock.timelock_info: &fresh_timestamp
    servers: "{{ timelock_server_connection.servers }}"
    ca_path: "{{ timelock_server_connection.ca_path }}"
    client_cert: "{{ timelock_server_connection.client_cert }}"
    client_key: "{{ timelock_server_connection.client_key }}"
    validate_certs: "{{ timelock_server_connection.validate_certs }}"
    timeout: "{{ timelock_server_connection.timeout }}"
    namespace: "{{ timelock_server_proof_namespace }}"
    fresh_timestamp: true
  delegate_to: localhost
  become: false
  register: timelock_server_before
  failed_when: false
  when: timelock_server_members | length > 2 or timelock_server_look.listening

- name: Check that the timestamp is above all recorded ones
  atlasdb.timelock.timelock_server_check:
    that: increased
    before: "{{ timelock_server_plan.highest }}"
    cluster: "{{ timelock_server_before }}"
  when: timelock_server_before is not skipped

- name: Keep the files that the server serves with
  when: timelock_server_outdated.may_restore
  block:
    - name: Make a folder that only root reads
      ansible.builtin.file:
        path: "{{ timelock_server_former | dirname }}"
        state: directory
        mode: "0700"

    - name: Pack the files, and the link to the version
      ansible.builtin.command:
        argv: >-
          {{ timelock_server_former_tar + ['--create', '--ignore-failed-read', timelock_server_root ~ '/current']
             + timelock_server_files }}
      changed_when: true

- name: Stop the server, and back up its data
  block:
    - name: Stop the server
      ansible.builtin.include_tasks: stop.yml

    - name: Back up its data
      ansible.builtin.include_tasks: backup.yml
      when:
        - timelock_server_look.version is not none
        - timelock_server_look.version != timelock_server_version
  rescue:
    - name: Start the server again, unchanged
      ansible.builtin.include_tasks: start.yml

    - name: Stop, since the server was not restarted
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} was not restarted, and runs as before with {{ timelock_server_look.version }}:
          {{ ansible_failed_result | default(none) | atlasdb.timelock.failure_reason }}

- name: Change the server
  block:
    - name: Configure the server
      ansible.builtin.include_tasks: configure.yml
      vars:
        timelock_server_is_new: false

    - name: Make the version current
      ansible.builtin.file:
        path: "{{ timelock_server_root }}/current"
        src: "{{ timelock_server_home }}"
        state: link

    - name: Start the server
      ansible.builtin.include_tasks: start.yml
  rescue:
    - name: Note why the change has failed
      ansible.builtin.set_fact:
        timelock_server_failure: "{{ ansible_failed_result }}"

    - name: Restore the server
      ansible.builtin.include_tasks: restore.yml
      when: timelock_server_outdated.may_restore

    - name: Stop, since the server has not come back from the change
      atlasdb.timelock.timelock_server_check:
        that: failed
        name: "{{ inventory_hostname }}"
        failure: "{{ timelock_server_failure }}"
        restored: "{{ timelock_server_outdated.may_restore }}"

- name: Remove the server's former files
  ansible.builtin.file:
    path: "{{ timelock_server_former | dirname }}"
    state: absent

- name: Take a fresh timestamp after the restart
  atlasdb.timelock.timelock_info: *fresh_timestamp
  delegate_to: localhost
  become: false
  register: timelock_server_after
  failed_when: false

- name: Check that the timestamp has risen
  atlasdb.timelock.timelock_server_check:
    that: increased
    before: >-
      {{ timelock_server_plan.highest if timelock_server_before is skipped
         else timelock_server_before.fresh_timestamp | string }}
    cluster: "{{ timelock_server_after }}"
  register: timelock_server_kept

- name: Record the server's version and files
  atlasdb.timelock.timelock_server_record:
    root: "{{ timelock_server_root }}"
    state: serving
    cluster: "{{ timelock_server_plan.cluster }}"
    members: "{{ timelock_server_members }}"
    version: "{{ timelock_server_version }}"
    fresh: "{{ timelock_server_kept.fresh }}"
    files: "{{ timelock_server_files }}"
    java_home: "{{ timelock_server_looked.java.home }}"
