# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the service's planned procedure
  ansible.builtin.include_tasks: >-
    {{ (timelock_planned_procedure | atlasdb.timelock.handover_steps).files | first }}.yml
  when: timelock_planned_procedure is truthy
