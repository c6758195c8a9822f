#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timelock_server_check
short_description: For the roles only. Check one TimeLock server of a rolling restart before the next
version_added: 0.1.0
description:
  - Checks only the results of other modules. Connects to nothing and changes nothing.
options:
  that:
    description:
      - The check to run.
      - V(package) - checks that O(package) matches O(checksum) and O(version), if they are given.
      - V(may_stop) - checks in O(cluster) that the cluster of O(urls) keeps working without the server O(name) at
        O(url).
      - V(outdated) - finds in O(look) why the server needs a restart. Refuses one with a Java that cannot run the
        package. Returns RV(reasons) and RV(may_restore).
      - V(failed) - refuses with the O(failure) of the server O(name). Added in 1.1.0.
      - V(answers) - checks in O(cluster) that the server O(name) at O(url) answered.
      - V(increased) - checks that the fresh timestamp in O(cluster) is above O(before). Returns RV(fresh).
      - V(proved) - makes the check V(increased). Every server must also answer, and send clients to the same leader.
        Returns RV(fresh).
      - V(bootstrapped) - checks in O(looks) that every server has been restarted as not new. Added in 0.4.0.
    type: str
    choices: [package, may_stop, outdated, answers, increased, proved, bootstrapped, failed]
    required: true
  name:
    description: The name of a server.
    type: str
  url:
    description: The base URL of the server.
    type: str
  urls:
    description: The base URLs of all servers.
    type: list
    elements: str
    default: []
  cluster:
    description: A result of M(atlasdb.timelock.timelock_info), failed or not.
    type: dict
    default: {}
  look:
    description: A result of M(atlasdb.timelock.timelock_server_info).
    type: dict
    default: {}
  looks:
    description: For each server's name, a result of M(atlasdb.timelock.timelock_server_info), failed or not.
    type: dict
    default: {}
    version_added: 0.4.0
  version:
    description: The version that is to run.
    type: str
    default: ""
  failure:
    description: The result of the task at which the change of a server has failed.
    type: dict
    default: {}
    version_added: 1.1.0
  restored:
    description: Whether that server serves again as before.
    type: bool
    default: false
    version_added: 1.1.0
  differs:
    description: Whether the server's configuration, key store, trust store or unit needs to be written.
    type: bool
    default: false
  package:
    description:
      - The package's C(checksum), or the C(version) that it declares. Empty if there is no value. If there is no
        package, C(error) says why.
    type: dict
  checksum:
    description: The expected checksum of the package, as V(sha256:HEX).
    type: str
    default: ""
  before:
    description: A timestamp that the cluster has issued, in decimal digits.
    type: str
    default: "0"
extends_documentation_fragment:
  [atlasdb.timelock.attributes, atlasdb.timelock.roles_only, atlasdb.timelock.attributes.read_only]
seealso:
  - module: atlasdb.timelock.timelock_server_plan
"""

EXAMPLES = r"""
- name: Refuse to stop a server that the quorum needs
  atlasdb.timelock.timelock_server_check:
    that: may_stop
    name: tl-1
    url: https://tl-1:8421
    urls: "{{ timelock_server_urls }}"
    cluster: "{{ cluster }}"
"""

RETURN = r"""
may_restore:
  description: Whether the server may get its present files and version back, if it does not start with the new ones.
  returned: for O(that=outdated)
  type: bool
  version_added: 1.1.0
reasons:
  description: The reasons why the server needs a restart. Empty if it needs none.
  returned: for O(that=outdated)
  type: list
  elements: str
fresh:
  description: The fresh timestamp, in decimal digits.
  returned: for O(that=increased) and O(that=proved)
  type: str
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: server-quorum
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

from ..module_utils.operations.timelock_server_check import ARGUMENT_SPEC, timelock_server_check
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, timelock_server_check)


if __name__ == "__main__":
    main()
