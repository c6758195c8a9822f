# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# One template takes less time than one for each key.
atlasdb_service: >-
  {{ {
    'manager': atlasdb_service_manager,
    'unit': atlasdb_service_unit,
    'start_command': atlasdb_start_command,
    'stop_command': atlasdb_stop_command,
    'pid_file': atlasdb_pid_file,
    'manager_user': atlasdb_manager_user,
    'manager_command': atlasdb_manager_command,
    'ports': 'atlasdb_service_ports' | atlasdb.timelock.typed,
    'health_url': atlasdb_health_url,
    'health_ca_path': atlasdb_health_ca_path,
    'health_timeout': 'atlasdb_health_timeout' | atlasdb.timelock.typed,
    'health_secrets_b64': {'login': atlasdb_health_login, 'headers': atlasdb_health_headers} | to_json | b64encode
      if atlasdb_health_login or atlasdb_health_headers else none,
    'stop_timeout': 'atlasdb_stop_timeout' | atlasdb.timelock.typed,
    'stop_kill': 'atlasdb_stop_kill' | atlasdb.timelock.typed,
    'start_timeout': 'atlasdb_start_timeout' | atlasdb.timelock.typed,
    'atlasdb_version': atlasdb_look.config.version | default(atlasdb_version, true) | string,
  } if atlasdb_service_manager != 'kubernetes' else atlasdb_workload }}
atlasdb_workload: >-
  {{ {
    'manager': 'kubernetes',
    'unit': atlasdb_service_unit,
    'context': atlasdb_kubernetes_context,
    'namespace': atlasdb_kubernetes_namespace,
    'container': atlasdb_kubernetes_container,
    'templates': atlasdb_kubernetes_templates,
    'siblings': timelock_part.siblings | default([]),
    'paused': atlasdb_kubernetes_paused,
    'watch_seconds': 'atlasdb_kubernetes_watch_seconds' | atlasdb.timelock.typed,
    'stop_timeout': 'atlasdb_stop_timeout' | atlasdb.timelock.typed,
    'start_timeout': 'atlasdb_start_timeout' | atlasdb.timelock.typed,
    'has_checker': atlasdb_validate_command is truthy,
    'may_try': timelock_step | default('') == 'prepare',
    'fenced': timelock_part.fenced | default(false),
    'accept_unproven': timelock_accept_unproven | default('', true) | string,
    'reports': hostvars['localhost'].timelock_report_folder | default(''),
    'host': inventory_hostname,
  } }}
atlasdb_files_looked_at:
  install: "{{ atlasdb_look.content.files.install.sha256 }}"
  runtime: "{{ (atlasdb_look.content.files.runtime or {}).sha256 | default(none) }}"
# A fork that waits for its node would keep the next node from beginning. So all are told first, with wait: false, and
# the task that waits reports what goes wrong. Where that is not needed, one node skips the telling for all (run_once).
atlasdb_outnumbers_forks: "{{ ansible_play_batch | length > ansible_forks }}"
# Whether a failure is only a result, which a later task judges with those of the other nodes.
atlasdb_defers_failure: "{{ timelock_defers_failure | default(false) }}"
atlasdb_task_timeout: "{{ lookup('ansible.builtin.config', 'TASK_TIMEOUT') }}"
