# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: get_procedure
  version_added: 0.6.0
  short_description: For the roles only. The names and properties of a procedure
  positional: is_undone
  options:
    _input:
      description: The direction of a request, such as V(migrate).
      type: str
      required: true
    is_undone:
      description: Whether to return the procedure that undoes it after a failed first start, if there is one.
      type: bool
      default: false
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description:
      - Its C(name), C(direction) and C(playbook).
      - Whether it C(starts_embedded), C(reactivates_bound), C(enters_new_namespace) or C(keeps_namespace).
    type: dict
