# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
timelock_server_plan: "{{ hostvars['localhost'].timelock_server_planned }}"
timelock_server_port: "{{ 'timelock_port' | atlasdb.timelock.typed | default(8421) }}"
timelock_server_host: "{{ timelock_server_address | trim('[]') }}"
timelock_server_member: >-
  {{ '[' ~ timelock_server_host ~ ']' if ':' in timelock_server_host else timelock_server_host
  }}:{{ timelock_server_port }}
timelock_server_members: >-
  {{ groups['timelock_servers'] | default([]) | map('extract', hostvars)
     | selectattr('timelock_server_looked', 'defined') | map(attribute='timelock_server_looked.member') | list }}
# This server holds the cluster's lock. Sorting picks the same server whatever the inventory's order.
timelock_server_first: >-
  {{ groups['timelock_servers'] | map('extract', hostvars) | map(attribute='timelock_server_looked')
     | sort(attribute='member') | first }}
timelock_server_is_lab: "{{ 'timelock_server_lab_ca' | atlasdb.timelock.typed }}"
timelock_server_tls: "{{ timelock_server_is_lab or timelock_server_keystore | length > 0 }}"
timelock_server_ca_folder: "{{ timelock_server_lab_ca_directory | expanduser | realpath }}"
# The URLs are in lower case, as timelock_info returns them.
timelock_server_base_url: >-
  {{ ('https://' if timelock_server_tls else 'http://') ~ timelock_server_member | lower }}
timelock_server_base_urls: >-
  {{ timelock_server_members | map('lower')
     | map('regex_replace', '^', 'https://' if timelock_server_tls else 'http://') | list }}
timelock_server_connection:
  servers: "{{ timelock_server_base_urls }}"
  ca_path: >-
    {{ timelock_ca_path | default('')
       or (timelock_server_ca_folder ~ '/ca.pem' if timelock_server_is_lab else omit) }}
  client_cert: "{{ timelock_client_cert | default('') or omit }}"
  client_key: "{{ timelock_client_key | default('') or omit }}"
  validate_certs: "{{ 'timelock_validate_certs' | atlasdb.timelock.typed | default(true) }}"
  timeout: >-
    {{ ['timelock_server_start_timeout' | atlasdb.timelock.typed,
        'timelock_timeout' | atlasdb.timelock.typed | default(30)] | select('number') | max }}
# A wait ends with the look after which its pause of two seconds would pass the start timeout.
timelock_server_is_overdue: >-
  {{ now(fmt='%s') | int - timelock_server_started | int + 2
     >= 'timelock_server_start_timeout' | atlasdb.timelock.typed }}
timelock_server_home: "{{ timelock_server_root }}/versions/{{ timelock_server_version }}"
timelock_server_package: "{{ timelock_server_root }}/packages/{{ timelock_server_version }}.tgz"
timelock_server_temporary_directory: "{{ timelock_server_root }}/var/data/tmp"
timelock_server_config_file: "{{ timelock_server_root }}/var/conf/timelock.yml"
timelock_server_launcher_file: "{{ timelock_server_root }}/var/conf/launcher-custom.yml"
timelock_server_unit_file: "/etc/systemd/system/{{ timelock_server_unit }}.service"
timelock_server_keystore_file: >-
  {{ timelock_server_root }}/var/security/keystore.{{ timelock_server_keystore_type | lower }}
timelock_server_truststore_file: >-
  {{ timelock_server_root }}/var/security/truststore.{{ timelock_server_truststore_type | lower }}
# A server reads these files at startup, and is restarted when they change.
timelock_server_files: >-
  {{ [timelock_server_config_file, timelock_server_launcher_file]
     + ([timelock_server_unit_file] if timelock_server_manager == 'systemd' else [])
     + ([timelock_server_keystore_file, timelock_server_truststore_file] if timelock_server_tls else []) }}
timelock_server_password: >-
  {{ lookup('ansible.builtin.password', timelock_server_ca_folder ~ '/keystore-password', length=24,
            chars=['ascii_letters', 'digits'])
     if timelock_server_is_lab and not timelock_server_keystore_password else timelock_server_keystore_password }}
timelock_server_cluster:
  version: "{{ timelock_server_version | string }}"
  members: "{{ timelock_server_members }}"
  data_directory: "{{ timelock_server_data_directory }}"
  sqlite_directory: "{{ timelock_server_sqlite_directory }}"
  temporary_directory: "{{ timelock_server_temporary_directory }}"
  admin_port: "{{ 'timelock_server_admin_port' | atlasdb.timelock.typed }}"
  context_path: "{{ timelock_context_path | default('') | trim('/') }}"
  dangerous_topology: "{{ 'timelock_server_dangerous_topology' | atlasdb.timelock.typed }}"
  settings: "{{ timelock_server_settings }}"
  tls: "{{ timelock_server_stores if timelock_server_tls else {} }}"
timelock_server_stores:
  keystore: "{{ timelock_server_keystore_file }}"
  keystore_type: "{{ timelock_server_keystore_type }}"
  truststore: "{{ timelock_server_truststore_file }}"
  truststore_type: "{{ timelock_server_truststore_type }}"
# Runs init.sh directly, as the server's user and with that user's limits, which PAM reads in /etc/security.
timelock_server_init:
  - runuser
  - --user={{ timelock_server_user }}
  - --
  - "{{ timelock_server_root }}/current/service/bin/init.sh"
timelock_server_environment:
  JAVA_HOME: "{{ timelock_server_looked.java.home }}"
  # The launcher prefers this one, so the host's own value would replace the Java that the role has tested.
  JAVA_11_HOME: "{{ timelock_server_looked.java.home }}"
# The backup is named after the start whose data it holds, so a resumed run does not pack data that the new version has
# touched.
timelock_server_backup: >-
  {{ timelock_server_backup_directory }}/{{ timelock_server_look.version }}-before-{{ timelock_server_version
  }}-{{ timelock_server_look.record.fresh | default('0') }}.tar.gz
timelock_server_former: "{{ timelock_server_root }}/former/files.tar"
timelock_server_former_tar: [tar, --absolute-names, "--file={{ timelock_server_former }}"]
timelock_server_tar: [tar, --gzip, "--file={{ timelock_server_backup }}.partial", --directory=/]
# The trailing dot makes tar archive the content of a symlinked folder, not just the link.
timelock_server_kept_paths: >-
  {{ (([timelock_server_data_directory ~ '/.'] if timelock_server_look.paxos == 'present' else [])
     + ([timelock_server_sqlite_directory ~ '/.'] if timelock_server_look.sqlite == 'present' else [])
     + [timelock_server_root ~ '/var/conf/.', timelock_server_root ~ '/cluster.json']) | map('regex_replace', '^/', '')
     | list }}
timelock_server_differs: >-
  {{ [timelock_server_keystore_written, timelock_server_truststore_written, timelock_server_launcher_written,
      timelock_server_config_written, timelock_server_unit_written] | select('changed') | length > 0 }}
