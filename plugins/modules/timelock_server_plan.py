#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timelock_server_plan
short_description: For the roles only. Plan what is to be done with the servers of a TimeLock cluster
version_added: 0.1.0
description:
  - Uses only the information already read from the servers. Connects to nothing and changes nothing.
  - Decides which servers may start as new. Refuses a server that has lost its data, a server that would be added, and a
    version that may not follow the one before.
options:
  nodes:
    description:
      - The result of M(atlasdb.timelock.timelock_server_info) for each server, with C(name) and C(member) added.
        C(member) is the server's V(HOST:PORT).
    type: list
    elements: dict
    required: true
  group:
    description: The names of all servers of the cluster. Each must be among O(nodes).
    type: list
    elements: str
    required: true
  cluster:
    description: The configuration of the servers.
    type: dict
    required: true
    suboptions:
      version:
        description: TimeLock's version.
        type: str
        required: true
      members:
        description: All members, each V(HOST:PORT).
        type: list
        elements: str
        required: true
      data_directory:
        description: The directory of Paxos' files.
        type: str
        required: true
      sqlite_directory:
        description: The directory of the SQLite database.
        type: str
        required: true
      temporary_directory:
        description: Java's temporary directory. It must not overlap the Paxos and SQLite directories.
        type: str
      admin_port:
        description: The admin port of the server.
        type: int
        required: true
      context_path:
        description: The context path at which clients look for TimeLock. Any value but an empty one is refused.
        type: str
        default: ""
      dangerous_topology:
        description: Whether to allow fewer than three members.
        type: bool
        default: false
      tls:
        description: The key store and the trust store, as C(keystore), C(keystore_type), C(truststore) and
          C(truststore_type). Empty if there are none.
        type: dict
        default: {}
      settings:
        description: The operator's own part of the configuration.
        type: dict
        default: {}
  accept_old:
    description: Why a version that can issue a timestamp twice may be installed.
    type: str
    default: ""
  take_over:
    description: The run whose lock on the cluster may be taken over, even if that run is not known to have ended.
    type: str
  distribution:
    description: The package, a path or a URL; needed where a server does not have the version yet.
    type: str
    default: ""
  checksum:
    description: The checksum of the package, as V(sha256:HEX).
    type: str
    default: ""
  folders:
    description:
      - The folders on the servers that are passed to a unit, a command or Java. Each must be absolute, and may contain
        only ASCII letters, digits and C(_.@+,=~/-).
    type: list
    elements: str
    default: []
  names:
    description: The names used on the servers, such as those of the user and the unit. Each may contain only ASCII
      letters, digits and C(_.:@+-), and must start with a letter, a digit or an underscore.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  [atlasdb.timelock.attributes, atlasdb.timelock.roles_only, atlasdb.timelock.attributes.read_only]
seealso:
  - module: atlasdb.timelock.timelock_server_info
"""

EXAMPLES = r"""
- name: Evaluate the servers
  atlasdb.timelock.timelock_server_plan:
    nodes: "{{ looks }}"
    group: "{{ groups['timelock_servers'] }}"
    cluster: "{{ cluster }}"
  register: plan
"""

RETURN = r"""
cluster:
  description: The ID of the cluster. The ID is new if the servers have never formed a cluster.
  returned: success
  type: str
unfinished:
  description: Whether the cluster is being bootstrapped, and not all of its servers have started yet.
  returned: success
  type: bool
bootstrapping:
  description: Whether a server has yet to be restarted as not new, which is the last step of a bootstrap.
  returned: success
  type: bool
  version_added: 0.4.0
new:
  description: The names of the servers that start as new.
  returned: success
  type: list
  elements: str
start_first:
  description: The names of the servers to start at once, since there is no quorum without them.
  returned: success
  type: list
  elements: str
order:
  description: The names of all servers in the order in which they are taken down; those that are down come first.
  returned: success
  type: list
  elements: str
changes:
  description: For each server V(none), V(upgrade) or V(downgrade).
  returned: success
  type: dict
highest:
  description: The highest timestamp on record, in decimal digits; V(0) for none.
  returned: success
  type: str
lines:
  description: The planned action for each server, as lines of text.
  returned: success
  type: list
  elements: str
cautions:
  description: What is allowed but unsafe, such as an open admin port. Each is shown as a warning too.
  returned: success
  type: list
  elements: str
  version_added: 0.4.0
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: server-data-lost
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

from ..module_utils.operations.timelock_server_plan import ARGUMENT_SPEC, timelock_server_plan
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, timelock_server_plan)


if __name__ == "__main__":
    main()
