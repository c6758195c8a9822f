# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What docs/how-it-stays-safe.md trusts, each condition taken out of the code: a test of `make test` must then fail.

Most of the gate's own rules are not listed, nor are the early refusals of the planner. The simulator takes those out.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import pytest

from support.of_the_tests.without_guards import GUARDS_FILE, NOTICED_FILE, selects

ROOT = Path(__file__).resolve().parents[3]
UNITS = "tests/unit/plugins/module_utils"
PLAN = f"{UNITS}/planning"
OWNERSHIP = f"{UNITS}/node/processes/test_ownership.py"
SWITCHING = f"{UNITS}/node/files/test_switching.py"
WORKLOAD = f"{UNITS}/kubernetes/test_handover.py"
WRITERS = f"{UNITS}/kubernetes/test_other_writers.py"
SHARED = f"{UNITS}/kubernetes/test_shared_file.py"
WAITING = f"{UNITS}/stores/test_waiting_clients.py"
NEXT = f"{PLAN}/test_next_command.py"
STORE = "tests/integration/postgres/test_postgres_store.py"
MODULES = "tests/integration/postgres/test_kvs_modules.py"
EFFECTS = "tests/integration/postgres/test_bound_effects.py"
TABLE = "tests/integration/postgres/test_postgres_search_path.py"
FENCE = "tests/integration/other_clients/test_fence.py"
CASSANDRA = "tests/integration/cassandra_store/test_cassandra_in_memory.py"
NODE = "tests/integration/nodes/test_node_modules.py"
STEPS = "tests/integration/procedures/test_steps.py"
TRIAL = "tests/integration/nodes/test_hold_trial.py"


class Guard(NamedTuple):
    """A part of a condition in a file of the domain, what it is instead where nobody looks, and the test that fails.

    ``test`` may be a file whose tests take milliseconds: they are run until one fails.
    """

    file: str
    condition: str
    test: str
    instead: str = "False"


GUARDS = {
    # The probes: processes
    "a_signal_goes_only_to_a_proved_process": Guard(
        "node/offline.py", "node.probe.proved(node.probe.look(seen), planned)", OWNERSHIP,
        "node.probe.look(seen).processes",
    ),
    "a_process_without_port_or_configuration_is_not_proved": Guard(
        "node/processes/ownership.py", "if tree & evident else", OWNERSHIP, "if True else",
    ),
    "a_likely_process_must_be_the_one_that_the_plan_has_seen": Guard(
        "node/processes/probe.py", "look.verdict.likely & _among(look.processes, planned or [])", OWNERSHIP,
        "look.verdict.likely",
    ),
    "a_process_is_known_by_its_number_and_its_start": Guard(
        "node/processes/probe.py", "(process.pid, process.start) in known", OWNERSHIP, "process.pid in dict(known)",
    ),
    "a_process_like_one_of_the_last_hold_has_its_user": Guard(
        "node/processes/procfs.py", 'str(user["uid"]), ', OWNERSHIP, "",
    ),
    "a_wrapper_is_the_parent_of_nothing_else": Guard(
        "node/processes/ownership.py", "other = self._find_unrelated_descendant(pid, evident)",
        OWNERSHIP, "other = None",
    ),
    "the_first_process_is_never_the_services_own": Guard("node/processes/ownership.py", "pid == 1", OWNERSHIP),
    "a_supervisor_is_never_the_services_own": Guard("node/processes/ownership.py", "names & _SUPERVISORS", OWNERSHIP),
    "the_login_is_never_the_services_own": Guard(
        "node/processes/ownership.py", "if pid in self.self_and_ancestors:", OWNERSHIP, "if False:",
    ),
    "the_node_looks_again_before_the_hold": Guard("node/offline.py", "doubt is not None", OWNERSHIP),
    "no_stop_script_is_run_on_a_pid_file_that_names_a_stranger": Guard(
        "node/offline.py", "stranger is not None", OWNERSHIP,
    ),
    "a_held_service_that_is_started_over_and_over_is_stopped": Guard(
        "node/online.py", "offline.end_restarts(node, seen, restarts)", SWITCHING, "pass",
    ),
    "nothing_is_killed_unless_that_is_allowed": Guard("node/offline.py", "service.stop_kill", OWNERSHIP, "True"),
    "the_processes_of_before_must_be_gone": Guard(
        "node/processes/probe.py", "self._remembered(remembered, everything) | self._alike",
        f"{OWNERSHIP}::test_a_process_is_gone_by_its_number_and_its_start_and_no_other_like_it_may_be_there",
        "self._alike",
    ),
    "no_process_like_them_may_be_there": Guard(
        "node/processes/probe.py", ' | self._alike(remembered["likes"], everything)',
        f"{OWNERSHIP}::test_a_process_is_gone_by_its_number_and_its_start_and_no_other_like_it_may_be_there", "",
    ),
    "nobody_may_listen_on_the_ports": Guard("node/offline.py", "set(look.listening) - ", SWITCHING, "set() - "),
    "a_node_starts_only_when_its_old_process_is_gone": Guard(
        "node/online.py", "while look.running:", SWITCHING, "while False:",
    ),
    "no_process_older_than_its_file_is_taken_for_the_new_one": Guard(
        "node/online.py", "if old := self._older(look):",
        f"{SWITCHING}"
        "::test_a_file_that_was_put_there_by_hand_must_be_the_one_that_the_plan_read_and_older_than_its_process",
        "if old := []:",
    ),
    "a_node_serves_with_a_process_younger_than_its_file": Guard(
        "node/online.py", "if self._older(look):", f"{SWITCHING}::test_that_a_node_has_started_proves_nothing",
        "if False:",
    ),
    "a_node_serves_on_its_ports": Guard(
        "node/online.py", "named_ports=self._node.service.ports,",
        f"{SWITCHING}::test_that_a_node_has_started_proves_nothing", "",
    ),
    "a_node_serves_in_health": Guard(
        "node/online.py", "obstacle=evidence.obstacle, health=answer",
        f"{SWITCHING}::test_a_node_whose_health_check_fails_does_not_serve", "obstacle=evidence.obstacle",
    ),
    "a_node_serves_with_a_connection_to_timelock": Guard(
        "node/online.py", 'not proof["timelock"]', f"{SWITCHING}::test_that_a_node_has_started_proves_nothing",
    ),
    # The probes: the hold, and the files of a node
    "a_service_must_see_the_hold": Guard(
        "node/processes/probe.py", " or self._unread(look)",
        f"{OWNERSHIP}::test_a_service_that_reads_a_hard_link_is_not_held", "",
    ),
    "a_file_that_is_mounted_by_itself_is_held_only_if_the_mount_ends": Guard(
        "node/files/config_in_use.py", "if read and (keeper", OWNERSHIP, "if False and (keeper",
    ),
    "the_hold_replaces_the_configuration": Guard(
        "node/files/hold.py", "disk.move(beside.next, beside.path)\n        except", SWITCHING, "pass\n        except",
    ),
    "a_hold_must_be_unchanged": Guard("node/files/hold.py", "not is_intact(beside, marker)", SWITCHING),
    "a_hold_must_be_unchanged_after_the_look_too": Guard(
        "node/offline.py", "    require_held(node, marker)", SWITCHING, "    pass",
    ),
    "a_held_node_that_comes_up_is_no_rehearsal": Guard("node/hold_check.py", "if evidence:", TRIAL, "if False:"),
    "systemd_does_not_start_a_held_node": Guard(
        "operations/node_stage.py", "node.manager.install_barrier(node.install.marker)",
        f"{TRIAL}::test_systemd_does_not_start_a_held_node_whatever_its_file_says", "pass",
    ),
    "a_node_works_under_its_lock_file": Guard(
        "node/files/lock.py", "fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)",
        f"{NODE}::test_a_module_that_is_stopped_keeps_its_successor_out_and_one_that_waited_obeys_the_newer_run",
        "pass",
    ),
    "a_node_is_held_only_by_a_run_that_it_obeys": Guard(
        "operations/node_offline.py", 'obey(node.install, run, holds=state in ("offline", "held"))',
        f"{NODE}::test_a_newer_run_takes_a_held_node_over", "pass",
    ),
    "a_node_is_started_only_by_a_run_that_it_obeys": Guard(
        "operations/node_online.py", "obey(node.install, run)", f"{NODE}::test_a_newer_run_takes_a_held_node_over",
        "pass",
    ),
    "the_new_file_is_bound_to_the_one_that_it_was_made_from": Guard(
        "node/staging.py", 'source not in (about["source_sha256"], about["sha256"])', SWITCHING,
    ),
    "the_new_file_is_what_was_staged": Guard("node/staging.py", 'disk.sha256(staged) != about["sha256"]', SWITCHING),
    "the_source_of_the_new_file_is_what_was_held": Guard(
        "node/files/switching.py", 'about["source_sha256"] != marker["sha256"]', SWITCHING,
    ),
    "a_file_that_is_there_already_is_the_one_that_the_plan_has_read": Guard(
        "node/online.py", "_require_as_looked_at(node, looked_at)",
        f"{SWITCHING}"
        "::test_a_file_that_was_put_there_by_hand_must_be_the_one_that_the_plan_read_and_older_than_its_process",
        "pass",
    ),
    "a_failed_switch_is_harmless_only_behind_its_hold": Guard(
        "procedures/node_progress.py", 'last.get("held")', f"{UNITS}/procedures/test_node_progress.py", "True",
    ),
    # The probes: pods
    "a_pod_is_seen_to_end": Guard(
        "kubernetes/offline.py", "workload.pods_not_confirmed_ended and not _may_skip_pod_exit_proof(workload)",
        f"{WORKLOAD}::test_a_pod_that_is_not_seen_to_end_proves_nothing_and_the_others_come_back",
    ),
    "a_running_container_is_no_end": Guard(
        "kubernetes/pods.py", '"running" in state',
        f"{UNITS}/kubernetes/test_reading.py::test_a_container_that_runs_outweighs_every_other_sign",
    ),
    "the_cluster_has_seen_the_stop": Guard(
        "kubernetes/offline.py", "not workload.is_generation_observed",
        f"{WORKLOAD}::test_nothing_is_proved_until_the_cluster_has_acted_on_the_stop",
    ),
    "every_pod_that_may_run_is_deleted": Guard(
        "kubernetes/offline.py", "not all(pod.is_terminating for pod in workload.live_pods)",
        f"{WORKLOAD}::test_nothing_is_proved_until_the_cluster_has_acted_on_the_stop",
    ),
    "a_gated_pod_has_not_ended": Guard(
        "kubernetes/workload.py", "pod.is_terminating or not is_gated(pod.spec)",
        f"{WORKLOAD}::test_a_gated_pod_has_not_ended_since_its_gate_may_be_lifted", "True",
    ),
    "no_rollout_starts_a_second_embedded_pod": Guard(
        "kubernetes/workload.py", 'self.manifest["spec"].get("strategy", {}).get("type") != "Recreate"',
        f"{WRITERS}::test_no_answer_to_a_rehearsal_makes_two_embedded_pods_and_one_serves_in_the_end",
    ),
    "a_lone_pod_ends_before_it_is_deleted": Guard(
        "kubernetes/offline.py", "not workload.is_single_pod_deployment",
        f"{WRITERS}::test_no_answer_to_a_rehearsal_makes_two_embedded_pods_and_one_serves_in_the_end", "True",
    ),
    "no_other_pod_has_the_configuration": Guard(
        "kubernetes/sharing.py", "pod.may_run and workload.find_shared_config_key(pod.spec)",
        f"{WORKLOAD}::test_a_pod_of_nobody_with_the_configuration_is_found_by_the_plan_and_by_the_proof",
    ),
    "a_shared_file_is_switched_only_when_all_its_pods_have_ended": Guard(
        "kubernetes/switching.py", "[workload, *workload.siblings]",
        f"{SHARED}::test_a_siblings_pod_that_is_not_seen_to_end_keeps_the_file_from_being_switched", "[workload]",
    ),
    "a_job_with_the_configuration_stays_suspended": Guard(
        "kubernetes/sharing.py", 'not job["spec"].get("suspend")',
        f"{SHARED}::test_a_job_counts_in_the_plan_and_in_the_proof_unless_it_is_suspended_or_over",
    ),
    "a_paused_deployment_has_a_gated_replica_set": Guard(
        "kubernetes/revisions.py", "workload.is_paused and replica_set is newest",
        f"{UNITS}/kubernetes/test_neighbours.py::test_the_gate_is_proved_by_the_replica_sets",
    ),
    "no_second_pod_starts_beside_a_lost_one": Guard(
        "kubernetes/switching.py", "held.replicas == 1",
        f"{WORKLOAD}::test_a_single_replica_gets_no_second_pod_beside_a_lost_one",
    ),
    # The probes: sessions and poolers
    "no_process_of_the_host_may_be_connected_to_the_store": Guard(
        "node/offline.py", "while left:", SWITCHING, "while False:",
    ),
    "a_session_of_another_is_refused": Guard(
        "operations/kvs_sessions_info.py", "    if sessions:\n",
        f"{MODULES}::test_a_session_is_refused_where_that_is_asked_for_and_named", "    if False:\n",
    ),
    "a_session_of_another_leaves_no_proof": Guard(
        "operations/kvs_sessions_info.py", "complete and not sessions", f"{UNITS}/stores/clients/test_sessions.py",
        "complete",
    ),
    "every_host_of_cassandra_must_have_been_looked_at": Guard(
        "stores/clients/sessions.py", "if not missing:", f"{UNITS}/stores/clients/test_sessions.py", "if True:",
    ),
    "every_client_of_a_pooler_counts": Guard(
        "stores/clients/poolers.py", "direct + pooled", f"{PLAN}/sessions/test_route.py", "direct",
    ),
    "every_session_that_is_not_the_poolers_own_counts": Guard(
        "stores/clients/poolers.py", "direct + pooled", f"{PLAN}/sessions/test_route.py", "pooled",
    ),
    "a_new_session_is_the_poolers_only_from_its_host": Guard(
        "stores/clients/poolers.py", "is_from_host and ", f"{PLAN}/sessions/test_route.py", "",
    ),
    "a_pooler_that_no_node_uses_is_asked": Guard(
        "planning/sessions/spare_poolers.py", "self._consoles or self._ports",
        f"{PLAN}/sessions/test_route.py::test_a_forgotten_node_behind_a_pooler_that_no_node_uses_is_found",
    ),
    # The probes: idle and waiting clients
    "no_client_has_written_down_a_timestamp_while_all_is_quiet": Guard(
        "operations/timestamp_info.py", "if punch:",
        f"{MODULES}::test_a_client_that_writes_down_a_timestamp_when_none_is_to_run_is_noticed_whatever_its_counter",
        "if False:",
    ),
    "an_idle_period_goes_on_only_if_nobody_has_taken_a_timestamp": Guard(
        "procedures/leave_namespace.py", "is_namespace_idle(earlier.left, answer)",
        f"{STEPS}::test_the_idle_period_passes_during_a_failed_start_unless_somebody_takes_a_timestamp", "True",
    ),
    "the_quiet_period_passes": Guard(
        "procedures/leave_namespace.py", "idle.left, context.outage_context.quiet_wait",
        f"{STEPS}::test_the_whole_quiet_period_passes_before_any_node_is_configured", "idle.left, 0",
    ),
    "the_last_timestamp_follows_the_one_before_without_a_gap": Guard(
        "procedures/leave_namespace.py", "quiet_since=since, ",
        f"{STEPS}::test_a_timestamp_that_somebody_takes_of_the_namespace_that_is_left_is_found", "",
    ),
    "an_idle_client_is_found_by_what_it_writes_down": Guard(
        "procedures/leave_namespace.py", "timestamp_info(caller, kvs=context.kvs, written_before=idle.written)",
        f"{STEPS}::test_an_idle_client_that_the_store_may_not_show_is_found_by_what_it_writes_down", "pass",
    ),
    "an_idle_client_is_waited_for_if_no_node_shows_the_way_to_the_store": Guard(
        "procedures/arguments.py", " and not plan.sessions_recalled", f"{UNITS}/procedures/test_arguments.py", "",
    ),
    "no_store_is_opened_beside_a_client_of_timelock": Guard(
        "stores/waiting_clients.py", "not lowest <= punch.timestamp <= state.bound", WAITING,
    ),
    "a_punch_from_an_earlier_block_is_watched_again": Guard(
        "stores/waiting_clients.py", "punch.timestamp < bound - BLOCK", WAITING,
    ),
    "no_store_is_opened_beside_a_silent_client": Guard(
        "stores/waiting_clients.py", "not clients.are_proved",
        f"{WAITING}::test_a_client_that_may_run_and_writes_no_punch_keeps_the_store_closed",
    ),
    # The closed store, which keeps a waiting client out after a rollback
    "a_bound_is_made_live_only_when_every_node_is_configured": Guard(
        "gate/live_bound.py", "require_each(of_files, CONFIGURED)",
        f"{EFFECTS}::test_a_bound_is_made_live_only_with_this_runs_proof_that_every_node_is_configured", "pass",
    ),
    "a_store_is_opened_only_when_every_node_serves": Guard(
        "gate/bound_rules.py", "require_each(proofs, SERVING)",
        f"{EFFECTS}::test_a_store_is_opened_only_when_every_node_serves", "pass",
    ),
    "a_live_bound_is_guarded_until_all_nodes_serve": Guard(
        "procedures/rollback.py", "at_least, True, ",
        f"{STEPS}::test_a_live_bound_is_guarded_until_all_serve_and_is_raised_once_if_timelock_comes_near",
        "at_least, False, ",
    ),
    "a_bound_is_made_live_far_above_timelock": Guard(
        "procedures/checks/rollback.py", 'fresh + parse_number(margin, "margin")',
        f"{STEPS}::test_a_live_bound_is_guarded_until_all_serve_and_is_raised_once_if_timelock_comes_near", "fresh",
    ),
    "a_bound_is_raised_if_timelock_has_come_near": Guard(
        "procedures/rollback.py", "if raise_to is not None:",
        f"{STEPS}::test_a_live_bound_is_guarded_until_all_serve_and_is_raised_once_if_timelock_comes_near", "if False:",
    ),
    "a_live_bound_is_above_what_timelock_has_issued": Guard(
        "gate/live_bound.py", 'max(at_least, int(proofs.timelock["fresh_timestamp"]))',
        f"{MODULES}::test_the_way_back_ends_above_what_timelock_issued", "at_least",
    ),
    # The plan: no probe is blind
    "the_probe_of_the_ports_must_see_the_node": Guard(
        "serving_state.py", "if missing_ports:", f"{PLAN}/test_fleet_plan.py", "if False:",
    ),
    "an_older_process_is_on_timelock_only_with_a_connection_to_its_address": Guard(
        "planning/timelock_use.py", " & _find_timelock_addresses(look)", f"{PLAN}/test_timelock_use.py", "",
    ),
    "the_probe_of_the_sessions_must_see_the_node": Guard(
        "planning/sessions/visibility.py", "[_refuse_nodes_without_session(service, hidden)] if hidden else []",
        f"{PLAN}/test_fleet_plan.py", "[]",
    ),
    "pods_on_cassandra_need_a_fence_if_nobody_sees_them": Guard(
        "planning/sessions/visibility.py", "node.workload and is_login_fence_requested(service.store)",
        f"{PLAN}/checks/test_workloads.py::test_on_cassandra_a_workload_needs_its_hosts_or_a_fence", "node.workload",
    ),
    "the_hosts_of_cassandra_must_show_each_pod": Guard(
        "planning/sessions/visibility.py", 'has_session_per_pod(node, service.store["sessions"])',
        f"{PLAN}/checks/test_workloads.py::test_the_hosts_of_cassandra_must_show_each_pod_and_nobody_else", "True",
    ),
    "a_node_that_is_down_was_seen_running": Guard(
        "planning/checks/node_checks.py", "node.was_seen and ",
        f"{NEXT}::test_a_node_that_does_not_serve_is_no_obstacle_if_its_process_and_session_were_seen", "",
    ),
    "a_node_that_is_down_was_seen_at_the_store": Guard(
        "planning/checks/node_checks.py", " and (is_own or node.name in seen)",
        f"{NEXT}::test_a_node_that_does_not_serve_is_no_obstacle_if_its_process_and_session_were_seen", "",
    ),
    "a_node_that_serves_shows_its_session_now": Guard(
        "planning/sessions/visibility.py", "service.record.has_unfinished_run or node.is_down",
        f"{NEXT}::test_what_a_finished_run_saw_does_not_stand_in_for_the_session_of_a_node_that_serves", "True",
    ),
    "no_pod_is_spared_that_may_have_a_block": Guard(
        "planning/facts.py", "self.was_handed_over and",
        f"{PLAN}/test_siblings.py::test_the_workload_is_stopped_unless_a_pod_is_known_to_serve_on_timelock",
        "self.is_bound_invalidated and",
    ),
    "no_autoscaler_adds_a_pod_outside_the_election": Guard(
        "planning/checks/election_checks.py", "judge_election(raised).split", f"{PLAN}/checks/test_election_checks.py",
    ),
    # The parsers: the inventory, and which store and cluster a file names
    "a_host_is_a_node_of_one_service": Guard(
        "planning/checks/inventory.py", 'node["service"] and len(named) > 1',
        f"{UNITS}/planning/test_fleet_plan.py"
        "::test_a_service_is_not_moved_without_a_node_that_the_inventory_gives_to_another_one_as_well",
    ),
    "a_template_is_what_the_service_reads": Guard(
        "planning/checks/templates.py", 'node.config.get("differs_in_pod")',
        f"{PLAN}/test_siblings.py::test_a_template_needs_a_pod_that_bears_it_out",
    ),
    "the_store_is_the_one_that_the_running_service_has": Guard(
        "client_config/java_options.py", "keys and keys[0] in _APPLIED_KEYS",
        f"{UNITS}/client_config/test_java_options.py",
    ),
    "the_store_is_the_one_of_the_install_configuration": Guard(
        "client_config/cassandra_address.py", "own = _listed(block, version)",
        f"{UNITS}/client_config/test_cassandra_address.py", "own = None",
    ),
    "the_running_service_uses_the_store_that_was_read": Guard(
        "planning/checks/wall_clock_checks.py", "silent = _list_nodes_missing_punches(service)",
        f"{UNITS}/planning/checks/test_wall_clock_checks.py", "silent = []",
    ),
    "another_list_has_a_server_that_the_nodes_use": Guard(
        "planning/procedures/server_list.py", "not in_common(used, listed)", f"{PLAN}/procedures/test_server_list.py",
    ),
    "another_list_leads_to_the_same_leader": Guard(
        "procedures/rolling.py", "require_same_timelock_cluster(node, used, fresh)",
        f"{STEPS}::test_another_list_must_have_a_server_that_the_nodes_use", "pass",
    ),
    # The stores: identity
    "a_server_that_withholds_its_timeline_must_have_run_on": Guard(
        "identity.py", "started[0] != started[1]", f"{UNITS}/test_identity.py"
    ),
    "the_store_is_the_one_that_the_run_began_with": Guard(
        "identity.py", "difference = same_kvs(before, now)", f"{UNITS}/test_identity.py", "difference = None"
    ),
    "the_store_was_not_put_back_to_an_older_state": Guard(
        "identity.py", 'int(now.get("position", 0)) < int(before.get("position", 0))', f"{UNITS}/test_identity.py"
    ),
    "the_table_is_the_one_that_the_login_of_the_service_finds": Guard(
        "stores/postgres/store.py", 'kvs.get("service_user") or ',
        f"{TABLE}::test_every_effect_is_on_the_table_of_the_service_whatever_the_login_itself_finds", "",
    ),
    "a_table_is_not_chosen_of_several_where_nobody_can_tell": Guard(
        "stores/postgres/table.py", "schemas is None and len(found) > 1",
        f"{TABLE}::test_where_nobody_can_tell_the_table_both_are_named_with_their_bounds",
    ),
    "an_effect_is_on_the_table_that_was_read": Guard(
        "stores/postgres/table.py", "now != (place.oid,)",
        f"{TABLE}::test_a_table_that_came_in_the_place_of_the_one_that_was_read_is_not_touched",
    ),
    "an_effect_is_on_the_table_on_record": Guard(
        "stores/postgres/store.py", "known not in (None, place.oid)",
        f"{TABLE}::test_no_effect_of_a_run_is_on_another_table_than_the_one_on_its_record",
    ),
    "no_variable_of_the_controller_leads_a_connection_elsewhere": Guard(
        "stores/postgres/connection.py", "pg_variable_hider.hide_variables()",
        "tests/integration/postgres/test_postgres_connection.py"
        "::test_several_connections_at_once_are_all_made_without_the_environment",
        "threading.Lock()",
    ),
    # The stores: atomicity, the lock and replication
    "the_invalidation_compares_the_bound": Guard(
        "stores/postgres/store.py", "number != expected_bound",
        f"{STORE}::TestPostgres::test_a_bound_that_is_not_the_expected_one_is_left_alone",
    ),
    "a_change_of_the_bound_is_read_back": Guard(
        "stores/postgres/store.py", "is_achieved(after)",
        f"{STORE}::test_a_value_that_a_trigger_puts_in_place_of_ours_is_noticed", "True",
    ),
    "an_effect_keeps_the_record_locked": Guard(
        "stores/postgres/store.py", ", keep=True",
        f"{STORE}::test_a_lock_cannot_be_taken_over_in_the_middle_of_an_effect", "",
    ),
    "an_effect_keeps_the_table_locked": Guard(
        "stores/postgres/store.py", "postgres_table.lock(cursor, place, self._table)",
        f"{EFFECTS}::test_a_block_that_a_client_takes_while_the_invalidation_waits_is_seen", "pass",
    ),
    "a_lost_session_is_ended_before_the_store_is_read": Guard(
        "stores/postgres/connection.py", "session and self._settle(session)",
        f"{STORE}::test_a_commit_that_never_arrived_is_read_back_as_not_done_and_cannot_come_late",
    ),
    "a_closed_store_is_opened_for_a_client_only_at_ts": Guard(
        "operations/timestamp_open.py", "number != expected",
        f"{STEPS}::test_a_store_is_opened_for_a_client_only_with_the_proofs_of_an_invalidation",
    ),
    "a_raise_leaves_the_store_closed": Guard(
        "stores/cassandra/store.py", "guarded or state.guarded",
        f"{STEPS}::test_a_rehearsal_and_a_put_back_after_a_lost_answer_leave_a_store_closed", "guarded",
    ),
    "cassandra_is_read_at_serial": Guard("stores/cassandra/store.py", ", serial=True", CASSANDRA, ""),
    "the_invalidation_on_cassandra_compares_the_bound": Guard(
        "stores/cassandra/store.py", "if number != expected:", CASSANDRA, "if False:",
    ),
    "the_lock_is_read_just_before_a_batch": Guard(
        "stores/cassandra/store.py", "                require_guard(self._record.read(), guard)\n", CASSANDRA, "",
    ),
    "a_write_that_may_still_be_made_has_not_failed": Guard(
        "stores/cassandra/store.py", "unseen(problem) if sent else problem", CASSANDRA, "problem",
    ),
    "a_read_that_fails_after_a_batch_leaves_it_unknown": Guard(
        "stores/cassandra/store.py", "as refusal:\n                raise unseen(refusal) if sent", CASSANDRA,
        "as refusal:\n                raise refusal if sent",
    ),
    "a_batch_that_is_refused_leaves_an_earlier_one_unknown": Guard(
        "stores/cassandra/store.py", 'unreachable":\n                    raise unseen(refusal)', CASSANDRA,
        'unreachable":\n                    raise refusal',
    ),
    "a_lock_is_taken_from_another_run_only_by_its_name": Guard(
        "stores/lock.py", 'holder.get("run_id") != take_over', f"{UNITS}/stores/test_lock.py"
    ),
    "the_lock_is_taken_only_at_the_epoch_of_the_plan": Guard(
        "stores/lock.py", "planned is not None and epoch != planned", CASSANDRA,
    ),
    "the_sides_at_the_lock_are_as_planned": Guard(
        "stores/lock.py", 'document.get("sides") != claim.planned',
        f"{STEPS}::test_nor_if_the_run_that_has_it_has_let_nodes_start_since_the_plan",
    ),
    "what_only_the_primary_has_is_not_done": Guard(
        "stores/postgres/store.py", "not confirmed and self._connection.standbys().has_synchronous_commits",
        f"{EFFECTS}::test_no_invalidation_counts_while_a_synchronous_standby_is_away",
    ),
    "an_asynchronous_standby_is_waited_for": Guard(
        "stores/postgres/store.py", "standbys.has_lagging_standby(position)",
        f"{EFFECTS}::test_an_invalidation_waits_for_an_asynchronous_standby_that_is_behind",
    ),
    "a_change_by_the_client_waits_for_the_standbys": Guard(
        "stores/postgres/store.py", "self._standbys_that_have_it(confirmed=False)",
        f"{EFFECTS}::test_the_run_that_leaves_the_change_to_a_client_waits_for_the_synchronous_standby_too", "()",
    ),
    "the_replication_must_bear_it": Guard(
        "planning/checks/store_checks.py", "concerned and finding.is_refusal and not deferred",
        f"{PLAN}/checks/test_replication.py",
    ),
    # The stores: the fence
    "a_fence_ends_the_sessions_of_the_old_login": Guard(
        "stores/postgres/store.py", "self._end_sessions(login, guard)",
        f"{FENCE}::test_a_login_is_shut_out_its_sessions_are_ended_and_a_second_time_nothing_changes", "[]",
    ),
    "a_fence_compares_the_lock": Guard(
        "stores/postgres/store.py", "self._require_guard(cursor, place, guard)\n            if enabled",
        f"{FENCE}::test_a_run_that_has_lost_its_lock_shuts_nobody_out_and_lets_nobody_in", "if enabled",
    ),
    "nobody_is_let_in_while_the_store_is_invalidated": Guard(
        "stores/postgres/store.py", "require_openable(postgres_table.state(cursor, place, self._table))",
        f"{FENCE}::test_nobody_is_let_in_again_to_a_store_that_is_invalidated", "pass",
    ),
    "a_fence_on_cassandra_writes_down_what_it_takes": Guard(
        "stores/cassandra/login.py", "self._note(login, _both(held, self._taken(login)), guard)", CASSANDRA, "pass",
    ),
    "a_fence_on_cassandra_is_tried": Guard("stores/cassandra/login.py", "trial.require_refused()", CASSANDRA, "pass"),
    "a_fence_on_cassandra_reads_the_lock": Guard(
        "stores/cassandra/login.py", "require_guard(self._record.read(), guard)", CASSANDRA, "pass",
    ),
    # TimeLock's client
    "a_way_back_begins_only_when_nobody_uses_timelock": Guard(
        "timelock/cluster.py", "if is_namespace_idle(earlier, later):", f"{UNITS}/timelock/test_timelock_info.py",
        "if True:",
    ),
    "a_fast_forward_is_read_back": Guard(
        "timelock/cluster.py", "if not is_above(fresh, timestamp):",
        f"{UNITS}/timelock/test_operations.py::test_a_fast_forward_that_was_agreed_to_and_not_done_is_noticed",
        "if False:",
    ),
    "fresh_timestamps_rise": Guard(
        "timelock/client.py", "before is not None and number <= before",
        f"{UNITS}/timelock/test_operations.py::test_timestamps_that_do_not_increase_are_noticed_whatever_they_are",
    ),
    "a_quiet_namespace_has_kept_its_leader": Guard(
        "timelock/cluster.py", 'earlier["leader"] != later["leader"]',
        f"{UNITS}/timelock/test_timelock_info.py::test_a_namespace_that_moved_or_whose_leader_changed_was_not_quiet",
    ),
    "a_namespace_must_move_by_more_than_the_runs_own_calls": Guard(
        "timelock/cluster.py", 'first["fresh_timestamp"] > own_requests',
        f"{UNITS}/timelock/test_timelock_info.py"
        "::test_a_namespace_moves_when_somebody_else_takes_a_timestamp_and_not_by_our_own",
        'first["fresh_timestamp"] > 0',
    ),
    # The operator: what the plan checks of a word, and what it advises
    "no_node_is_started_by_hand_beside_another_refusal": Guard(
        "planning/next_command.py",
        '{refusal["code"] for refusal in refusals} - _CODES_OF_A_MOVE != {UNHEALTHY_CODE}',
        f"{NEXT}::test_a_stopped_node_of_an_embedded_service_is_started_by_hand_unless_more_is_wrong",
    ),
    "a_timelock_that_answers_is_not_lost": Guard(
        "planning/procedures/rollback.py", "service.fresh_timestamp is not None",
        f"{PLAN}/procedures/test_rollback.py"
        "::test_a_timelock_that_gives_out_timestamps_is_not_lost_whatever_its_operator_says",
    ),
    "the_number_for_a_lost_timelock_is_above_all_that_is_known": Guard(
        "planning/procedures/rollback.py", "too_high and not service.is_bound_live",
        f"{PLAN}/procedures/test_rollback.py"
        "::test_a_timelock_that_is_lost_is_replaced_by_a_number_above_everything_known",
    ),
    "a_repair_needs_a_timelock_that_nobody_has_used": Guard(
        "gate/numbers.py", "not is_above(reached, witness.number)",
        f"{PLAN}/checks/test_manual_migration.py"
        "::test_a_repair_is_refused_where_clients_know_timestamps_above_store_and_timelock",
    ),
}  # fmt: skip
"""By what the argument trusts."""


@pytest.mark.quick
def test_each_guard_is_in_the_code_and_names_a_test_that_make_test_runs(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "tests/tools")
    from checks import suites

    run = ["tests/unit", *(f"{suites.INTEGRATION}/{name}" for name in (*suites.STORE, *suites.STORIES))]
    for name, guard in GUARDS.items():
        assert (ROOT / "plugins/module_utils" / guard.file).read_text().count(guard.condition) == 1, name
        assert any(selects(one, guard.test) for one in run), name
        file, *inner = guard.test.split("::")
        assert not inner or inner[0] in re.findall(r"(?m)^(?:def|class) (\w+)", (ROOT / file).read_text()), name


@pytest.fixture(scope="module")
def noticed(request, tmp_path_factory):
    """For each guard of the chosen tests, the test that fails without it."""
    chosen = [item.callspec.params["name"] for item in request.session.items if "noticed" in item.fixturenames]
    folder = tmp_path_factory.mktemp("guards")
    (folder / GUARDS_FILE).write_text(json.dumps({name: GUARDS[name] for name in chosen}))
    places = os.pathsep.join(str(ROOT / name) for name in ("collections", "tests", "tests/integration"))
    settings = {key: value for key, value in os.environ.items() if not key.startswith("PYTEST_")}
    options = ["-p", "support.of_the_tests.without_guards", f"--guards={folder}", "-q", "--tb=no"]
    options += ["--hypothesis-profile=few"]
    done = subprocess.run(
        [sys.executable, "-m", "pytest", *options, *sorted({GUARDS[name].test for name in chosen})],
        cwd=ROOT, env={**settings, "PYTHONPATH": places}, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert (folder / NOTICED_FILE).exists(), done.stdout + done.stderr
    return json.loads((folder / NOTICED_FILE).read_text())


@pytest.mark.long("lab")
@pytest.mark.parametrize("name", GUARDS)
def test_without_it_a_test_fails(noticed, name):
    assert noticed[name], f"{GUARDS[name].test} passes without it, or fails with it too"
