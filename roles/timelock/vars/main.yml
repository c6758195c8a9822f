# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The run.
timelock_first_plan: >-
  {{ hostvars['localhost'].timelock_plan | default(undef('no plan' | atlasdb.timelock.refusal_for)) }}
timelock_run_id: "{{ timelock_first_plan.run_id }}"
timelock_resume_or_abort: "{{ timelock_direction if timelock_direction in ['resume', 'abort'] else '' }}"
timelock_playbook: >-
  {{ timelock_resume_or_abort ~ '.yml' if timelock_resume_or_abort else timelock_procedure_playbook }}

# A condition on the playbook's import may differ between hosts, and need not be defined for localhost. So the first
# host acts for all, unless the condition leaves out that host and not the whole fleet. Such a run is refused.
timelock_is_left_out: >-
  {{ atlasdb_look.skipped | default(false) and atlasdb_service_name | default('') is string
     and atlasdb_service_name | default('') is truthy }}
timelock_is_fleet_left_out: >-
  {{ ansible_play_batch | map('extract', hostvars) | selectattr('atlasdb_look.skipped', 'defined')
     | selectattr('atlasdb_look.skipped') | list | length
     == ansible_play_batch | intersect(groups['atlasdb_services']) | length }}
timelock_acts_for_all: "{{ not timelock_is_left_out or timelock_is_fleet_left_out }}"

# What is asked for the service: what the playbook is for, or what resume.yml or abort.yml has chosen by its record.
timelock_choices: "{{ hostvars['localhost'].timelock_choices_by_service | default({}) }}"
timelock_request: >-
  {{ timelock_choices.get(atlasdb_service_name | default('') | string)
       or {'direction': 'migrate', 'repair': false, 'rehearsal': none}
     if timelock_direction in ['resume', 'abort']
     else {'direction': timelock_direction, 'repair': 'timelock_repair' | atlasdb.timelock.typed,
           'rehearsal': ('rolling' if 'timelock_rehearse_rolling' | atlasdb.timelock.typed else 'whole')
                        if timelock_rehearsing | default(false) else none} }}
timelock_reversing: >-
  {{ (timelock_request.direction | atlasdb.timelock.get_procedure(timelock_is_rolling_back)).reactivates_bound }}
timelock_renaming: "{{ (timelock_request.direction | atlasdb.timelock.get_procedure).enters_new_namespace }}"
timelock_new_namespace: >-
  {{ '' if not timelock_renaming else timelock_planned.renamed_from if timelock_is_rolling_back
     else timelock_request.rename_to | default(timelock_rename_to) }}
timelock_rehearsal: "{{ timelock_request.rehearsal }}"
timelock_procedure_playbook: >-
  {{ timelock_request.direction | atlasdb.timelock.called_as(timelock_rehearsal is truthy, timelock_request.repair) }}
timelock_title: "{{ timelock_steps.titles[timelock_step] }}"
# All hosts use one folder: the default is beside the inventory, and there may be several inventories.
timelock_reports: "{{ hostvars['localhost'].timelock_report_folder }}"
timelock_verdict: >-
  {{ timelock_first_plan | atlasdb.timelock.run_verdict(
     hostvars, timelock_reports ~ '/' ~ timelock_run_id ~ '.jsonl', ansible_check_mode,
     timelock_playbook, timelock_called_with) }}
# The variables that a printed command needs to repeat this run. It leaves out those that are none.
timelock_called_with:
  timelock_rename_to: "{{ timelock_rename_to if timelock_direction == 'rename' else none }}"
  timelock_rehearse_rolling: >-
    {{ 'true' if timelock_rehearsal == 'rolling' and not timelock_resume_or_abort else none }}
  timelock_lost: "{{ 'true' if timelock_is_lost else none }}"
  timelock_repair_action: "{{ timelock_asked_repair or none }}"
  timelock_highest_issued: >-
    {{ (timelock_highest_issued or none) if timelock_is_lost or timelock_asked_repair else none }}
timelock_asked_repair: >-
  {{ timelock_repair_action if 'timelock_repair' | atlasdb.timelock.typed and timelock_direction == 'migrate' else '' }}
timelock_is_lost: >-
  {{ 'timelock_lost' | atlasdb.timelock.typed and timelock_direction in ['reverse', 'resume', 'abort'] }}

# TimeLock, as the controller and the nodes reach it.
timelock_urls: "{{ timelock_server_urls | atlasdb.timelock.base_urls(timelock_protocol) }}"
timelock_connection: >-
  {{ {
    'servers': timelock_urls,
    'ca_path': timelock_ca_path or none,
    'client_cert': timelock_client_cert or none,
    'client_key': timelock_client_key or none,
    'validate_certs': 'timelock_validate_certs' | atlasdb.timelock.typed,
    'timeout': 'timelock_timeout' | atlasdb.timelock.typed,
  } }}
timelock_client_block:
  servers: "{{ timelock_urls }}"
  ssl: "{{ timelock_client_ssl or {} }}"

# The service, before its first step. One template takes less time than one for each key.
timelock_planned: "{{ hostvars['localhost'].timelock_plan.services[atlasdb_service_name] }}"
timelock_planned_procedure: "{{ hostvars['localhost'].timelock_procedures.get(atlasdb_service_name) }}"
timelock_settings: >-
  {{ {
    'service': atlasdb_service_name,
    'nodes': timelock_planned.nodes,
    'view': timelock_planned.view or {'kind': 'store'},
    'other_clients': timelock_planned.known_clients,
    'run_id': timelock_run_id,
    'direction': timelock_request.direction,
    'procedure': timelock_planned_procedure,
    'playbook': timelock_procedure_playbook,
    'timelock': timelock_connection,
    'take_over': timelock_take_over_run or none,
    'ignore_sessions': [timelock_ignore_sessions] | flatten | select | list,
    'accept_unproven': timelock_accept_unproven or none,
    'accept_identity': timelock_accept_identity or none,
    'confirmed_down': timelock_confirmed_down,
    'adopt_namespace': 'timelock_adopt_namespace' | atlasdb.timelock.typed,
    'repair_action': timelock_asked_repair or none,
    'highest_issued': timelock_highest_issued | string if timelock_is_lost else none,
    'session_wait': 'timelock_session_wait' | atlasdb.timelock.typed,
    'store_timeout': 'timelock_store_timeout' | atlasdb.timelock.typed,
    'steady_seconds': 'timelock_steady_seconds' | atlasdb.timelock.typed,
    'max_proof_age': 'timelock_max_proof_age' | atlasdb.timelock.typed,
    'window_limit': 'timelock_window_limit' | atlasdb.timelock.typed,
    'quiet_seconds': 'timelock_quiet_seconds' | atlasdb.timelock.typed,
    'idle_seconds': 'timelock_idle_seconds' | atlasdb.timelock.typed,
    'reverse_on_failure': 'timelock_reverse_on_failure' | atlasdb.timelock.typed,
    'reverse_opens_store': 'timelock_reverse_opens_store' | atlasdb.timelock.typed,
    'start_together': 'timelock_start_together' | atlasdb.timelock.typed,
    'margin': 'timelock_reverse_margin' | atlasdb.timelock.typed | string,
  } }}

# The service during its steps. Only these read other nodes' results: see module_utils/procedures/arguments.py.
timelock_context: "{{ timelock_settings | atlasdb.timelock.known_so_far(hostvars) }}"
timelock_node_results: "{{ timelock_settings | atlasdb.timelock.node_results(hostvars) }}"
timelock_namespace: "{{ timelock_context.namespace }}"
timelock_of_coordinator: "{{ hostvars[timelock_coordinator] }}"
# A hook may take its node out of the play. Without its coordinator a service takes no further step.
timelock_can_continue: >-
  {{ timelock_has_begun and not timelock_has_failed and timelock_coordinator in ansible_play_hosts }}
# A step of the coordinator needs the other nodes only to probe the store's hosts, or to renew their proofs.
timelock_needs_all_nodes: >-
  {{ timelock_step in ['invalidate', 'read_back', 'rename_read_back'] and timelock_settings.view.kind == 'hosts'
     or timelock_step == 'invalidate' and not timelock_proofs_are_fresh }}
timelock_proofs_are_fresh: "{{ timelock_of_coordinator.timelock_forwarded.young | default(true) }}"

# After a failure: see tasks/failure/recover.yml. Only the end of a migration or rename may roll back.
timelock_may_roll_back: false
timelock_is_rolling_back: false
timelock_undoing: "{{ timelock_request.direction | atlasdb.timelock.get_procedure(true) }}"
timelock_needs_rollback: "{{ timelock_of_coordinator.timelock_recovery.turns_back | default(false) }}"
# A second attempt waits until the other services of the wave have taken their steps.
timelock_steps_follow: false
timelock_needs_second_attempt: >-
  {{ timelock_of_coordinator.timelock_recovery.second_attempt | default(none) is truthy
     and 'second_attempt' not in timelock_settings }}
timelock_needs_recovery: >-
  {{ timelock_has_failed and timelock_coordinator in ansible_play_hosts
     and (timelock_of_coordinator.timelock_recovery | default(none) is falsy or timelock_needs_rollback
          or timelock_needs_second_attempt) }}

# A node that was lost in the first step gets neither its hook, which would fail, nor its stop.
timelock_stops: "{{ timelock_part.stops and not atlasdb_staged.unreachable | default(false) }}"
# The coordinator's steps name the nodes that may start: see module_utils/planning/starts.py.
timelock_first_nodes: "{{ timelock_of_coordinator.timelock_read_back.nodes | default([]) }}"
timelock_starts_first: "{{ inventory_hostname in timelock_first_nodes }}"
timelock_next_nodes: "{{ timelock_of_coordinator.timelock_first_start.next | default([]) }}"
# A node gets a file, or starts, only with the permit from the result of the step that timelock_permitting_step names.
timelock_permit: >-
  {{ timelock_of_coordinator[timelock_permitting_step].permits[inventory_hostname] | default({'files': {}}) }}

# The nodes divide the store's hosts among them, to probe them in parallel.
timelock_probing_nodes: "{{ timelock_settings.nodes }}"
timelock_store_probe:
  hosts: >-
    {{ (timelock_settings.view.hosts | default([]) + timelock_settings.view.lost_hosts | default([]))[
       timelock_probing_nodes.index(inventory_hostname) :: timelock_probing_nodes | length] }}
  ports: "{{ timelock_settings.view.ports | default([]) }}"
  addresses: "{{ timelock_settings.view.addresses | default([]) }}"
  known: "{{ timelock_settings.other_clients + timelock_serving_addresses }}"
  pooler: "{{ timelock_settings.view.pooler | default({}) }}"
# Only before the stop are the service's own nodes meant to stay connected.
timelock_serving_addresses: []
