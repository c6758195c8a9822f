#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timelock_fast_forward
short_description: Fast-forward a TimeLock namespace above a timestamp
version_added: 0.1.0
description:
  - Asks for the namespace through every server until exactly one leads, and takes a timestamp. Where that is not above
    O(timestamp), fast-forwards the namespace. Then takes two more timestamps, which must be above O(timestamp) and
    increase.
  - A fast-forward only ever moves a namespace up, and cannot be undone.
  - TimeLock creates a namespace on the first request for it, so a mistyped O(namespace) is created.
  - If a response is lost, the request is retried. A repeated fast-forward does no harm.
extends_documentation_fragment:
  [atlasdb.timelock.timelock, atlasdb.timelock.attributes, atlasdb.timelock.timelock.proof]
options:
  namespace:
    description: The namespace to fast-forward.
    type: str
    required: true
  timestamp:
    description:
      - The timestamp that the namespace must be above, such as RV(atlasdb.timelock.timestamp_info#module:bound), in
        decimal digits. It is a string, since a number could have been rounded on its way here.
      - One that is too low corrupts the data. One that is far too high stalls AtlasDB's sweep, and cannot be undone.
      - A value that leaves no headroom is refused, because TimeLock could then issue no more timestamps in this
        namespace.
    type: str
    required: true
attributes:
  check_mode:
    description: Sends no request that creates a namespace. The module then cannot determine whether the namespace is
      already above O(timestamp), so RV(changed) means that it may change.
    support: full
  diff_mode:
    description: There is no difference to show beside RV(before) and RV(fresh_timestamp).
    support: none
seealso:
  - module: atlasdb.timelock.timelock_info
  - module: atlasdb.timelock.timestamp_invalidate
"""

EXAMPLES = r"""
- name: Fast-forward the namespace above the bound
  atlasdb.timelock.timelock_fast_forward:
    servers:
      - https://tl-1.example.com:8421/timelock/api
      - https://tl-2.example.com:8421/timelock/api
      - https://tl-3.example.com:8421/timelock/api
    ca_path: /etc/pki/timelock-ca.pem
    namespace: orders
    timestamp: "5000000"

- name: The same, with the proof that invalidating the bound depends on
  atlasdb.timelock.timelock_fast_forward:
    servers: "{{ timelock_server_urls }}"
    namespace: orders
    timestamp: "{{ bound.bound | string }}"
    service: orders
    run_id: 20261122T160000-5f1c
    epoch: 3
    kvs_identity: "{{ bound.identity }}"
  register: forwarded
"""

RETURN = r"""
changed:
  description: Whether a fast-forward was sent. Taking timestamps as proof is no change.
  returned: always
  type: bool
before:
  description: The timestamp taken before; null in check mode.
  returned: success
  type: int
  sample: 1
fresh_timestamp:
  description: The last timestamp taken afterwards, above O(timestamp); null in check mode.
  returned: success
  type: int
  sample: 5000002
leader:
  description: The URL of the leader; null in check mode if no server reports that it leads.
  returned: success
  type: str
  sample: https://tl-1.example.com:8421/timelock/api
asked:
  description: Whether any request was sent for O(namespace). False in check mode.
  returned: success
  type: bool
timelock_proof:
  description:
    - The proof that M(atlasdb.timelock.timestamp_invalidate) requires.
    - Null in check mode, and unless O(service), O(run_id), O(epoch) and O(kvs_identity) are given.
  returned: success
  type: dict
  contains:
    kind:
      description: Always V(timelock).
      type: str
    service:
      description: As given.
      type: str
    run_id:
      description: As given.
      type: str
    epoch:
      description: As given.
      type: int
    kvs_identity:
      description: As given.
      type: dict
    servers:
      description: The normalized URLs of the servers.
      type: list
      elements: str
    namespace:
      description: As given.
      type: str
    fresh_timestamp:
      description: As RV(fresh_timestamp).
      type: int
    taken:
      description: When the module began to take the final timestamps, by its host's clocks.
      type: dict
code:
  description:
    - The refusal code, one of V(bound-out-of-range), V(timelock-behind), V(timelock-went-backwards) and those of
      M(atlasdb.timelock.timelock_info).
  returned: failure
  type: str
  sample: timelock-behind
found:
  description: What was found.
  returned: failure
  type: str
do:
  description: What to do next.
  returned: failure
  type: str
"""

from ..module_utils.operations.timelock_fast_forward import ARGUMENT_SPEC, timelock_fast_forward
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, timelock_fast_forward)


if __name__ == "__main__":
    main()
