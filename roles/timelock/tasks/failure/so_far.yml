# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A service that has failed is put back before the others of its wave start, and does not wait for them.
- name: Put back a service that has failed so far
  ansible.builtin.include_tasks: failure/decide.yml
  run_once: "{{ timelock_is_alone and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_awaits_put_back]
