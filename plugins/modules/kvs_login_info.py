#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvs_login_info
short_description: For the roles only. Test a PostgreSQL login from a node
version_added: 0.3.0
description:
  - Logs in to PostgreSQL from the host on which it runs, and reports which database and user the session gets. A pooler
    or a line of C(pg_hba.conf) may treat a node differently from the controller.
  - M(atlasdb.timelock.client_config_info) runs it for the login in a node's file, and for the new login of a fence.
  - Writes nothing. Uses nothing but Python's standard library, and needs no rights.
options:
  servers:
    description: The servers, each as V(host:port) or V([v6]:port). Of each name, the address that the JDBC driver takes
      is tried. If that gives a writable session, so are the others, until one rejects the password.
    type: list
    elements: str
    required: true
  database:
    description: The database, by the name that the servers know.
    type: str
    required: true
  username:
    description: The login.
    type: str
    required: true
  password:
    description: The password of the login.
    type: str
    required: true
  sslmode:
    description: How the connection is encrypted and verified, as PostgreSQL's driver names it.
    type: str
    choices: [disable, allow, prefer, require, verify-ca, verify-full]
    default: prefer
  ca_path:
    description: A PEM file on the host with the CAs for O(sslmode). By default the system's own.
    type: path
  pid:
    description: A process of the service. Root tries the login as its user and in its folder. If it runs in a
      container, root also uses that container's names, network and files.
    type: int
    version_added: 0.4.0
  application:
    description: The application name of the session. A pooler's own session keeps it until its next client.
    type: str
    default: atlasdb.timelock
    version_added: 1.0.0
  session_settings:
    description: Further parameters with which the JDBC driver begins a session, such as C(search_path). A pooler may
      reject them.
    type: dict
    default: {}
    version_added: 2.0.0
extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.attributes.read_only]
attributes:
  platform:
    description: The supported platforms.
    platforms: posix
    support: full
notes:
  - Supports cleartext, MD5 and SCRAM passwords. It sends no client certificate.
seealso:
  - module: atlasdb.timelock.kvs_login
"""

EXAMPLES = r"""
- name: Check that the node's pooler accepts the new login
  atlasdb.timelock.kvs_login_info:
    servers: ["127.0.0.1:6432"]
    database: orders
    username: orders_2
    password: "{{ vault_orders_2_password }}"
  register: tried
"""

RETURN = r"""
sessions:
  description:
    - The addresses that accepted the login, in C(at). C(system_identifier) and C(database_oid) identify the database.
    - C(as_itself) is false if a pooler logs in to the database as somebody else.
    - C(is_read_only) is true at a standby.
    - C(uses_scram) is true if the server has asked for SCRAM, which the JDBC driver lacks before 42.2.0.
  returned: success
  type: list
  elements: dict
  sample: [{at: "127.0.0.1:6432", as_itself: true, system_identifier: "7310482215538712345", database_oid: 16384}]
denied:
  description: The addresses that rejected the login, each with its error message.
  returned: success
  type: list
  elements: str
  sample: ["127.0.0.1:6432 says: SASL authentication failed"]
untried:
  description: The addresses at which the login could not be tested, each with the reason.
  returned: success
  type: list
  elements: str
  sample: ["10.0.2.2:6432: Connection refused"]
unreached:
  description: The addresses in RV(untried) that the service could not reach either with its O(sslmode).
  returned: success
  type: list
  elements: str
  version_added: 1.0.0
wrong_password:
  description: Whether one of RV(denied) has rejected the password itself.
  returned: success
  type: bool
  version_added: 1.0.0
"""

from ..module_utils.node.postgres.login_check import run_login_module


def main() -> None:
    run_login_module()


if __name__ == "__main__":
    main()
