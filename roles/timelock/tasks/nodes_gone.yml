# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse unless every node is held, and gone
  atlasdb.timelock.handover_check:
    that: nodes
    nodes: "{{ timelock_known.plan.nodes_to_stop }}"
    results: "{{ timelock_results.stopped }}"
  register: timelock_gone
  when: timelock_is_coordinator
