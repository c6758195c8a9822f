# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the client configuration of a node, and the other facts that the plan needs about the node."""

from __future__ import annotations

from ..arguments import LOGIN
from ..client_config.transform import SSL_OPTIONS

TARGET = {
    "path": {"type": "path", "required": True},
    "runtime_path": {"type": "path"},
    "service_name": {"type": "str", "required": True},
    "service": {"type": "dict", "required": True},
}

TIMELOCK_BLOCK = {
    "type": "dict",
    "options": {
        "servers": {"type": "list", "elements": "str", "required": True},
        "ssl": {
            "type": "dict",
            "required": True,
            "options": {key: {"type": "str", "no_log": key == "keyStorePassword"} for key in SSL_OPTIONS.values()},
        },
    },
}

CONFIG = {
    "config_root": {"type": "str"},
    "runtime_config_root": {"type": "str"},
    "atlasdb_version": {"type": "str"},
    # With no_log, ansible-core 2.22 would hide each host, port and user in all later output, also in printed commands.
    "kvs_overrides": {"type": "dict", "no_log": False},
    "harmless_keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
    "timelock": TIMELOCK_BLOCK,
    "new_login": LOGIN,
    "template": {"type": "path"},
    "template_changes": {"type": "list", "elements": "str", "default": []},
}

ARGUMENT_SPEC = {
    **TARGET,
    **CONFIG,
    "reverse": {"type": "bool", "default": False},
    "rename_to": {"type": "str"},
    "new_list": {"type": "bool", "default": False},
    "ask_leader": {"type": "bool", "default": False},
    "reach": {"type": "bool", "default": False},
    "looked": {"type": "dict"},
    "reach_unchecked": {"type": "str"},
    "log_path": {"type": "path"},
    "library_paths": {"type": "list", "elements": "path", "default": []},
}
