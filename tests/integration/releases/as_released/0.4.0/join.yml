# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Tell the load balancer
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }} joins, on {{ ansible_facts.system }}"
