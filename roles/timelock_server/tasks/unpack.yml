# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove a partly unpacked version
  ansible.builtin.file:
    path: "{{ timelock_server_home }}"
    state: absent

- name: Have the servers fetch the package
  when: "'://' in timelock_server_distribution"
  block:
    - name: Fetch the package
      ansible.builtin.get_url:
        url: "{{ timelock_server_distribution }}"
        dest: "{{ timelock_server_package }}"
        checksum: "{{ timelock_server_checksum }}"
        owner: root
        group: root
        mode: "0644"
      no_log: true
  rescue:
    - name: Stop, since the download has failed
      atlasdb.timelock.timelock_server_check:
        that: package
        package:
          error: >-
            {{ [ansible_failed_result | atlasdb.timelock.failure_reason, ansible_failed_result.response | default('')]
               | select | join(': ') }}

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ timelock_server_distribution | expanduser | realpath }}"
    dest: "{{ timelock_server_package }}"
    owner: root
    group: root
    mode: "0644"
  when: "'://' not in timelock_server_distribution"

- name: Compute the package's checksum
  ansible.builtin.stat:
    path: "{{ timelock_server_package }}"
    checksum_algorithm: sha256
  register: timelock_server_packaged

- name: Check the package's checksum
  atlasdb.timelock.timelock_server_check:
    that: package
    checksum: "{{ timelock_server_checksum }}"
    package:
      checksum: "sha256:{{ timelock_server_packaged.stat.checksum }}"

- name: Make the version's folder
  ansible.builtin.file:
    path: "{{ timelock_server_home }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Unpack the package, without its var folder
  ansible.builtin.unarchive:
    src: "{{ timelock_server_package }}"
    dest: "{{ timelock_server_home }}"
    remote_src: true
    owner: root
    group: root
    extra_opts: [--strip-components=1, "--exclude=*/var"]

- name: Read the package's manifest
  ansible.builtin.slurp:
    src: "{{ timelock_server_home }}/deployment/manifest.yml"
  register: timelock_server_manifest
  failed_when: false

- name: Check the package's version
  atlasdb.timelock.timelock_server_check:
    that: package
    version: "{{ timelock_server_version }}"
    package:
      version: >-
        {{ (timelock_server_manifest.content | b64decode | from_yaml)['product-version'] | default('')
           if timelock_server_manifest.content is defined else '' }}

- name: Let all versions share configuration, logs and data
  ansible.builtin.file:
    path: "{{ timelock_server_home }}/var"
    src: "{{ timelock_server_root }}/var"
    state: link

- name: Mark the version as complete
  ansible.builtin.copy:
    content: "{{ timelock_server_checksum }}\n"
    dest: "{{ timelock_server_home }}/.complete"
    owner: root
    group: root
    mode: "0644"

- name: Remove the package
  ansible.builtin.file:
    path: "{{ timelock_server_package }}"
    state: absent
