# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse a call without an entry point
  ansible.builtin.import_tasks: no_plan.yml
  vars:
    timelock_call_refusal: "{{ 'no entry point' | atlasdb.timelock.refusal_for }}"
