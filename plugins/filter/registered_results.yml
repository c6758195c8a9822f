# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: registered_results
  version_added: 0.6.0
  short_description: For the roles only. The results that the steps have registered on a host
  options:
    _input:
      description: The variables of the host.
      type: dict
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: Each result, under the name of its variable.
    type: dict
