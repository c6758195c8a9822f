# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Look at the hosts of a key-value service that does not tell who is connected
  ansible.builtin.import_tasks: look_at_store_hosts.yml
  vars:
    timelock_store_wait: "{{ timelock_known.session_wait }}"
  # A node that did not stop keeps its connections, so waiting for them to close is pointless.
  when: timelock_of_coordinator.timelock_gone is succeeded
