# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# No node has come to serve where the service was to go, so the run rolls it back by itself.
- name: Keep what went wrong
  ansible.builtin.set_fact:
    timelock_given_up: >-
      {{ {'failure': timelock_failure, 'ts': timelock_bound.ts,
          'idle': timelock_serving_first.idle | default(none) or timelock_read_back.idle | default(none)}
         if timelock_is_coordinator else none }}
    timelock_steps: "{{ ('rename back' if timelock_renaming else 'turn back') | atlasdb.timelock.handover_steps }}"
    timelock_has_failed: false
    timelock_failure:

- name: Roll back, or rename back
  ansible.builtin.include_tasks: "{{ timelock_steps.files | first }}.yml"
