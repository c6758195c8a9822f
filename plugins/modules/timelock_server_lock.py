#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timelock_server_lock
short_description: For the roles only. Let one run at a time work on the servers of a TimeLock cluster
version_added: 0.2.0
description:
  - Records which run works on a cluster. The lock is a small file in O(root) on one of the servers.
  - Takes over the lock of a dead run of the same user and machine. Any other run's lock needs O(take_over).
options:
  root:
    description: The folder that the role timelock_server installs into. It is created if it is missing.
    type: path
    required: true
  state:
    description: V(taken) takes the lock for O(run_id). V(held) refuses unless that run still has the lock. V(released)
      releases the lock.
    type: str
    choices: [taken, held, released]
    required: true
  run_id:
    description: The unique ID of this run.
    type: str
    required: true
  take_over:
    description: The run whose lock this run may take over.
    type: str
  planned_epoch:
    description: The epoch in RV(atlasdb.timelock.timelock_server_info#module:lock) when this run inspected the server.
      If another run has taken the lock since, that inspection is out of date, and O(state=taken) refuses.
    type: int
  holder:
    description: The owner of this run, in the format of RV(holder). By default it is detected automatically.
    type: dict
extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.attributes.no_diff]
attributes:
  check_mode:
    description: Reports whether it would change who has the lock.
    support: full
seealso:
  - module: atlasdb.timelock.handover_record
"""

EXAMPLES = r"""
- name: Let no other run work on the cluster
  atlasdb.timelock.timelock_server_lock:
    root: /opt/timelock
    state: taken
    run_id: 2026-11-22-upgrade
"""

RETURN = r"""
holder:
  description: The run that has the lock, if the module refuses with C(operator-locked).
  returned: when refused for it
  type: dict
  sample:
    run_id: 20261122T170332Z-9bffce
    user: alice
    host: controller-1
    pid: 4711
    since: "2026-11-22T16:00:00Z"
code:
  description: The refusal code, which is V(operator-locked), V(operator-lock-lost) and V(plan-stale).
  returned: when refused
  type: str
  sample: operator-locked
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

from ..module_utils.operations.timelock_server_lock import ARGUMENT_SPEC, timelock_server_lock
from ..module_utils.run.operation import run_module


def main() -> None:
    """Run the Ansible module that takes, checks or releases a run's lock on a TimeLock cluster."""
    run_module(ARGUMENT_SPEC, timelock_server_lock)


if __name__ == "__main__":
    main()
