# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run atlasdb_before_stop_tasks
  ansible.builtin.include_tasks: run_hook_and_handlers.yml
  vars:
    atlasdb_hook_file: "{{ ['.' | realpath, atlasdb_before_stop_tasks | expanduser] | path_join }}"
  when:
    - atlasdb_before_stop_tasks | length > 0
    - atlasdb_offline is not defined
