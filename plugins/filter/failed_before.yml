# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: failed_before
  version_added: 0.6.0
  short_description: For the roles only. The refusal for hosts that have failed in an earlier play
  options:
    _input:
      description: The hosts.
      type: list
      elements: str
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The refusal, as the result of a failed task.
    type: dict
