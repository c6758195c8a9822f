#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: wait_steady
short_description: For the roles only. Wait while started nodes must stay up
version_added: 0.6.0
description:
  - Waits on the controller. Unlike M(ansible.builtin.pause), it prints nothing itself, so the output of a callback
    such as C(json) stays whole.
options:
  seconds:
    description: How long to wait.
    type: int
    required: true
extends_documentation_fragment:
  [atlasdb.timelock.attributes, atlasdb.timelock.roles_only, atlasdb.timelock.attributes.read_only]
"""

EXAMPLES = r"""
- name: Wait until the nodes have served for long enough
  atlasdb.timelock.wait_steady:
    seconds: 30
  run_once: true
"""

RETURN = r""" # """
