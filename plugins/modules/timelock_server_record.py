#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timelock_server_record
short_description: For the roles only. Record the state of a TimeLock server on that server
version_added: 0.1.0
description:
  - Keeps a small file in O(root), with mode 0600. The file distinguishes a server that lost its disk from one that has
    never started.
  - With O(state=serving), the record includes hashes of the files that the server was started with. A later run uses
    them to decide whether the server needs a restart.
options:
  root:
    description: The folder that the role timelock_server installs into.
    type: path
    required: true
  state:
    description:
      - The state to record.
      - V(founding) - the server is about to start as new, with all other servers.
      - V(founded) - all servers have started.
      - V(serving) - the server was restarted, and has kept its timestamps.
    type: str
    choices: [founding, founded, serving]
    required: true
  cluster:
    description: The cluster's ID, from RV(atlasdb.timelock.timelock_server_plan#module:cluster).
    type: str
    required: true
  members:
    description: All members, each V(HOST:PORT).
    type: list
    elements: str
    required: true
  version:
    description: The version that is started.
    type: str
    required: true
  fresh:
    description: For O(state=serving), a timestamp that the cluster has issued, in decimal digits.
    type: str
  files:
    description: For O(state=serving), the files that the server has read at its start.
    type: list
    elements: path
    default: []
  java_home:
    description: Java's folder at that start.
    type: path
    version_added: 1.1.0
extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.attributes.no_diff]
attributes:
  check_mode:
    description: Reports whether it would write.
    support: full
"""

EXAMPLES = r"""
- name: Record that the server is about to start as new
  atlasdb.timelock.timelock_server_record:
    root: /opt/timelock
    state: founding
    cluster: 3f6c1c5e-5d0f-4d1e-9f0a-0f3f3f9d8a11
    members: [tl-1:8421, tl-2:8421, tl-3:8421]
    version: 0.1175.0
"""

RETURN = r"""
record:
  description: The current record, without the hashes.
  returned: success
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.server.record import FOUNDED, FOUNDING, SERVING, public, read, renewed, write


def main():
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "root": {"type": "path", "required": True},
            "state": {"type": "str", "required": True, "choices": [FOUNDING, FOUNDED, SERVING]},
            "cluster": {"type": "str", "required": True},
            "members": {"type": "list", "elements": "str", "required": True},
            "version": {"type": "str", "required": True},
            "java_home": {"type": "path"},
            "fresh": {"type": "str"},
            "files": {"type": "list", "elements": "path", "default": []},
        },
        supports_check_mode=True,
    )
    try:
        before = read(module.params["root"])
        after = renewed(before, module.params)
        if after != before and not module.check_mode:
            write(module.params["root"], after)
        module.exit_json(changed=after != before, record=public(after))
    except (OSError, ValueError) as error:
        module.fail_json(msg=str(error))


if __name__ == "__main__":
    main()
