# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: handover_steps
  version_added: 0.2.0
  short_description: For the roles only. The steps of a procedure
  options:
    _input:
      description: The procedure, or V(automated) if the clients invalidate the store themselves.
        V(rolling) is a rehearsal of one node at a time. V(turn back) and V(rename back) follow a failed start.
      type: str
      choices: [migrate, automated, reverse, rename, new list, rehearse, rolling, turn back, rename back]
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description:
      - C(files), the task files of the role in their order, and C(titles), what each step is called.
    type: dict
