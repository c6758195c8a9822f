# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the options that say which TimeLock cluster is meant, and how to reach it."""

from __future__ import annotations


class ModuleDocFragment:
    """Used as C(extends_documentation_fragment: atlasdb.timelock.timelock)."""

    DOCUMENTATION = r"""
options:
  servers:
    description:
      - The base URLs of all servers of one cluster, each V(https://HOST:PORT) or V(https://HOST:PORT/CONTEXT).
      - More than half of them must answer, and together they must have one leader.
      - TimeLock's redirects are followed only to servers of this list. A server that others call by another name is
        recognised by its address and port.
      - A proxy set in the environment is not used, since AtlasDB's nodes reach TimeLock directly.
    type: list
    elements: str
    required: true
  ca_path:
    description: A PEM file with the only CAs to trust. By default the system's CAs are trusted.
    type: path
  client_cert:
    description: A PEM file with the client certificate for TimeLock, and with its key unless O(client_key) is given.
    type: path
  client_key:
    description: A PEM file with the key of O(client_cert), without a passphrase.
    type: path
  validate_certs:
    description: Whether to verify the servers' certificates.
    type: bool
    default: true
  timeout:
    description:
      - The timeout of the whole module, in seconds. It includes retries and waiting for an election.
      - A single request times out after five seconds, and is retried.
    type: float
    default: 30.0
requirements:
  - requests (2.34.2 or later, with urllib3 2.8.1 or later), where the module runs
"""

    PROOF = r"""
options:
  service:
    description:
      - The service that RV(timelock_proof) is for. The proof needs this option, O(run_id), O(epoch) and
        O(kvs_identity) together.
    type: str
  run_id:
    description: The run that takes the proof.
    type: str
  epoch:
    description: The RV(atlasdb.timelock.handover_record#module:epoch) of the run's lock.
    type: int
  kvs_identity:
    description: The C(identity) of the service's store, as M(atlasdb.timelock.timestamp_info) returns it.
    type: dict
"""
