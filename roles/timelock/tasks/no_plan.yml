# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Ansible may not have loaded any action of the collection yet, and only those print below the recap.
- name: Prepare the final message
  atlasdb.timelock.say: {lines: []}
  run_once: true

- name: Refuse the run before its plan
  ansible.builtin.fail:
    msg: "{{ timelock_call_refusal | default('no plan' | atlasdb.timelock.refusal_for) }}"
  run_once: true
