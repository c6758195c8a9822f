# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The stop step of the way back and of a rename.
- name: Hold and stop every node, and see that nobody else uses the store or TimeLock
  ansible.builtin.import_tasks: stop_and_look.yml

# The proofs are renewed while the service can still be put back. A configured node has no hold left to prove.
- name: Do it again where the first node has stopped long ago
  ansible.builtin.include_tasks: stop_and_look.yml
  when: not (timelock_of_coordinator.timelock_quiet | default({})).young | default(true)
