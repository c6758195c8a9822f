# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who makes a document, with which versions, and when."""

from __future__ import annotations

import platform
import socket
from datetime import UTC, datetime

from ansible.release import __version__ as ansible_version

from ...module_utils.run.holder import user_name

VERSION = "2.0.0"
"""As in galaxy.yml. Ansible requires that plugins read no file in the root of a collection."""


def made_by() -> dict:
    """``user`` at a host, and the versions of ``collection``, ``ansible`` and ``python``."""
    return {
        "user": f"{user_name()}@{socket.gethostname()}",
        "collection": VERSION,
        "ansible": ansible_version,
        "python": platform.python_version(),
    }


def now() -> str:
    """This moment, as ISO 8601."""
    return datetime.now(UTC).isoformat(timespec="milliseconds")
