# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# ansible-core 2.16 finds no tasks_from in a folder, and would say that in place of the version that is needed.
- name: Choose the procedure of each service
  ansible.builtin.import_tasks: plan/choose.yml
