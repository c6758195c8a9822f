# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: refusal_for
  version_added: 0.3.0
  short_description: For the roles only. The message for a mistake that a task has found
  options:
    _input:
      description: V(no entry point) or V(no awx.awx).
      type: str
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The refusal, with its code and what to do.
    type: str
