# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# From here on the service goes as in reverse.yml or rename.yml. No earlier result may stand in for a later one.
- name: Forget the failed run's results  # noqa: var-naming[no-role-prefix] (results of the role atlasdb too)
  ansible.builtin.set_fact:
    timelock_has_turned: true
    timelock_settings: >-
      {{ timelock_settings
         | combine({} if timelock_renaming else {'direction': 'reverse', 'playbook': 'reverse.yml'}) }}
    timelock_lock: {}
    timelock_intent: {}
    timelock_staged: {}
    timelock_quiet: {}
    timelock_bound: {}
    timelock_forwarded: {}
    timelock_read_back: {}
    timelock_handed_over: {}
    timelock_serving_first: {}
    atlasdb_staged: {}
    atlasdb_offline: {}
    atlasdb_online: {}
