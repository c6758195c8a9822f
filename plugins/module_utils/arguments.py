# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The options that several modules share, as Ansible argument specs."""

from __future__ import annotations

from typing import TypedDict

LOGIN = {
    "type": "dict",
    "options": {
        "username": {"type": "str", "required": True},
        "password": {"type": "str", "required": True, "no_log": True},
    },
}

KVS = {
    "type": "dict",
    "required": True,
    "options": {
        "type": {"type": "str", "required": True, "choices": ["postgres", "oracle", "cassandra"]},
        "hosts": {"type": "list", "elements": "str", "required": True},
        "port": {"type": "int"},
        "user": {"type": "str"},
        "password": {"type": "str", "no_log": True},
        "service_login": LOGIN,
        "service_user": {"type": "str"},
        "database": {"type": "str"},
        "keyspace": {"type": "str", "no_log": False},
        "thrift_port": {"type": "int"},
        "search_path": {"type": "str"},
        "service_settings": {"type": "dict"},
        "table_prefix": {"type": "str", "default": ""},
        "punch_scan": {"type": "dict"},
        "tls": {"type": "bool", "default": False},
        "ca_path": {"type": "path"},
        "client_cert": {"type": "path"},
        "client_key": {"type": "path", "no_log": False},
        "sslmode": {"type": "str", "choices": ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"]},
        "channel_binding": {"type": "bool", "default": False},
        "is_administrator": {"type": "bool", "default": False},
        "verify_names": {"type": "bool"},
        # True adds no check to sslmode and verify_names: client_config tightens those if the operator asks for it.
        "validate_certs": {"type": "bool", "default": True},
    },
}


class Kvs(TypedDict, total=False):
    """What KVS has for a connection to PostgreSQL. An option that is not set may be missing, or None."""

    hosts: list[str]
    port: int
    user: str
    service_user: str
    password: str
    database: str
    ca_path: str
    client_cert: str
    client_key: str
    sslmode: str
    channel_binding: bool
    is_administrator: bool
    validate_certs: bool


DEFAULT_TIMELOCK_TIMEOUT = 30.0

TIMELOCK = {
    "servers": {"type": "list", "elements": "str", "required": True},
    "ca_path": {"type": "path"},
    "client_cert": {"type": "path"},
    "client_key": {"type": "path", "no_log": False},
    "validate_certs": {"type": "bool", "default": True},
    "timeout": {"type": "float", "default": DEFAULT_TIMELOCK_TIMEOUT},
}

PROOFS = {
    "nodes": {"type": "list", "elements": "str", "default": []},
    "offline_proofs": {"type": "list", "elements": "dict", "default": []},
    "timelock_proof": {"type": "dict"},
    "accept_unproven": {"type": "str"},
    "max_proof_age": {"type": "float", "default": 300.0},
}
