# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: failure_reason
  version_added: 1.2.0
  short_description: For the roles only. Why a task has failed
  options:
    _input:
      description: The task's result. It is null in the rescue of an include that could not be loaded.
      type: dict
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The task's message. If it has none, what the rest of its result shows.
    type: str
