# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that no other client uses the store or TimeLock
  block:
    - name: Check that no client uses the store or the namespace
      atlasdb.timelock.handover_step:
        step: quiet_stop
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_idle
      when: timelock_is_coordinator

    # The proofs are renewed while the service can still be put back. A configured node has no hold left to prove.
    - name: Check again if the first proof is too old
      ansible.builtin.include_tasks: steps/prove_idle_again.yml
      when: not timelock_of_coordinator.timelock_idle.young | default(true)
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
