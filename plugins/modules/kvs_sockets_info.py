#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvs_sockets_info
short_description: List the connections to a store on one of its hosts
version_added: 0.1.0
description:
  - Lists the established TCP connections that came in to a host, as its kernel knows them. On Cassandra most clients of
    AtlasDB use the Thrift port, which no view of the store itself shows.
  - Run this module on a host of the store. M(atlasdb.timelock.fleet_plan) and
    M(atlasdb.timelock.kvs_sessions_info) combine the results from all its hosts.
  - Writes nothing. Uses nothing but Python's standard library, and needs no rights without O(servers).
author:
  - the atlasdb.timelock authors (!UNKNOWN)
options:
  ports:
    description: The store's ports on this host. By default all listening ports.
    type: list
    elements: int
    default: []
  wait:
    description:
      - Seconds to wait for connections to close, except those from O(known). The connections of a process may stay for
        a moment after it ends.
    type: float
    default: 0.0
  known:
    description: Clients whose connections are not waited for, as addresses or networks. They are still listed.
    type: list
    elements: str
    default: []
  addresses:
    description:
      - The local addresses whose connections are waited for, where the host has other servers on the same ports. By
        default all. A server that listens on all addresses is waited for at each of them.
    type: list
    elements: str
    default: []
  servers:
    description:
      - Whether to name the processes that serve on O(ports), for the host of a pooler. Their other ports are then
        listed too. Only root sees the processes of other users.
    type: bool
    default: false
    version_added: 0.3.0
extends_documentation_fragment: atlasdb.timelock.attributes.read_only
attributes:
  action:
    description: Has an action plugin. One module runs on the host, and the controller adds the time to its result.
    support: full
  platform:
    description: The supported platforms. The host needs Linux.
    platforms: posix
    support: full
notes:
  - Sees the host's own network namespace. What is forwarded into a container is not seen, so where the store
    runs in a container, name the container as the host.
seealso:
  - module: atlasdb.timelock.kvs_sessions_info
"""

EXAMPLES = r"""
- name: List the connections to Cassandra
  atlasdb.timelock.kvs_sockets_info:
    ports: [9042, 9160]
  register: connected
"""

RETURN = r"""
sockets:
  description: The established connections, each C(local) and C(remote) as C(ip:port), IPv6 in brackets.
  returned: success
  type: list
  elements: dict
  sample: [{local: "10.0.1.1:9160", remote: "10.0.0.17:49114"}]
listening:
  description: The local addresses of the listening sockets, as C(ip:port).
  returned: success
  type: list
  elements: str
  sample: ["10.0.1.1:9042", "10.0.1.1:9160"]
addresses:
  description: The host's own addresses, without those of the loopback network.
  returned: success
  type: list
  elements: str
  sample: ["10.0.1.1"]
servers:
  description: The processes that serve, each with its C(program), its C(ports), and in C(onward) the local ends of the
    connections that it has opened. C(beside_postgres) says whether a PostgreSQL runs on the host.
  returned: with O(servers)
  type: list
  elements: dict
  sample: [{program: pgbouncer, ports: [6432], onward: ["10.0.2.1:40112"], beside_postgres: false}]
  version_added: 0.3.0
taken:
  description: The time of the inspection, by the controller's clocks. It may be slightly earlier than the true time.
  returned: success
  type: dict
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: probe-blind
found:
  description: What was found.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

import time

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.node.module_base import run_module
from ..module_utils.node.processes.listeners import inspect_sockets_and_servers
from ..module_utils.node.processes.sockets import Sockets, Waiting, look


def main() -> None:
    began = time.monotonic()
    module = AnsibleModule(
        argument_spec={
            "ports": {"type": "list", "elements": "int", "default": []},
            "wait": {"type": "float", "default": 0.0},
            "known": {"type": "list", "elements": "str", "default": []},
            "addresses": {"type": "list", "elements": "str", "default": []},
            "servers": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    parameters = module.params

    def work(result: dict) -> None:
        try:
            waiting = Waiting(parameters["wait"], parameters["known"], parameters["addresses"])
        except ValueError as error:
            module.fail_json(msg=str(error))
        looking = inspect_sockets_and_servers if parameters["servers"] else look
        seen, looked_at = looking(Sockets(), parameters["ports"], waiting)
        result.update(seen, elapsed_at_look=looked_at - began)

    run_module(module, work)


if __name__ == "__main__":
    main()
