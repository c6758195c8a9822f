# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The steps of a migration while nothing serves. The coordinator takes them alone where it suffices, so that Ansible
# starts no process for another node.
- name: Bring TimeLock above TS, invalidate the old timestamp service, and restart one node
  ansible.builtin.include_tasks: window_steps.yml
  # The order matters: the last term cannot be evaluated for a service that was not begun or not prepared.
  run_once: "{{ timelock_todo == 'migrate' and not timelock_service_failed and timelock_coordinator_suffices }}"
  when:
    - timelock_todo == 'migrate'
    - not (timelock_asks_one and timelock_service_failed)
    - timelock_is_coordinator or not timelock_coordinator_suffices
  vars:
    # A coordinator cannot prove its other nodes again, if their proofs become too old before the invalidation.
    timelock_coordinator_suffices: >-
      {{ timelock_asks_one and not timelock_takes_all_nodes
         and timelock_results.proof_age < (timelock_max_proof_age | float) / 4 }}
