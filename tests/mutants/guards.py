# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What docs/how-it-stays-safe.md trusts, each condition taken out of the code: a test must then fail.

Most of the gate's own rules are not listed, nor are the early refusals of the planner. See rules.py and mends.py.
"""

from __future__ import annotations

from .edits import Edit
from .mutant import Mutant, Tests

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
BACKUPS = "tests/integration/failures/test_backup_histories.py"
STARTS = "tests/integration/failures/test_offered_starts.py"
TRIAL = "tests/integration/nodes/test_hold_trial.py"


def _guard(file: str, condition: str, tests: str, instead: str = "False") -> Mutant:
    """``tests`` is a file of unit tests, or one test of a file that takes longer."""
    return Mutant([Edit(file, condition, instead)], Tests(tests))


GUARDS = {
    # The probes: processes
    "a_signal_goes_only_to_a_proved_process": _guard(
        "node/offline.py", "node.probe.proved(node.probe.look(seen), planned)", OWNERSHIP,
        "node.probe.look(seen).processes",
    ),
    "a_process_without_port_or_configuration_is_not_proved": _guard(
        "node/processes/ownership.py", "if tree & evident else", OWNERSHIP, "if True else",
    ),
    "a_likely_process_must_be_the_one_that_the_plan_has_seen": _guard(
        "node/processes/probe.py", "look.verdict.likely & _among(look.processes, planned or [])", OWNERSHIP,
        "look.verdict.likely",
    ),
    "a_process_is_known_by_its_number_and_its_start": _guard(
        "node/processes/probe.py", "(process.pid, process.start) in known", OWNERSHIP, "process.pid in dict(known)",
    ),
    "a_process_like_one_of_the_last_hold_has_its_user": _guard(
        "node/processes/procfs.py", 'str(user["uid"]), ', OWNERSHIP, "",
    ),
    "a_wrapper_is_the_parent_of_nothing_else": _guard(
        "node/processes/ownership.py", "other = self._find_unrelated_descendant(pid, evident)", OWNERSHIP,
        "other = None",
    ),
    "the_first_process_is_never_the_services_own": _guard("node/processes/ownership.py", "pid == 1", OWNERSHIP),
    "a_supervisor_is_never_the_services_own": _guard("node/processes/ownership.py", "names & _SUPERVISORS", OWNERSHIP),
    "the_login_is_never_the_services_own": _guard(
        "node/processes/ownership.py", "if pid in self.self_and_ancestors:", OWNERSHIP, "if False:",
    ),
    "the_node_looks_again_before_the_hold": _guard("node/offline.py", "doubt is not None", OWNERSHIP),
    "no_stop_script_is_run_on_a_pid_file_that_names_a_stranger": _guard(
        "node/offline.py", "stranger is not None", OWNERSHIP,
    ),
    "a_held_service_that_is_started_over_and_over_is_stopped": _guard(
        "node/online.py", "offline.end_restarts(node, seen, restarts)", SWITCHING, "pass",
    ),
    "nothing_is_killed_unless_that_is_allowed": _guard("node/offline.py", "service.stop_kill", OWNERSHIP, "True"),
    "the_processes_of_before_must_be_gone": _guard(
        "node/processes/probe.py", "self._remembered(remembered, everything) | self._alike", OWNERSHIP, "self._alike",
    ),
    "no_process_like_them_may_be_there": _guard(
        "node/processes/probe.py", ' | self._alike(remembered["likes"], everything)', OWNERSHIP, "",
    ),
    "nobody_may_listen_on_the_ports": _guard("node/offline.py", "set(look.listening) - ", SWITCHING, "set() - "),
    "a_node_starts_only_when_its_old_process_is_gone": _guard(
        "node/online.py", "while look.running:", SWITCHING, "while False:",
    ),
    "no_process_older_than_its_file_is_taken_for_the_new_one": _guard(
        "node/online.py", "if old := self._older(look):", SWITCHING, "if old := []:",
    ),
    "a_node_serves_with_a_process_younger_than_its_file": _guard(
        "node/online.py", "if self._older(look):", SWITCHING, "if False:",
    ),
    "a_node_serves_on_its_ports": _guard("node/online.py", "named_ports=self._node.service.ports,", SWITCHING, ""),
    "a_node_serves_in_health": _guard(
        "node/online.py", "obstacle=evidence.obstacle, health=answer", SWITCHING, "obstacle=evidence.obstacle",
    ),
    "a_node_serves_with_a_connection_to_timelock": _guard("node/online.py", 'not proof["timelock"]', SWITCHING),
    # The probes: the hold, and the files of a node
    "a_service_must_see_the_hold": _guard("node/processes/probe.py", " or self._unread(look)", OWNERSHIP, ""),
    "a_file_that_is_mounted_by_itself_is_held_only_if_the_mount_ends": _guard(
        "node/files/config_in_use.py", "if read and (keeper", OWNERSHIP, "if False and (keeper",
    ),
    "the_hold_replaces_the_configuration": _guard(
        "node/files/hold.py", "disk.move(beside.next, beside.path)\n        except", SWITCHING, "pass\n        except",
    ),
    "a_hold_must_be_unchanged": _guard("node/files/hold.py", "not is_intact(beside, marker)", SWITCHING),
    "a_hold_must_be_unchanged_after_the_look_too": _guard(
        "node/offline.py", "    require_held(node, marker)", SWITCHING, "    pass",
    ),
    "a_held_node_that_comes_up_is_no_rehearsal": _guard("node/hold_check.py", "if evidence:", TRIAL, "if False:"),
    "systemd_does_not_start_a_held_node": _guard(
        "operations/node_stage.py", "node.manager.install_barrier(node.install.marker)", TRIAL, "pass",
    ),
    "a_node_works_under_its_lock_file": _guard(
        "node/files/lock.py", "fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)",
        f"{NODE}::test_a_module_that_is_stopped_keeps_its_successor_out_and_one_that_waited_obeys_the_newer_run",
        "pass",
    ),
    "a_node_is_held_only_by_a_run_that_it_obeys": _guard(
        "operations/node_offline.py", 'obey(node.install, run, holds=state in ("offline", "held"))',
        f"{NODE}::test_a_newer_run_takes_a_held_node_over", "pass",
    ),
    "a_node_is_started_only_by_a_run_that_it_obeys": _guard(
        "operations/node_online.py", "obey(node.install, run)", f"{NODE}::test_a_newer_run_takes_a_held_node_over",
        "pass",
    ),
    "the_new_file_is_bound_to_the_one_that_it_was_made_from": _guard(
        "node/staging.py", 'source not in (about["source_sha256"], about["sha256"])', SWITCHING,
    ),
    "the_new_file_is_what_was_staged": _guard("node/staging.py", 'disk.sha256(staged) != about["sha256"]', SWITCHING),
    "the_source_of_the_new_file_is_what_was_held": _guard(
        "node/files/switching.py", 'about["source_sha256"] != marker["sha256"]', SWITCHING,
    ),
    "a_file_that_is_there_already_is_the_one_that_the_plan_has_read": _guard(
        "node/online.py", "_require_as_looked_at(node, looked_at)", SWITCHING, "pass",
    ),
    "a_failed_switch_is_harmless_only_behind_its_hold": _guard(
        "procedures/node_progress.py", 'last.get("held")', f"{UNITS}/procedures/test_node_progress.py", "True",
    ),
    # The probes: pods
    "a_pod_is_seen_to_end": _guard(
        "kubernetes/offline.py", "workload.pods_not_confirmed_ended and not _may_skip_pod_exit_proof(workload)",
        WORKLOAD,
    ),
    "a_running_container_is_no_end": _guard(
        "kubernetes/pods.py", '"running" in state', f"{UNITS}/kubernetes/test_reading.py",
    ),
    "the_cluster_has_seen_the_stop": _guard("kubernetes/offline.py", "not workload.is_generation_observed", WORKLOAD),
    "every_pod_that_may_run_is_deleted": _guard(
        "kubernetes/offline.py", "not all(pod.is_terminating for pod in workload.live_pods)", WORKLOAD,
    ),
    "a_gated_pod_has_not_ended": _guard(
        "kubernetes/workload.py", "pod.is_terminating or not is_gated(pod.spec)", WORKLOAD, "True",
    ),
    "no_rollout_starts_a_second_embedded_pod": _guard(
        "kubernetes/workload.py", 'self.manifest["spec"].get("strategy", {}).get("type") != "Recreate"',
        f"{WRITERS}::test_no_answer_to_a_rehearsal_makes_two_embedded_pods_and_one_serves_in_the_end",
    ),
    "a_lone_pod_ends_before_it_is_deleted": _guard(
        "kubernetes/offline.py", "not workload.is_single_pod_deployment",
        f"{WRITERS}::test_no_answer_to_a_rehearsal_makes_two_embedded_pods_and_one_serves_in_the_end", "True",
    ),
    "no_other_pod_has_the_configuration": _guard(
        "kubernetes/sharing.py", "pod.may_run and workload.find_shared_config_key(pod.spec)", WORKLOAD,
    ),
    "a_shared_file_is_switched_only_when_all_its_pods_have_ended": _guard(
        "kubernetes/switching.py", "[workload, *workload.siblings]", SHARED, "[workload]",
    ),
    "a_job_with_the_configuration_stays_suspended": _guard(
        "kubernetes/sharing.py", 'not job["spec"].get("suspend")', SHARED,
    ),
    "a_paused_deployment_has_a_gated_replica_set": _guard(
        "kubernetes/revisions.py", "workload.is_paused and replica_set is newest",
        f"{UNITS}/kubernetes/test_neighbours.py",
    ),
    "no_second_pod_starts_beside_a_lost_one": _guard("kubernetes/switching.py", "held.replicas == 1", WORKLOAD),
    # The probes: sessions and poolers
    "no_process_of_the_host_may_be_connected_to_the_store": _guard(
        "node/offline.py", "while left:", SWITCHING, "while False:",
    ),
    "a_session_of_another_is_refused": _guard(
        "operations/kvs_sessions_info.py", "    if sessions:\n",
        f"{MODULES}::test_a_session_is_refused_where_that_is_asked_for_and_named", "    if False:\n",
    ),
    "a_session_of_another_leaves_no_proof": _guard(
        "operations/kvs_sessions_info.py", "complete and not sessions", f"{UNITS}/stores/clients/test_sessions.py",
        "complete",
    ),
    "every_host_of_cassandra_must_have_been_looked_at": _guard(
        "stores/clients/sessions.py", "if not missing:", f"{UNITS}/stores/clients/test_sessions.py", "if True:",
    ),
    "every_client_of_a_pooler_counts": _guard(
        "stores/clients/poolers.py", "direct + pooled", f"{PLAN}/sessions/test_route.py", "direct",
    ),
    "every_session_that_is_not_the_poolers_own_counts": _guard(
        "stores/clients/poolers.py", "direct + pooled", f"{PLAN}/sessions/test_route.py", "pooled",
    ),
    "a_new_session_is_the_poolers_only_from_its_host": _guard(
        "stores/clients/poolers.py", "is_from_host and ", f"{PLAN}/sessions/test_route.py", "",
    ),
    "a_pooler_that_no_node_uses_is_asked": _guard(
        "planning/sessions/spare_poolers.py", "self._consoles or self._ports", f"{PLAN}/sessions/test_route.py",
    ),
    # The probes: idle and waiting clients
    "no_client_has_written_down_a_timestamp_while_all_is_quiet": _guard(
        "operations/timestamp_info.py", "if punch:",
        f"{MODULES}::test_a_client_that_writes_down_a_timestamp_when_none_is_to_run_is_noticed_whatever_its_counter",
        "if False:",
    ),
    "an_idle_period_goes_on_only_if_nobody_has_taken_a_timestamp": _guard(
        "procedures/leave_namespace.py", "is_namespace_idle(earlier.left, answer)",
        f"{STEPS}::test_the_idle_period_passes_during_a_failed_start_unless_somebody_takes_a_timestamp", "True",
    ),
    "the_quiet_period_passes": _guard(
        "procedures/leave_namespace.py", "idle.left, context.outage_context.quiet_wait",
        f"{STEPS}::test_the_whole_quiet_period_passes_before_any_node_is_configured", "idle.left, 0",
    ),
    "the_last_timestamp_follows_the_one_before_without_a_gap": _guard(
        "procedures/leave_namespace.py", "quiet_since=since, ",
        f"{STEPS}::test_a_timestamp_that_somebody_takes_of_the_namespace_that_is_left_is_found", "",
    ),
    "an_idle_client_is_found_by_what_it_writes_down": _guard(
        "procedures/leave_namespace.py", "timestamp_info(caller, kvs=context.kvs, written_before=idle.written)",
        f"{STEPS}::test_an_idle_client_that_the_store_may_not_show_is_found_by_what_it_writes_down", "pass",
    ),
    "an_idle_client_is_waited_for_if_no_node_shows_the_way_to_the_store": _guard(
        "procedures/arguments.py", " and not plan.sessions_recalled", f"{UNITS}/procedures/test_arguments.py", "",
    ),
    "no_store_is_opened_beside_a_client_of_timelock": _guard(
        "stores/waiting_clients.py", "not lowest <= punch.timestamp <= state.bound", WAITING,
    ),
    "a_punch_from_an_earlier_block_is_watched_again": _guard(
        "stores/waiting_clients.py", "punch.timestamp < bound - BLOCK", WAITING,
    ),
    "no_store_is_opened_beside_a_silent_client": _guard("stores/waiting_clients.py", "not clients.are_proved", WAITING),
    # The closed store, which keeps a waiting client out after a rollback
    "a_bound_is_made_live_only_when_every_node_is_configured": _guard(
        "gate/live_bound.py", "require_each(of_files, CONFIGURED)",
        f"{EFFECTS}::test_a_bound_is_made_live_only_with_this_runs_proof_that_every_node_is_configured", "pass",
    ),
    "a_store_is_opened_only_when_every_node_serves": _guard(
        "gate/bound_rules.py", "require_each(proofs, SERVING)",
        f"{EFFECTS}::test_a_store_is_opened_only_when_every_node_serves", "pass",
    ),
    "a_live_bound_is_guarded_until_all_nodes_serve": _guard(
        "procedures/rollback.py", "at_least, True, ",
        f"{STEPS}::test_a_live_bound_is_guarded_until_all_serve_and_is_raised_once_if_timelock_comes_near",
        "at_least, False, ",
    ),
    "a_bound_is_made_live_far_above_timelock": _guard(
        "procedures/checks/rollback.py", 'fresh + parse_number(margin, "margin")',
        f"{STEPS}::test_a_live_bound_is_guarded_until_all_serve_and_is_raised_once_if_timelock_comes_near", "fresh",
    ),
    "a_bound_is_raised_if_timelock_has_come_near": _guard(
        "procedures/rollback.py", "if raise_to is not None:",
        f"{STEPS}::test_a_live_bound_is_guarded_until_all_serve_and_is_raised_once_if_timelock_comes_near", "if False:",
    ),
    "a_live_bound_is_above_what_timelock_has_issued": _guard(
        "gate/live_bound.py", 'max(at_least, int(proofs.timelock["fresh_timestamp"]))',
        f"{MODULES}::test_the_way_back_ends_above_what_timelock_issued", "at_least",
    ),
    # The plan: no probe is blind
    "the_probe_of_the_ports_must_see_the_node": _guard(
        "serving_state.py", "if missing_ports:", f"{PLAN}/test_fleet_plan.py", "if False:",
    ),
    "an_older_process_is_on_timelock_only_with_a_connection_to_its_address": _guard(
        "planning/timelock_use.py", " & _find_timelock_addresses(look)", f"{PLAN}/test_timelock_use.py", "",
    ),
    "the_probe_of_the_sessions_must_see_the_node": _guard(
        "planning/sessions/visibility.py", "[_refuse_nodes_without_session(service, hidden)] if hidden else []",
        f"{PLAN}/test_fleet_plan.py", "[]",
    ),
    "pods_on_cassandra_need_a_fence_if_nobody_sees_them": _guard(
        "planning/sessions/visibility.py", "node.workload and is_login_fence_requested(service.store)",
        f"{PLAN}/checks/test_workloads.py", "node.workload",
    ),
    "the_hosts_of_cassandra_must_show_each_pod": _guard(
        "planning/sessions/visibility.py", 'has_session_per_pod(node, service.store["sessions"])',
        f"{PLAN}/checks/test_workloads.py", "True",
    ),
    "a_node_that_is_down_was_seen_running": _guard("planning/checks/node_checks.py", "node.was_seen and ", NEXT, ""),
    "a_node_that_is_down_was_seen_at_the_store": _guard(
        "planning/checks/node_checks.py", " and (is_own or node.name in seen)", NEXT, "",
    ),
    "a_node_that_serves_shows_its_session_now": _guard(
        "planning/sessions/visibility.py", "service.record.has_unfinished_run or node.is_down", NEXT, "True",
    ),
    "no_pod_is_spared_that_may_have_a_block": _guard(
        "planning/facts.py", "self.was_handed_over and", f"{PLAN}/test_siblings.py", "self.is_bound_invalidated and",
    ),
    "no_autoscaler_adds_a_pod_outside_the_election": _guard(
        "planning/checks/election_checks.py", "judge_election(raised).split", f"{PLAN}/checks/test_election_checks.py",
    ),
    # The parsers: the inventory, and which store and cluster a file names
    "a_host_is_a_node_of_one_service": _guard(
        "planning/checks/inventory.py", 'node["service"] and len(named) > 1', f"{UNITS}/planning/test_fleet_plan.py",
    ),
    "a_template_is_what_the_service_reads": _guard(
        "planning/checks/templates.py", 'node.config.get("differs_in_pod")', f"{PLAN}/test_siblings.py",
    ),
    "the_store_is_the_one_that_the_running_service_has": _guard(
        "client_config/java_options.py", "keys and keys[0] in _APPLIED_KEYS",
        f"{UNITS}/client_config/test_java_options.py",
    ),
    "the_store_is_the_one_of_the_install_configuration": _guard(
        "client_config/cassandra_address.py", "own = _listed(block, version)",
        f"{UNITS}/client_config/test_cassandra_address.py", "own = None",
    ),
    "the_running_service_uses_the_store_that_was_read": _guard(
        "planning/checks/wall_clock_checks.py", "silent = _list_nodes_missing_punches(service)",
        f"{UNITS}/planning/checks/test_wall_clock_checks.py", "silent = []",
    ),
    "another_list_has_a_server_that_the_nodes_use": _guard(
        "planning/procedures/server_list.py", "not in_common(used, listed)", f"{PLAN}/procedures/test_server_list.py",
    ),
    "another_list_leads_to_the_same_leader": _guard(
        "procedures/rolling.py", "require_same_timelock_cluster(node, used, fresh)",
        f"{STEPS}::test_another_list_must_have_a_server_that_the_nodes_use", "pass",
    ),
    # The stores: identity
    "a_server_that_withholds_its_timeline_must_have_run_on": _guard(
        "identity.py", "started[0] != started[1]", f"{UNITS}/test_identity.py",
    ),
    "the_store_is_the_one_that_the_run_began_with": _guard(
        "identity.py", "difference = same_kvs(before, now)", f"{UNITS}/test_identity.py", "difference = None",
    ),
    "the_store_was_not_put_back_to_an_older_state": _guard(
        "identity.py", 'int(now.get("position", 0)) < int(before.get("position", 0))', f"{UNITS}/test_identity.py",
    ),
    "the_table_is_the_one_that_the_login_of_the_service_finds": _guard(
        "stores/postgres/store.py", 'kvs.get("service_user") or ',
        f"{TABLE}::test_every_effect_is_on_the_table_of_the_service_whatever_the_login_itself_finds", "",
    ),
    "a_table_is_not_chosen_of_several_where_nobody_can_tell": _guard(
        "stores/postgres/table.py", "schemas is None and len(found) > 1",
        f"{TABLE}::test_where_nobody_can_tell_the_table_both_are_named_with_their_bounds",
    ),
    "an_effect_is_on_the_table_that_was_read": _guard(
        "stores/postgres/table.py", "now != (place.oid,)",
        f"{TABLE}::test_a_table_that_came_in_the_place_of_the_one_that_was_read_is_not_touched",
    ),
    "an_effect_is_on_the_table_on_record": _guard(
        "stores/postgres/store.py", "known not in (None, place.oid)",
        f"{TABLE}::test_no_effect_of_a_run_is_on_another_table_than_the_one_on_its_record",
    ),
    "no_variable_of_the_controller_leads_a_connection_elsewhere": _guard(
        "stores/postgres/connection.py", "pg_variable_hider.hide_variables()",
        "tests/integration/postgres/test_postgres_connection.py"
        "::test_several_connections_at_once_are_all_made_without_the_environment",
        "threading.Lock()",
    ),
    # The stores: atomicity, the lock and replication
    "the_invalidation_compares_the_bound": _guard(
        "stores/postgres/store.py", "number != expected_bound",
        f"{STORE}::TestPostgres::test_a_bound_that_is_not_the_expected_one_is_left_alone",
    ),
    "a_change_of_the_bound_is_read_back": _guard(
        "stores/postgres/store.py", "is_achieved(after)",
        f"{STORE}::test_a_value_that_a_trigger_puts_in_place_of_ours_is_noticed", "True",
    ),
    "an_effect_keeps_the_record_locked": _guard(
        "stores/postgres/store.py", ", keep=True",
        f"{STORE}::test_a_lock_cannot_be_taken_over_in_the_middle_of_an_effect", "",
    ),
    "an_effect_keeps_the_table_locked": _guard(
        "stores/postgres/store.py", "postgres_table.lock(cursor, place, self._table)",
        f"{EFFECTS}::test_a_block_that_a_client_takes_while_the_invalidation_waits_is_seen", "pass",
    ),
    "a_lost_session_is_ended_before_the_store_is_read": _guard(
        "stores/postgres/connection.py", "session and self._settle(session)",
        f"{STORE}::test_a_commit_that_never_arrived_is_read_back_as_not_done_and_cannot_come_late",
    ),
    "a_closed_store_is_opened_for_a_client_only_at_ts": _guard(
        "operations/timestamp_open.py", "number != expected",
        f"{STEPS}::test_a_store_is_opened_for_a_client_only_with_the_proofs_of_an_invalidation",
    ),
    "a_raise_leaves_the_store_closed": _guard(
        "stores/cassandra/store.py", "guarded or state.guarded",
        f"{STEPS}::test_a_rehearsal_and_a_put_back_after_a_lost_answer_leave_a_store_closed", "guarded",
    ),
    "cassandra_is_read_at_serial": _guard("stores/cassandra/store.py", ", serial=True", CASSANDRA, ""),
    "the_invalidation_on_cassandra_compares_the_bound": _guard(
        "stores/cassandra/store.py", "if number != expected:", CASSANDRA, "if False:",
    ),
    "the_lock_is_read_just_before_a_batch": _guard(
        "stores/cassandra/store.py", "                require_guard(self._record.read(), guard)\n", CASSANDRA, "",
    ),
    "a_write_that_may_still_be_made_has_not_failed": _guard(
        "stores/cassandra/store.py", "unseen(problem) if sent else problem", CASSANDRA, "problem",
    ),
    "a_read_that_fails_after_a_batch_leaves_it_unknown": _guard(
        "stores/cassandra/store.py", "as refusal:\n                raise unseen(refusal) if sent", CASSANDRA,
        "as refusal:\n                raise refusal if sent",
    ),
    "a_batch_that_is_refused_leaves_an_earlier_one_unknown": _guard(
        "stores/cassandra/store.py", 'unreachable":\n                    raise unseen(refusal)', CASSANDRA,
        'unreachable":\n                    raise refusal',
    ),
    "a_lock_is_taken_from_another_run_only_by_its_name": _guard(
        "stores/lock.py", 'holder.get("run_id") != take_over', f"{UNITS}/stores/test_lock.py",
    ),
    "a_repair_records_its_intent_with_its_lock": _guard(
        "stores/lock.py", "if claim.changes else",
        f"{BACKUPS}::test_a_repair_that_dies_after_its_lock_has_not_wiped_out_the_evidence", "if False else",
    ),
    "the_lock_is_taken_only_at_the_epoch_of_the_plan": _guard(
        "stores/lock.py", "planned is not None and epoch != planned", CASSANDRA,
    ),
    "the_sides_at_the_lock_are_as_planned": _guard(
        "stores/lock.py", 'document.get("sides") != claim.planned',
        f"{STEPS}::test_nor_if_the_run_that_has_it_has_let_nodes_start_since_the_plan",
    ),
    "what_only_the_primary_has_is_not_done": _guard(
        "stores/postgres/store.py", "not confirmed and self._connection.standbys().has_synchronous_commits",
        f"{EFFECTS}::test_no_invalidation_counts_while_a_synchronous_standby_is_away",
    ),
    "an_asynchronous_standby_is_waited_for": _guard(
        "stores/postgres/store.py", "standbys.has_lagging_standby(position)",
        f"{EFFECTS}::test_an_invalidation_waits_for_an_asynchronous_standby_that_is_behind",
    ),
    "a_change_by_the_client_waits_for_the_standbys": _guard(
        "stores/postgres/store.py", "self._standbys_that_have_it(confirmed=False)",
        f"{EFFECTS}::test_the_run_that_leaves_the_change_to_a_client_waits_for_the_synchronous_standby_too", "()",
    ),
    "the_replication_must_bear_it": _guard(
        "planning/checks/store_checks.py", "concerned and finding.is_refusal and not deferred",
        f"{PLAN}/checks/test_replication.py",
    ),
    # The stores: the fence
    "a_fence_ends_the_sessions_of_the_old_login": _guard(
        "stores/postgres/store.py", "self._end_sessions(login, guard)",
        f"{FENCE}::test_a_login_is_shut_out_its_sessions_are_ended_and_a_second_time_nothing_changes", "[]",
    ),
    "a_fence_compares_the_lock": _guard(
        "stores/postgres/store.py", "self._require_guard(cursor, place, guard)\n            if enabled",
        f"{FENCE}::test_a_run_that_has_lost_its_lock_shuts_nobody_out_and_lets_nobody_in", "if enabled",
    ),
    "nobody_is_let_in_while_the_store_is_invalidated": _guard(
        "stores/postgres/store.py", "require_openable(postgres_table.state(cursor, place, self._table))",
        f"{FENCE}::test_nobody_is_let_in_again_to_a_store_that_is_invalidated", "pass",
    ),
    "a_fence_on_cassandra_writes_down_what_it_takes": _guard(
        "stores/cassandra/login.py", "self._note(login, _both(held, self._taken(login)), guard)", CASSANDRA, "pass",
    ),
    "a_fence_on_cassandra_is_tried": _guard("stores/cassandra/login.py", "trial.require_refused()", CASSANDRA, "pass"),
    "a_fence_on_cassandra_reads_the_lock": _guard(
        "stores/cassandra/login.py", "require_guard(self._record.read(), guard)", CASSANDRA, "pass",
    ),
    # TimeLock's client
    "a_way_back_begins_only_when_nobody_uses_timelock": _guard(
        "timelock/cluster.py", "if is_namespace_idle(earlier, later):", f"{UNITS}/timelock/test_timelock_info.py",
        "if True:",
    ),
    "a_fast_forward_is_read_back": _guard(
        "timelock/cluster.py", "if not is_above(fresh, timestamp):", f"{UNITS}/timelock/test_operations.py",
        "if False:",
    ),
    "fresh_timestamps_rise": _guard(
        "timelock/client.py", "before is not None and number <= before", f"{UNITS}/timelock/test_operations.py",
    ),
    "a_quiet_namespace_has_kept_its_leader": _guard(
        "timelock/cluster.py", 'earlier["leader"] != later["leader"]', f"{UNITS}/timelock/test_timelock_info.py",
    ),
    "a_namespace_must_move_by_more_than_the_runs_own_calls": _guard(
        "timelock/cluster.py", 'first["fresh_timestamp"] > own_requests', f"{UNITS}/timelock/test_timelock_info.py",
        'first["fresh_timestamp"] > 0',
    ),
    # The operator: what the plan checks of a word, and what it advises
    "no_node_is_started_by_hand_beside_another_refusal": _guard(
        "planning/next_command.py", '{refusal["code"] for refusal in refusals} - _CODES_OF_A_MOVE != {UNHEALTHY_CODE}',
        f"{STARTS}::test_no_start_is_offered_for_a_node_whose_file_names_another_store",
    ),
    "a_timelock_that_answers_is_not_lost": _guard(
        "planning/procedures/rollback.py", "service.fresh_timestamp is not None", f"{PLAN}/procedures/test_rollback.py",
    ),
    "the_number_for_a_lost_timelock_is_above_all_that_is_known": _guard(
        "planning/procedures/rollback.py", "too_high and not service.is_bound_live",
        f"{PLAN}/procedures/test_rollback.py",
    ),
    "a_repair_needs_a_timelock_that_nobody_has_used": _guard(
        "gate/numbers.py", "not is_above(reached, witness.number)", f"{PLAN}/checks/test_manual_migration.py",
    ),
}  # fmt: skip
"""By what the argument trusts."""
