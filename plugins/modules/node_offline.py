#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_offline
short_description: Stop a node, keep it down, and prove it
version_added: 0.1.0
description:
  - Holds the node, stops the service through its service manager, and waits until the service is gone. Proves that the
    node is held and down.
  - The hold replaces the configuration with a file that AtlasDB refuses, so nothing can start the service. The original
    stays beside it under another name. M(atlasdb.timelock.node_online) ends the hold.
  - The service manager has half of O(service.stop_timeout) to stop the service. The module then sends SIGTERM to the
    remaining processes. With O(service.stop_kill), it sends SIGKILL after the full timeout.
  - A node that does not go down is refused with C(node-still-running) and stays held.
  - If something restarts the service, each new process gets SIGTERM, and the module warns. It refuses with
    C(node-still-running) if it never sees the service without a process.
  - A node that is down, and has the file that a run gave it, is held and proved with what that run saw of it.
  - On a node that is already held, the module completes any interrupted work, and stops processes that were started
    meanwhile.
options:
  state:
    description:
      - V(offline) holds, stops and proves.
      - V(proved) only proves, and refuses a node that is not held, or not down.
      - V(held) only holds, and proves nothing. A running service keeps running, but cannot start again once it has
        ended.
      - V(tried) starts a held node, checks that the start fails, stops any remaining process, and proves that. It
        refuses a node that comes up (C(hold-impossible)), or whose start writes over the hold (C(config-rewritten)).
        Use it only while the store is active.
    type: str
    choices: [offline, proved, held, tried]
    default: offline
  kvs_ports:
    description:
      - The store's ports. The module then waits until no process is connected to them, and proves that for the host's
        own network namespace.
      - Use this option if the store does not list its clients, like Cassandra, and you may not inspect its hosts.
    type: list
    elements: int
    default: []
  kvs_addresses:
    description: The addresses of the store, for O(kvs_ports). By default any address matches.
    type: list
    elements: str
    default: []
  planned:
    description:
      - The processes that the plan has seen, as C(process.pids) of M(atlasdb.timelock.node_info).
      - A process that a pid file names gets a signal only if it listens on one of O(service.ports), holds the file at
        O(path), or wraps such a process. A process that only has connections, or runs in that file's folder, must be in
        this list.
    type: list
    elements: dict
    default: []
  atlasdb_version:
    description:
      - The C(atlasdb_version) of M(atlasdb.timelock.node_info). The node remembers it, since the jars of a container
        cannot be seen while that is down.
    type: dict
  playbook:
    description: The playbook to run again if this run dies. The held file shows its name, and the node remembers it.
    type: str
    choices: [migrate.yml, reverse.yml, rename_namespace.yml, repair.yml, server_list.yml, rehearse.yml]
    default: migrate.yml
extends_documentation_fragment:
  - atlasdb.timelock.node
  - atlasdb.timelock.node.effects
  - atlasdb.timelock.node.wait
attributes:
  check_mode:
    support: full
    description: Reports whether the node would be held or stopped, and writes nothing. There are no proofs then.
"""

EXAMPLES = r"""
- name: Take the node down
  atlasdb.timelock.node_offline:
    path: /opt/orders/var/conf/install.yml
    service_name: orders
    service:
      manager: sls
      unit: /opt/orders
      ports: [8080]
    epoch: 7
    run_id: 20260301-1
    operator: alice@ops-1
  register: offline
"""

RETURN = r"""
held:
  description: Whether the node is held now; true also where it was held and then did not stop. Absent in check mode.
  returned: when the hold was checked
  type: bool
seen:
  description: What was seen of the service before it was held, as RV(atlasdb.timelock.node_info#module:process)
    without C(running).
  returned: when held
  type: dict
noticed:
  description: What the operator should know, in sentences.
  returned: always
  type: list
  elements: str
proofs:
  description:
    - The proofs, each with a text in C(detail). There is one of C(kind=hold), one of C(kind=process) and, with
      O(kvs_ports), one of C(kind=kvs_sockets).
    - The last two have C(seen_before), which says whether the same probe saw the service before its stop. A proof of
      absence is valid only if C(seen_before) is true.
  returned: success, not in check mode
  type: list
  elements: dict
seconds:
  description: How long the call took, by the controller's clock, or the work in the background if that took longer.
  returned: always
  type: float
  version_added: 0.3.0
elapsed_at_proof:
  description: Seconds from the module's start to the moment before it began to read the proofs.
  returned: success, not in check mode
  type: float
"""

from ..module_utils.node.module_base import run_operation
from ..module_utils.operations.node_offline import OPERATION


def main() -> None:
    run_operation(OPERATION)


if __name__ == "__main__":
    main()
