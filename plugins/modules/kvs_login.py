#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvs_login
short_description: Disable a login of a store, or enable it again
version_added: 0.1.0
description:
  - This is the fence of a handover. An unknown client with the old configuration uses the old login. Once that login is
    disabled and its sessions have ended, such a client cannot reach the data.
  - On PostgreSQL V(disabled) sets C(NOLOGIN), and then ends the login's sessions in this database.
  - Cassandra cannot end a session. There, V(disabled) saves the login's roles and keyspace permissions in the record,
    and revokes them. It waits until every node refuses a session of the login, and then sets C(LOGIN = false).
    V(enabled) grants the saved roles and permissions again.
  - Does nothing unless O(run_id) and O(epoch) have the lock of the service.
options:
  login:
    description: The login to disable or enable. It must not be O(kvs.user), and nothing else may use it.
    type: str
    required: true
  state:
    description:
      - V(disabled) disables the login, and locks out its open sessions.
      - V(enabled) enables the login again, but only if the bound is live.
    type: str
    choices: [disabled, enabled]
    required: true
  run_id:
    description: The run that has the service's lock.
    type: str
    required: true
  epoch:
    description: The RV(atlasdb.timelock.handover_record#module:epoch) with which the run took the lock.
    type: int
    required: true
  nodes:
    description: The nodes that used the login. V(disabled) requires proof that each node is held and stopped.
    type: list
    elements: str
    default: []
  node_proofs:
    description: The RV(atlasdb.timelock.node_offline#module:proofs) of each of O(nodes), in this run.
    type: list
    elements: dict
    default: []
  max_proof_age:
    description: How many seconds old a proof may be.
    type: float
    default: 300.0
extends_documentation_fragment:
  - atlasdb.timelock.kvs
  - atlasdb.timelock.attributes
attributes:
  check_mode:
    description: Reports what would become of the login and which sessions would be ended, and changes nothing.
    support: full
  diff_mode:
    description: Shows the login, and whether it may log in.
    support: full
seealso:
  - module: atlasdb.timelock.kvs_sessions_info
  - module: atlasdb.timelock.handover_record
"""

EXAMPLES = r"""
- name: Disable the old login
  atlasdb.timelock.kvs_login:
    kvs: "{{ orders_kvs }}"
    login: orders
    state: disabled
    run_id: "{{ run_id }}"
    epoch: "{{ lock.epoch }}"
    nodes: "{{ groups['orders'] }}"
    node_proofs: "{{ groups['orders'] | map('extract', hostvars) | map(attribute='offline.proofs') | flatten }}"
"""

RETURN = r"""
before:
  description: The login, and whether it could log in.
  returned: success
  type: dict
  sample:
    login: orders
    enabled: true
after:
  description: The login, and whether it can log in, as read back afterwards.
  returned: success
  type: dict
  sample:
    login: orders
    enabled: false
sessions:
  description:
    - The login's sessions that were ended, each with C(user), C(application), C(address) and C(port). None on
      Cassandra.
  returned: success
  type: list
  elements: dict
  sample: []
ended:
  description: The ended sessions as text. Empty if there were none.
  returned: success
  type: str
  sample: 8 of orders (PostgreSQL JDBC Driver) from 10.0.0.17
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: fence-denied
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

from ..module_utils.operations.kvs_login import ARGUMENT_SPEC, kvs_login
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, kvs_login)


if __name__ == "__main__":
    main()
