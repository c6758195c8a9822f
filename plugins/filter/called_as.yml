# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: called_as
  version_added: 0.3.0
  short_description: For the roles only. The playbook of a run
  positional: rehearsing, repair
  options:
    _input:
      description: The role's C(timelock_direction).
      type: str
      required: true
    rehearsing:
      description: Whether the run is a rehearsal.
      type: bool
      required: true
    repair:
      description: Whether the run is a repair.
      type: bool
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The name of its file.
    type: str
