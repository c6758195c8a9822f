#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: service_play
short_description: For the roles only. Take one service through its steps in a play of its own
version_added: 0.2.0
description:
  - Runs the steps of the role P(atlasdb.timelock.timelock#role) for the nodes of one service, while the same task
    does so for other services. No service waits for another.
  - The task's host is the service's coordinator. C(throttle) sets how many services move at a time, up to the limit of
    C(--forks).
  - The run's callbacks get the tasks of the play as they happen. Its facts, new hosts and groups, and counts for the
    recap become the run's.
  - The task does not fail if the service fails. P(atlasdb.timelock.run_verdict#filter) reports the service's outcome.
options:
  plan:
    description: What the plan says of the service, from RV(atlasdb.timelock.fleet_plan#module:services).
    type: dict
    required: true
  max_failed:
    description: How many services may fail in this run. If more have failed, this service is not begun.
    type: int
    default: 0
extends_documentation_fragment: [atlasdb.timelock.attributes, atlasdb.timelock.roles_only]
attributes:
  check_mode:
    description: The task is skipped.
    support: none
  diff_mode:
    description: The tasks of the play show their own diffs.
    support: none
"""

EXAMPLES = r"""
- name: Take each service through its steps by itself, four at a time
  atlasdb.timelock.service_play:
    plan: "{{ plan.services[atlasdb_service_name] }}"
  throttle: 4
  register: timelock_played
"""

RETURN = r"""
voice:
  description: The outcome that the service's coordinator recorded. Empty if the handover did not begin.
  returned: always
  type: dict
"""
