# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: plan_lines
  version_added: 0.3.0
  short_description: For the roles only. The plan as a run prints it
  options:
    _input:
      description: The plan of the fleet, with its expected times.
      type: dict
      required: true
    at_once:
      description: How many services go side by side.
      type: int
      required: true
    widest:
      description: How many nodes stop at once.
      type: int
      required: true
    forks:
      description: Ansible's C(ansible_forks).
      type: int
      required: true
    validate_certs:
      description: Whether TimeLock's certificates are verified.
      type: bool
      required: true
    is_applied:
      description: Whether the run goes on to do what it shows.
      type: bool
      required: true
    with_diff:
      description: Whether the changes of the configurations are shown.
      type: bool
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The lines.
    type: list
    elements: str
