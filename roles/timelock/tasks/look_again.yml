# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# This is an include, because a skipped import would overwrite the existing proofs.
- name: Renew old proofs
  ansible.builtin.include_tasks: stop.yml
  when: not timelock_of_coordinator.timelock_forwarded.young

- name: Look at the hosts of the store
  ansible.builtin.import_tasks: look_at_own_store_hosts.yml
