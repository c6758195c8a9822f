#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvs_sessions_info
short_description: List the sessions at a store
version_added: 0.1.0
description:
  - Lists the sessions in the database of an AtlasDB service, except this collection's own.
  - If there is none, returns the proof of that, which M(atlasdb.timelock.timestamp_invalidate) and
    M(atlasdb.timelock.timestamp_restore) need.
  - Refuses a standby, because a standby does not show the service's sessions.
  - Cassandra itself shows only CQL clients, and only from 4.0 on. If O(host_looks) covers all hosts of the cluster,
    every connection counts as a session. Otherwise there is no proof.
  - PostgreSQL always shows the sessions of other roles, but their addresses only to a login with C(pg_read_all_stats).
options:
  host_looks:
    description:
      - The result of M(atlasdb.timelock.kvs_sockets_info) for each host of the store, from the filter
        P(atlasdb.timelock.host_looks#filter). Use it for a store that does not show all its sessions itself.
      - The proof is as old as the oldest result that it uses.
    type: list
    elements: dict
    default: []
  known_clients:
    description:
      - The addresses or networks of clients that do not belong to the service. Their sessions are left out, unless the
        store shows all its sessions itself.
    type: list
    elements: str
    default: []
  wait:
    description: Seconds to wait for sessions to close. They may briefly outlive their process.
    type: float
    default: 0.0
  seen_before:
    description:
      - Whether this module saw the service's sessions before its nodes were stopped. If it could not see them then,
        their absence now proves nothing.
    type: bool
    default: false
  service:
    description: The service, for the proof.
    type: str
  run_id:
    description: The ID of the run, for the proof. If omitted, no proof is returned.
    type: str
  epoch:
    description: The RV(atlasdb.timelock.handover_record#module:epoch) of the run's lock, for the proof.
    type: int
  refuse:
    description: Whether to fail if a session is open, or a host of the store was not inspected.
    type: bool
    default: false
  accept_unproven:
    description: The reason for accepting hosts that were not inspected. O(refuse) then does not fail for them.
    type: str
  confirmed_hosts:
    description: Hosts of Cassandra whose entry in O(host_looks) may have failed. You confirm that each is down, or has
      no client of the service. Name the node's address instead if the inventory reaches its host at another one.
    type: list
    elements: str
    default: []
    version_added: 1.1.0
  view:
    description: The C(view) of the service in a result of M(atlasdb.timelock.fleet_plan). It says whether a pooler is
      in front of PostgreSQL. Then the pooler's clients count, and its own idle connections do not.
    type: dict
    version_added: 0.3.0
  in_the_way:
    description:
      - The C(in_the_way) of the service in a result of M(atlasdb.timelock.fleet_plan), for a check while the nodes
        run. Only these C(sessions) and C(locks) are waited for and refused, and no proof is returned.
    type: dict
    version_added: 0.3.0
extends_documentation_fragment:
  - atlasdb.timelock.kvs
  - atlasdb.timelock.attributes
  - atlasdb.timelock.attributes.read_only
  - atlasdb.timelock.kvs.ignore_sessions
seealso:
  - module: atlasdb.timelock.kvs_sockets_info
  - module: atlasdb.timelock.node_offline
"""

EXAMPLES = r"""
- name: List the nodes' sessions while they run
  atlasdb.timelock.kvs_sessions_info:
    kvs: "{{ orders_kvs }}"
  register: running

- name: Prove that the sessions have ended
  atlasdb.timelock.kvs_sessions_info:
    kvs: "{{ orders_kvs }}"
    wait: 10
    refuse: true
    seen_before: "{{ running.sessions | length > 0 }}"
    service: orders
    run_id: "{{ lock.holder.run_id }}"
    epoch: "{{ lock.epoch }}"
    ignore_sessions:
      - user: monitor
        application: ""
  register: gone
"""

RETURN = r"""
sessions:
  description: The sessions of others, without those of O(ignore_sessions) and O(known_clients).
  returned: success
  type: list
  elements: dict
  contains:
    user:
      description: The login.
      type: str
      sample: orders
    application:
      description: The application name of the session.
      type: str
      sample: PostgreSQL JDBC Driver
    address:
      description: The client's address. Empty for a local socket, or if the login may not see it.
      type: str
      sample: 10.0.0.17
    port:
      description: The client's port. It is -1 for a local socket, and null if the login may not see it.
      type: int
      sample: 49114
    since:
      description: The start time of the session, on PostgreSQL. Null if the login may not see it.
      type: str
      sample: "2026-12-20T21:40:07Z"
    seconds:
      description: The age of the session in seconds, on PostgreSQL. Null if the login may not see it.
      type: float
      sample: 3607.25
    pid:
      description: The server's process, if PostgreSQL itself lists the session.
      type: int
      sample: 4711
      version_added: 0.3.0
    at:
      description: The store's end of the connection, if the session was seen only as a socket.
      type: str
      sample: 10.0.1.1:9160
complete:
  description: Whether the module was able to see all sessions.
  returned: success
  type: bool
unseen:
  description: The store's hosts that were not inspected, as text. Empty if O(host_looks) covers none of them.
  returned: success
  type: list
  elements: str
gaps:
  description: Each place where a client would not have been seen, as text. This includes RV(unseen).
  returned: success
  type: list
  elements: str
  version_added: 1.1.0
taken:
  description: The time of the oldest check that the result rests on, by the controller's clocks. Null if
    O(host_looks) lacks a host of O(view).
  returned: success
  type: dict
  version_added: 1.1.0
proof:
  description: The proof that there was no session. Null if there was a session, if not all sessions were visible, or
    without O(run_id).
  returned: success
  type: dict
identity:
  description: The identity of the store, as M(atlasdb.timelock.timestamp_info) returns it.
  returned: success
  type: dict
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: kvs-unreachable
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

from ..module_utils.operations.kvs_sessions_info import ARGUMENT_SPEC, kvs_sessions_info
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, kvs_sessions_info)


if __name__ == "__main__":
    main()
