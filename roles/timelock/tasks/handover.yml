# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# An include loads the steps anew for each batch of a play with serial. Imported tasks are shared between the batches,
# and ansible-core 2.22 would keep the first batch's value of their run_once.
- name: Run the service's planned procedure
  ansible.builtin.include_tasks: >-
    {{ (timelock_planned_procedure | atlasdb.timelock.handover_steps).files | first }}.yml
  when: timelock_planned_procedure is truthy
