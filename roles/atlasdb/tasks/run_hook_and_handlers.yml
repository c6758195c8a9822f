# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The collection's plays switch task_timeout off, so the hook gets it back. Without one it keeps the limit of its play.
- name: Run the hook, and then its handlers
  block:
    - name: Load the hook's tasks, with task_timeout
      ansible.builtin.include_tasks:
        file: "{{ atlasdb_hook_file }}"
        apply: {timeout: "{{ atlasdb_task_timeout }}"}
      vars: {atlasdb_is_hook: true}
      when: atlasdb_task_timeout > 0

    - name: Load the hook's tasks
      ansible.builtin.include_tasks: "{{ atlasdb_hook_file }}"
      vars: {atlasdb_is_hook: true}
      when: atlasdb_task_timeout <= 0
  always:
    # Also after a failure: left for later, a handler of the first hook would undo the second.
    - name: Run the handlers that the hook has notified
      ansible.builtin.meta: flush_handlers
