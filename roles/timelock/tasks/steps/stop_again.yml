# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Renews the proofs that the nodes are gone. Always included: a skipped import would overwrite the existing proofs.
- name: Hold and stop the node
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: stop.yml
    rolespec_validate: false
  vars:
    atlasdb_run: "{{ timelock_part.run }}"
    timelock_defers_failure: true
    atlasdb_store: "{{ timelock_settings.view if timelock_settings.view.kind == 'nodes' else {} }}"
  when: timelock_part.stops

- name: Apply the fence, and check the store's hosts
  ansible.builtin.include_tasks: steps/after_stop.yml
  when: timelock_part.watches_store
