#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: node_facts
short_description: For the roles only. Gather the facts of a node that has a hook or a template
version_added: 0.4.0
description:
  - Does what M(ansible.builtin.gather_facts) does, if the node has C(atlasdb_before_stop_tasks),
    C(atlasdb_after_start_tasks) or C(atlasdb_config_template). Otherwise the task is skipped.
  - It is skipped too if the result in C(atlasdb_facts_gathered) says that the node has its facts.
  - The call is repeated if its connection fails.
extends_documentation_fragment:
  [atlasdb.timelock.attributes, atlasdb.timelock.roles_only, atlasdb.timelock.attributes.read_only]
"""

EXAMPLES = r"""
- name: Gather facts for hooks and templates
  atlasdb.timelock.node_facts:
  register: atlasdb_facts_gathered
"""

RETURN = r"""
has_facts:
  description: Whether this task, or an earlier one, has gathered the node's facts.
  returned: unless the node is unreachable
  type: bool
"""
