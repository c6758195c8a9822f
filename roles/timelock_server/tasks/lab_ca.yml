# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Make a folder for the authority
  ansible.builtin.file:
    path: "{{ timelock_server_ca_folder }}"
    state: directory
    mode: "0700"
  delegate_to: localhost
  vars: {ansible_become: false}
  run_once: true

- name: Make a private authority
  ansible.builtin.command:
    argv:
      - openssl
      - req
      - -x509
      - -newkey
      - ec
      - -pkeyopt
      - ec_paramgen_curve:P-256
      - -nodes
      - -days
      - "365"
      - -subj
      - /CN=TimeLock lab authority
      - -addext
      - keyUsage=critical,keyCertSign,cRLSign
      - -keyout
      - "{{ timelock_server_ca_folder }}/ca.key"
      - -out
      - "{{ timelock_server_ca_folder }}/ca.pem"
    creates: "{{ timelock_server_ca_folder }}/ca.pem"
  delegate_to: localhost
  vars: {ansible_become: false}
  run_once: true

- name: Make the server's certificate
  ansible.builtin.command:
    argv:
      - openssl
      - req
      - -x509
      - -CA
      - "{{ timelock_server_ca_folder }}/ca.pem"
      - -CAkey
      - "{{ timelock_server_ca_folder }}/ca.key"
      - -newkey
      - ec
      - -pkeyopt
      - ec_paramgen_curve:P-256
      - -nodes
      - -days
      - "365"
      - -subj
      - "/CN={{ inventory_hostname }}"
      - -addext
      - >-
        subjectAltName={{ 'IP' if timelock_server_host is match('^[0-9.]+$|.*:') else 'DNS'
        }}:{{ timelock_server_host }}
      - -addext
      - basicConstraints=critical,CA:FALSE
      - -keyout
      - "{{ timelock_server_ca_folder }}/{{ inventory_hostname }}.key"
      - -out
      - "{{ timelock_server_ca_folder }}/{{ inventory_hostname }}.pem"
    creates: "{{ timelock_server_ca_folder }}/{{ inventory_hostname }}.pem"
  delegate_to: localhost
  vars: {ansible_become: false}

- name: Make the server's key store
  ansible.builtin.command:
    argv:
      - openssl
      - pkcs12
      - -export
      - -name
      - timelock
      - -inkey
      - "{{ timelock_server_ca_folder }}/{{ inventory_hostname }}.key"
      - -in
      - "{{ timelock_server_ca_folder }}/{{ inventory_hostname }}.pem"
      - -certfile
      - "{{ timelock_server_ca_folder }}/ca.pem"
      - -passout
      - env:TIMELOCK_STORE_PASSWORD
      - -out
      - "{{ timelock_server_ca_folder }}/{{ inventory_hostname }}.p12"
    creates: "{{ timelock_server_ca_folder }}/{{ inventory_hostname }}.p12"
  environment:
    TIMELOCK_STORE_PASSWORD: "{{ timelock_server_password }}"
  delegate_to: localhost
  vars: {ansible_become: false}
  no_log: true
