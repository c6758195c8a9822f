# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared documentation for the modules and filters that only the collection's own roles call."""

from __future__ import annotations


class ModuleDocFragment:
    """Documentation fragments for the modules and filters that only the collection's own roles call.

    Used as C(extends_documentation_fragment: atlasdb.timelock.roles_only), or with the name of a part.
    """

    DOCUMENTATION = r"""
author:
  - the atlasdb.timelock authors (!UNKNOWN)
description:
  - The collection's own roles call this. A playbook of yours needs it only if it replaces one of them.
options: {}
"""

    HOSTVARS = r"""
options:
  hostvars:
    description: Ansible's C(hostvars).
    type: dict
    required: true
"""

    PLAN = r"""
options:
  _input:
    description: The result of M(atlasdb.timelock.fleet_plan), with the C(run_id) that the role adds.
    type: dict
    required: true
"""

    SERVICES = r"""
options:
  _input:
    description: RV(atlasdb.timelock.fleet_plan#module:services).
    type: dict
    required: true
"""
