# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the changes to the servers of a TimeLock cluster."""

from __future__ import annotations

from typing import Any

from ..proofs import OperatorLocked, describe
from ..run.holder import holder_gone, refuse_suspended
from ..run.operation import Caller, Result, operation
from ..server.lock import LOCK_SUBJECT
from ..server.plan import plan
from ..timelock.exchange import require_requests_library

ARGUMENT_SPEC = {
    "nodes": {"type": "list", "elements": "dict", "required": True},
    "group": {"type": "list", "elements": "str", "required": True},
    "cluster": {
        "type": "dict",
        "required": True,
        "options": {
            "version": {"type": "str", "required": True},
            "members": {"type": "list", "elements": "str", "required": True},
            "data_directory": {"type": "str", "required": True},
            "sqlite_directory": {"type": "str", "required": True},
            "temporary_directory": {"type": "str"},
            "admin_port": {"type": "int", "required": True},
            "context_path": {"type": "str", "default": ""},
            "dangerous_topology": {"type": "bool", "default": False},
            "tls": {"type": "dict", "default": {}},
            "settings": {"type": "dict", "default": {}},
        },
    },
    "accept_old": {"type": "str", "default": ""},
    "take_over": {"type": "str"},
    "distribution": {"type": "str", "default": ""},
    "checksum": {"type": "str", "default": ""},
    "folders": {"type": "list", "elements": "str", "default": []},
    "names": {"type": "list", "elements": "str", "default": []},
}


@operation(ARGUMENT_SPEC)
def timelock_server_plan(caller: Caller, **params: Any) -> Result:
    """The plan for all servers at once; see the module's RETURN. Raises Refusal if a check fails."""
    require_requests_library()  # The servers are first asked after one of them was changed.
    for node in params["nodes"]:
        # The lock is checked first: a cluster's state is no mistake while another run works on it.
        holder = (node.get("lock") or {}).get("holder")
        if holder and holder["run_id"] != params["take_over"] and not holder_gone(holder):
            found = f"{LOCK_SUBJECT} is locked by {describe(holder)}."
            raise refuse_suspended(holder, found) or OperatorLocked(found, holder)
    package = {"distribution": params["distribution"], "checksum": params["checksum"]}
    installation = {"folders": params["folders"], "names": params["names"]}
    made = plan(params["nodes"], params["group"], params["cluster"], params["accept_old"], package, installation)
    return {"changed": False, **made}
