# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: call_refusal
  version_added: 0.3.0
  short_description: For the roles only. The refusal of a wrong call of a playbook
  positional: localhost, tags
  options:
    _input:
      description: The plan file that the run applies. Empty if it names none, and null if the run changes nothing.
      type: raw
      required: true
    localhost:
      description: The variables of localhost.
      type: dict
      required: true
    tags:
      description: Has no effect.
      type: list
      elements: str
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The refusal as a message, or an empty text.
    type: str
