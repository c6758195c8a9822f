# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Each service's first node represents the service in this play.
- name: Run the services side by side
  atlasdb.timelock.service_play:
    plan: "{{ timelock_planned }}"
    max_failed: "{{ 'timelock_max_failed_services' | atlasdb.timelock.typed }}"
  throttle: "{{ hostvars['localhost'].timelock_at_once }}"
  register: timelock_played
  # The recap counts the changes of the steps themselves.
  changed_when: false
