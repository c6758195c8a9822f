# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets only one node of a run try a password that the database rejects, so that no account is locked."""

from __future__ import annotations

import fcntl
import hashlib
import json
import os
from collections.abc import Callable

from ansible import constants

from ...module_utils.run.operation import Result
from ...module_utils.snapshot import LoginTestResult

_HASH_ROUNDS = 10_000


def try_login_sparingly(asked: Result, on_node: Callable[[], Result]) -> Result:
    """Return the result of kvs_login_info with the options ``asked``, or that of a node whose password was rejected.

    The first node tries alone. The folder belongs to one run, and its workers share it.
    """
    folder, login = constants.DEFAULT_LOCAL_TMP, [asked["username"], asked["password"], sorted(asked["servers"])]
    name = hashlib.pbkdf2_hmac("sha256", json.dumps(login).encode(), os.fsencode(folder), _HASH_ROUNDS).hex()
    with open(os.path.join(folder, f"login-{name}"), "a+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        first: Result = json.loads(file.read() or "{}")
        if not first:
            result = on_node()
            if result.get("sessions") or result.get("wrong_password"):
                json.dump({key: result[key] for key in LoginTestResult.__annotations__}, file)
            return result
    return {**first, "is_of_another_node": True} if first["wrong_password"] else on_node()
