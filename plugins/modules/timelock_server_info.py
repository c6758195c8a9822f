#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timelock_server_info
short_description: For the roles only. Inspect the installation on a TimeLock server
version_added: 0.1.0
description:
  - Reads which versions are installed, what this collection has recorded there, whether the data directories hold
    anything, whether the server listens, and where Java is.
  - Writes nothing and starts nothing but C(java -version). Uses nothing but Python's standard library.
options:
  root:
    description: The folder that the role timelock_server installs into.
    type: path
    required: true
  data_directory:
    description: TimeLock's data directory, the files of Paxos.
    type: path
    required: true
  sqlite_directory:
    description: The directory of TimeLock's SQLite database.
    type: path
    required: true
  files:
    description: Files that a running server has read at its start.
    type: list
    elements: path
    default: []
  address:
    description: The address that the server listens on.
    type: str
    required: true
  port:
    description: The port that the server listens on.
    type: int
    required: true
  admin_address:
    description: The address that the admin port is to listen on. The module tries whether it can be bound.
    type: str
    version_added: 0.4.0
  java_home:
    description: Java's folder. By default the module tries the server's present one, C(JAVA_HOME), C(java) on the path,
      and the folders in C(/usr/lib/jvm).
    type: path
  package:
    description: The folder of the version that this Java is to run. It need not exist yet.
    type: path
    version_added: 1.1.0
  jvm_options:
    description: The options that Java gets besides those of the package.
    type: list
    elements: str
    default: []
    version_added: 1.1.0
extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.attributes.read_only]
seealso:
  - module: atlasdb.timelock.timelock_server_plan
"""

EXAMPLES = r"""
- name: Inspect the server
  atlasdb.timelock.timelock_server_info:
    root: /opt/timelock
    data_directory: /opt/timelock/var/data/paxos
    sqlite_directory: /opt/timelock/var/data/sqlitePaxos
    address: tl-1.example.com
    port: 8421
  register: server
"""

RETURN = r"""
version:
  description: The version that the link C(current) names; null without one.
  returned: success
  type: str
  sample: 0.1175.0
versions:
  description: For each version that is unpacked entirely, the checksum of its package.
  returned: success
  type: dict
record:
  description: The last record of M(atlasdb.timelock.timelock_server_record), without the hashes, or null.
  returned: success
  type: dict
lock:
  description:
    - The lock that M(atlasdb.timelock.timelock_server_lock) keeps on this server. C(holder) is the run that works on
      the cluster, or null. C(epoch) counts the runs that have taken the lock.
  returned: success
  type: dict
paxos:
  description: The state of O(data_directory). One of V(absent), V(empty) (folders at most) or V(present).
  returned: success
  type: str
paxos_directory:
  description: O(data_directory).
  returned: success
  type: str
sqlite:
  description: The state of O(sqlite_directory), with the same values as RV(paxos).
  returned: success
  type: str
sqlite_directory:
  description: O(sqlite_directory).
  returned: success
  type: str
changed_files:
  description: The files in O(files) that have changed since the server's recorded start.
  returned: success
  type: list
  elements: str
configured_as_new:
  description: Whether the configuration in O(root) has C(is-new-service) switched on.
  returned: success
  type: bool
  version_added: 0.4.0
admin:
  description:
    - C(address) is where the admin port is to listen. That is O(admin_address), else what the configuration has, else
      V(127.0.0.1).
    - C(is_left_open) is true if the address is the configuration's, and not loopback. C(problem) says why
      O(admin_address) cannot be bound, or is null.
  returned: success
  type: dict
  version_added: 0.4.0
limits_logs:
  description: Whether the role limits this server's logs. That is so if it is new, or its configuration has the limits.
  returned: success
  type: bool
  version_added: 1.2.0
listening:
  description: Whether anything accepts connections at O(address) and O(port).
  returned: success
  type: bool
java:
  description: C(home) and C(version) of Java; null where there is none.
  returned: success
  type: dict
java_in_use:
  description: Java's folder at the server's last start; null if that is not known.
  returned: success
  type: str
  version_added: 1.1.0
java_unfit:
  description: Why RV(java) cannot run O(package); null if nothing shows that.
  returned: success
  type: str
  version_added: 1.1.0
java_looked:
  description: The folders that were searched for Java.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.server.look import look


def main():
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "root": {"type": "path", "required": True},
            "data_directory": {"type": "path", "required": True},
            "sqlite_directory": {"type": "path", "required": True},
            "files": {"type": "list", "elements": "path", "default": []},
            "address": {"type": "str", "required": True},
            "port": {"type": "int", "required": True},
            "admin_address": {"type": "str"},
            "java_home": {"type": "path"},
            "package": {"type": "path"},
            "jvm_options": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    try:
        module.exit_json(changed=False, **look(module.params))
    except (OSError, ValueError) as error:
        module.fail_json(msg=str(error))


if __name__ == "__main__":
    main()
