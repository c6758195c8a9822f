# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the options that say which key-value service is meant, and how to reach it."""

from __future__ import annotations

from textwrap import indent

_KVS = r"""
  kvs:
    description:
      - The store (C(keyValueService)), as in RV(atlasdb.timelock.client_config_info#module:kvs).
    type: dict
    required: true
    suboptions:
      type:
        description: The type of the store. V(oracle) is refused with C(config-store-unsupported).
        type: str
        choices: [postgres, oracle, cassandra]
        required: true
      hosts:
        description:
          - The hosts of the store. For PostgreSQL, each is V(host), V(host:port) or V([v6]:port). If there are several,
            the primary is used. For Cassandra, list some hosts of the datacentre that should answer.
        type: list
        elements: str
        required: true
      port:
        description: The port. By default 5432 for PostgreSQL, and for Cassandra 9042, the port of CQL.
        type: int
      user:
        description: The login. Use the service's own, which owns the timestamp table and has its search path.
        type: str
      password:
        description: The login's password.
        type: str
      service_login:
        description: The service's own login on Cassandra, if O(kvs.user) is another one. Only
          M(atlasdb.timelock.kvs_login) and M(atlasdb.timelock.fleet_plan) use it, to check whether it is locked out.
        type: dict
        suboptions:
          username:
            description: The login.
            type: str
            required: true
          password:
            description: The password of the login.
            type: str
            required: true
      service_user:
        description: The service's own login on PostgreSQL, if O(kvs.user) is another one.
        type: str
      database:
        description: The database, for PostgreSQL and Oracle.
        type: str
      keyspace:
        description: The keyspace, for Cassandra. The name is case-sensitive.
        type: str
      thrift_port:
        description: The port that AtlasDB's own connections to Cassandra go to, by default 9160.
        type: int
      search_path:
        description:
          - The search path that the service sets for its connections to PostgreSQL (C(currentSchema)). If omitted, the
            settings of the server, the database and the login apply. An empty string means that the path is unknown. A
            second timestamp table in the database is then refused.
        type: str
      service_settings:
        description: The PostgreSQL settings of the service's own sessions (the driver's C(options)), by name.
          C(default_transaction_read_only) and C(idle_session_timeout) override the server's values.
        type: dict
        version_added: 0.5.0
      table_prefix:
        description: The prefix of the names of AtlasDB's tables (C(ddl.tablePrefix)).
        type: str
        default: ""
      punch_scan:
        description: For the roles only. An earlier RV(atlasdb.timelock.timestamp_info#module:punch_scan), which then
          takes the place of a new scan.
        type: dict
        version_added: 1.2.0
      tls:
        description:
          - Whether to encrypt the connection to Cassandra. With O(kvs.ca_path) or O(kvs.client_cert) it is encrypted
            anyway. PostgreSQL uses only those two options, and ignores this one.
        type: bool
        default: false
      ca_path:
        description:
          - A PEM file with the CAs that may issue the server's certificate.
          - Without this file, the connection to PostgreSQL is encrypted if the server offers that, but the server is
            not verified. An encrypted connection to Cassandra is verified with the system's CAs.
        type: path
      client_cert:
        description: A PEM file with the certificate to show to the server.
        type: path
      client_key:
        description: A PEM file with the key of O(kvs.client_cert). By default the same file.
        type: path
      sslmode:
        description:
          - The SSL mode with which the service itself verifies PostgreSQL, as its driver names it. The collection
            verifies in the same way. V(verify-ca) and V(verify-full) need O(kvs.ca_path).
          - Without this option the collection verifies certificate and name if there is a O(kvs.ca_path), and nothing
            otherwise.
        type: str
        choices: [disable, allow, prefer, require, verify-ca, verify-full]
      channel_binding:
        description: Whether PostgreSQL must prove by SCRAM's channel binding that it knows the password, as
          the driver's C(channelBinding=require) demands.
        type: bool
        default: false
        version_added: 2.0.0
      is_administrator:
        description: Whether O(kvs.user) may be another login than the service's, although O(kvs.service_user) does not
          say so. Such a login's password is never sent in clear to a PostgreSQL whose certificate is not verified.
        type: bool
        default: false
        version_added: 2.0.0
      verify_names:
        description: Whether a Cassandra host's certificate must have its address, or its name in O(kvs.hosts). By
          default it must.
        type: bool
      validate_certs:
        description:
          - Whether the server's certificate and name are checked. V(false) disables both checks. V(true) leaves them to
            O(kvs.sslmode) and O(kvs.verify_names).
        type: bool
        default: true
"""

_IGNORE_SESSIONS = r"""
  ignore_sessions:
    description:
      - The sessions to ignore because they are not AtlasDB clients, such as monitoring. Both the user and the
        application name must match.
    type: list
    elements: dict
    default: []
    suboptions:
      user:
        description: The login of the session.
        type: str
        required: true
      application:
        description: The application name of the session.
        type: str
        required: true
"""

_OF_EACH_STORE = indent(_KVS + _IGNORE_SESSIONS, "    ").replace("O(kvs.", "O(stores[].kvs.")


class ModuleDocFragment:
    """Used as C(extends_documentation_fragment: atlasdb.timelock.kvs), or with the name of a part."""

    # ansible-test takes each plain assignment here for a literal.
    DOCUMENTATION: str = rf"""
options:
{_KVS}
requirements:
  - psycopg 3.3.11 or later (for PostgreSQL), where the module runs
  - cassandra-driver 3.30.1 or later (for Cassandra), where the module runs
notes:
  - Every call has a timeout. On PostgreSQL the module waits 20 seconds for an answer, and 5 seconds for a lock. On
    Cassandra it retries for 45 seconds if too few replicas answer.
  - On Cassandra the bound and the record are read at SERIAL, and changed by conditional statements alone.
  - On PostgreSQL the login must own the timestamp table. To take a run's lock, it must be able to create the schema
    C(atlasdb_timelock) in the database.
  - On Cassandra the login needs C(SELECT) and C(MODIFY) on the timestamp table, and C(CREATE) for the keyspace
    C(atlasdb_timelock) and its own table there.
  - A missing privilege is reported with the statement that gives it.
"""

    IGNORE_SESSIONS: str = f"options:{_IGNORE_SESSIONS}"

    STORES: str = rf"""
options:
  stores:
    description: The store of each service, from the filter P(atlasdb.timelock.fleet_stores#filter).
    type: list
    elements: dict
    required: true
    suboptions:
      service:
        description: Name of the service.
        type: str
        required: true
      new_login:
        description: The login that replaces the service's own login. The old login is then disabled.
        type: dict
        suboptions:
          username:
            description: The login.
            type: str
            required: true
          password:
            description: The password of the login. The plan uses it to test the login.
            type: str
            required: true
      logins:
        description: The logins of nodes that cannot test their own login. The plan tests each once.
        type: list
        elements: dict
        default: []
        version_added: 1.0.0
        suboptions:
          username:
            description: The login.
            type: str
            required: true
          password:
            description: Its password.
            type: str
            required: true
          node:
            description: The node whose files have it.
            type: str
          files:
            description: Whether the login is in the node's V(present) or V(planned) files.
            type: str
      known_clients:
        description: The addresses and networks of this store's clients that belong to no service.
        type: list
        elements: str
        default: []
      poolers:
        description: This database's poolers, as C(host:port). Each is checked, even if no node uses it.
        type: list
        elements: str
        default: []
        version_added: 0.4.0
{_OF_EACH_STORE}
"""
