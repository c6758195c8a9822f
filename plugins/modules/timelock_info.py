#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timelock_info
short_description: Inspect a TimeLock cluster
version_added: 0.1.0
description:
  - Reports which servers of the list answer as TimeLock, which of them leads, and which namespaces exist.
  - TimeLock creates a namespace on the first request for it. This module sends such a request only with
    O(fresh_timestamp).
  - Fails with RV(ignore:code) if the servers are not one working TimeLock cluster. The code says why.
  - Also fails if a single server is not TimeLock, or its certificate is refused. This does not apply with
    O(fresh_timestamp), which proves that the other servers suffice. A server that does not answer is reported in
    RV(nodes).
extends_documentation_fragment:
  [atlasdb.timelock.timelock, atlasdb.timelock.attributes, atlasdb.timelock.timelock.proof]
options:
  namespace:
    description: The namespace for O(fresh_timestamp). Without that option only its name is checked.
    type: str
  fresh_timestamp:
    description:
      - Whether to ask for O(namespace) through every server until exactly one leads, and then to take its next
        timestamp.
      - This creates the namespace where it does not exist, starts the leader election of a cluster that has just been
        started, and consumes one timestamp.
      - In check mode these requests are not sent.
    type: bool
    default: false
  quiet_since:
    description:
      - An earlier result of this module, with a fresh timestamp taken after all clients should have stopped using
        O(namespace).
      - The module waits until O(quiet_seconds) after that result's RV(quiet_from), and takes another timestamp. It
        fails with C(timelock-not-quiet) if another client took a timestamp in between. It also fails that way if the
        leader changed, because the change would hide such a client.
    type: dict
  quiet_seconds:
    description:
      - Seconds to watch a namespace that should be quiet. A busy client takes timestamps all the time. An idle client
        takes one per minute.
    type: float
    default: 15
  moved_since:
    description:
      - An earlier result of this module, with a fresh timestamp taken before any client used O(namespace).
      - The module takes fresh timestamps until another client has taken one too, or until O(moved_seconds) have passed.
        RV(moved) says which happened. Only timestamps from the same leader are compared, because a new leader skips
        timestamps.
      - Mutually exclusive with O(quiet_since).
    type: dict
  moved_seconds:
    description: Seconds to watch a namespace that should advance.
    type: float
    default: 15
attributes:
  check_mode:
    description: Sends no request that creates a namespace.
    support: full
  diff_mode:
    description: Nothing is changed, so there is no difference to show.
    support: none
seealso:
  - module: atlasdb.timelock.timelock_fast_forward
"""

EXAMPLES = r"""
- name: Inspect TimeLock
  atlasdb.timelock.timelock_info:
    servers:
      - https://tl-1.example.com:8421
      - https://tl-2.example.com:8421
      - https://tl-3.example.com:8421
    ca_path: /etc/pki/timelock-ca.pem
  register: timelock

- name: Take the next timestamp of a namespace that exists
  atlasdb.timelock.timelock_info:
    servers: "{{ timelock_server_urls }}"
    namespace: orders
    fresh_timestamp: true
  when: "'orders' in timelock.namespaces"
"""

RETURN = r"""
nodes:
  description: The state that each server reports, in the order of the list.
  returned: success
  type: list
  elements: dict
  contains:
    url:
      description: The normalized URL of the server.
      type: str
      sample: https://tl-1.example.com:8421
    reachable:
      description: Whether the server answered as TimeLock.
      type: bool
    is_leader:
      description:
        - Whether the server reports that it is the leader. Null if it did not answer.
        - With C(leader-mode=LEADER_PER_CLIENT) each namespace has a leader of its own, and this is null for all.
      type: bool
    uuid:
      description: The server's ID in elections. Null if the server did not report it.
      type: str
      sample: c30124be-d44f-48ba-9573-bf4f0464d315
    clock_ahead:
      description: The seconds by which the server's clock is ahead of that of the querying machine, by the date in its
        answer. Negative if it is behind, and null if the answer had no date.
      type: int
      sample: 0
      version_added: 0.3.0
    leader_seen:
      description:
        - The URL of the leader according to this server. That is the server itself, or the one to which it redirects
          clients.
        - Null without O(fresh_timestamp), or if the server knew no leader.
      type: str
      sample: https://tl-1.example.com:8421
    code:
      description: The refusal code that says why the server is unreachable. Null if it is reachable.
      type: str
      sample: timelock-unreachable
    concerns:
      description: V(closed port) if nothing listens at the server's address. Otherwise the key is missing.
      type: str
      version_added: 0.6.0
    error:
      description: Why the server is unreachable, as text. Null if it is reachable.
      type: str
      sample: did not answer in time
    do:
      description: What to do about RV(nodes[].error), in a sentence. Null if the server is reachable.
      type: str
      version_added: 0.4.0
leader:
  description:
    - The URL of the leader. With O(fresh_timestamp), the server that answered for the namespace with a quorum.
    - Null if no server reports that it leads. TimeLock elects no leader before the first request for any namespace.
      With C(leader-mode=LEADER_PER_CLIENT), there is no common leader for all namespaces.
  returned: success
  type: str
  sample: https://tl-1.example.com:8421
quorum:
  description: The number of listed servers that make a quorum. The module fails if fewer answer.
  returned: success
  type: int
  sample: 2
namespaces:
  description: The names of all namespaces, sorted, as they were before a fresh timestamp was asked for.
  returned: success
  type: list
  elements: str
  sample: [billing, orders]
fresh_timestamp:
  description: The timestamp taken; null where none was asked for.
  returned: success
  type: int
  sample: 5000001
requests:
  description:
    - The number of requests sent to get the timestamp. A request whose response was lost may also have consumed a
      timestamp.
  returned: success
  type: int
  sample: 1
moved:
  description: Whether another client took a timestamp after O(moved_since). Null without that option.
  returned: success
  type: bool
quiet_from:
  description:
    - The time since which no other client has taken a timestamp, by the clocks of the host that ran the module.
      O(quiet_since) uses it.
    - With O(quiet_since), the time is copied from that result. Otherwise it is the time of TimeLock's response.
  returned: success
  type: dict
timelock_proof:
  description:
    - The proof for M(atlasdb.timelock.timestamp_restore) and M(atlasdb.timelock.handover_check). Null if no proof was
      requested, or no timestamp was taken. Its C(was_idle) says whether it ends the idle period of O(quiet_since).
  returned: success
  type: dict
asked:
  description: Whether any request was sent for O(namespace). False in check mode, and without O(fresh_timestamp).
  returned: success
  type: bool
code:
  description:
    - The refusal code, one of V(timelock-unreachable), V(timelock-not-timelock), V(timelock-tls),
      V(timelock-clusters-differ), V(timelock-many-leaders), V(timelock-no-leader), V(timelock-client-limit),
      V(timelock-not-quiet), V(timelock-stuck), V(timelock-too-old), V(bound-out-of-range), V(config-namespace-illegal)
      and V(inventory-empty).
  returned: failure
  type: str
  sample: timelock-no-leader
found:
  description: What was found.
  returned: failure
  type: str
do:
  description: What to do next.
  returned: failure
  type: str
"""

from ..module_utils.operations.timelock_info import ARGUMENT_SPEC, timelock_info
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, timelock_info)


if __name__ == "__main__":
    main()
