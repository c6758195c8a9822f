# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: selection_refusal
  version_added: 0.6.0
  short_description: For the roles only. The refusal if only a part of a playbook would run
  positional: hostvars, result, has_first_play
  options:
    _input:
      description: The hosts on which the playbook should have begun.
      type: list
      elements: str
      required: true
    result:
      description: The variable that the first task of the plan registers.
      type: str
      required: true
    has_first_play:
      description: Whether the play that some playbooks have before the plan has done its work.
      type: bool
      default: true
  extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.hostvars]
RETURN:
  _value:
    description: The refusal as a message, or an empty text.
    type: str
