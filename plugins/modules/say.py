#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: say
short_description: For the roles only. Show lines to the operator
version_added: 0.4.0
description:
  - With Ansible's default callback, and those derived from it, prints the lines as they are, once, whatever
    C(display_ok_hosts) says. Terminal control characters are shown as codes.
  - Any other callback gets the lines as the message of M(ansible.builtin.debug).
options:
  lines:
    description: The lines.
    type: list
    elements: str
    required: true
  is_good_verdict:
    description: Whether the lines end a run in which no service has failed. They are then repeated below the recap.
    type: bool
    default: false
    version_added: 0.6.0
  verdict:
    description: Lines to show below the recap. If they equal O(lines), a playbook called directly shows them once.
    type: list
    elements: str
    default: []
    version_added: 1.0.0
extends_documentation_fragment:
  [atlasdb.timelock.attributes, atlasdb.timelock.roles_only, atlasdb.timelock.attributes.read_only]
"""

EXAMPLES = r"""
- name: Show the table
  atlasdb.timelock.say:
    lines: "{{ table }}"
  run_once: true
"""

RETURN = r"""
msg:
  description: The lines, as they were given.
  returned: always
  type: list
  elements: str
"""
