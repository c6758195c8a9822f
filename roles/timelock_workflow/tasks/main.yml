# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# See no_plan.yml of the role timelock.
- name: Prepare the final message
  atlasdb.timelock.say: {lines: []}

- name: Check that awx.awx is installed
  ansible.builtin.fail:
    msg: "{{ 'no awx.awx' | atlasdb.timelock.refusal_for }}"
  # The lookup returns none only if the plugin cannot be loaded.
  when: >-
    lookup('ansible.builtin.config', 'return_all', plugin_type='lookup', plugin_name='awx.awx.controller_api',
           on_missing='skip', errors='ignore') is none

# Ansible resolves the modules of an included file only when it reaches the include.
- name: Create the workflow with awx.awx
  ansible.builtin.include_tasks: workflow.yml
