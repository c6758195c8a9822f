# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# In a wave the first node to stop has waited for the last.
- name: See whether the proofs of all nodes are still young
  atlasdb.timelock.handover_check:
    that: young
    proofs: "{{ timelock_gone.proofs }}"
    max_proof_age: "{{ timelock_max_proof_age }}"
  register: timelock_age
  when: timelock_is_coordinator

- name: Take them again where they are not
  ansible.builtin.include_tasks: stop_nodes.yml
  when: not timelock_of_coordinator.timelock_age.young | default(true)

# This is an include, because a skipped import would overwrite the existing proofs.
- name: Refuse unless every node is held, and gone
  ansible.builtin.include_tasks: nodes_gone.yml
  when: not timelock_of_coordinator.timelock_age.young | default(true)

- name: Shut out the old login, and end its sessions
  atlasdb.timelock.kvs_login:
    kvs: "{{ timelock_known.kvs }}"
    login: "{{ timelock_known.plan.fence.old }}"
    state: disabled
    nodes: "{{ timelock_known.plan.nodes_to_stop }}"
    node_proofs: "{{ timelock_gone.proofs }}"
    max_proof_age: "{{ timelock_max_proof_age }}"
    run_id: "{{ timelock_run_id }}"
    epoch: "{{ timelock_known.epoch }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  when: timelock_is_coordinator
