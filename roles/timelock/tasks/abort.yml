# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# An entry point for users' plays. It must include the steps, and not import them: see handover.yml.
- name: Restore the nodes
  ansible.builtin.include_tasks: procedures/abort.yml
