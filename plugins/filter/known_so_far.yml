# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: known_so_far
  version_added: 0.2.0
  short_description: For the roles only. A service's settings, and the results of its preparation
  positional: hostvars
  options:
    _input:
      description: The role's C(timelock_settings).
      type: dict
      required: true
  extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.hostvars]
RETURN:
  _value:
    description:
      - The value for O(atlasdb.timelock.handover_step#module:known). It holds the password of the store.
      - It has C(run) once the lock is taken, and C(down_since) once every node is staged.
    type: dict
