# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: typed
  version_added: 1.2.0
  short_description: For the roles only. The value of a role variable, in the type that its role declares
  description:
    - After C(-e NAME=VALUE) a value is text. This filter makes a boolean, a number or a list of numbers of it.
    - Null, empty text and a word that is no boolean give the variable's default. Text that is no number stays text.
  options:
    _input:
      description: The variable's name.
      type: str
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The variable's value.
    type: raw
