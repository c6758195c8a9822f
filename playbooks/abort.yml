# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Brings each service whose run is unfinished back to where it was before that run: it is restored, rolled back, or
# renamed back. Leaves a finished service alone.
- name: Abort
  ansible.builtin.import_playbook: resume.yml
  vars:
    timelock_direction: abort
