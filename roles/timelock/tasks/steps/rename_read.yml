# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Take the last timestamp of the old namespace
  block:
    - name: Take the last timestamp, and record it
      atlasdb.timelock.handover_step:
        step: rename_read
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_bound
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
