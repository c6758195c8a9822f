# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: to_type
  version_added: 0.2.0
  short_description: For the roles only. The command for a playbook of the collection, ready to be pasted
  description:
    - The command has the options of this run. The line above it names those that may be secret, and are left out.
  positional: purpose
  options:
    _input:
      description: The playbook's file name.
      type: str
      required: true
    purpose:
      description: The first words of the line above the command.
      type: str
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: A line that says what the command is for, and the command.
    type: list
    elements: str
