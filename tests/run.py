# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a module of the test equipment in the environment of the tests.

usage: tests/run.py MODULE [ARGUMENT]...      such as: uv run tests/run.py lab up
"""

from __future__ import annotations

import os
import sys
import zlib
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
BUILD = ROOT / ".build"
COLLECTIONS = ROOT / "collections"
"""Has links to the checkout, by the names with which Ansible and Python look for the collection."""


def enter_environment() -> None:
    """Let all that this process starts use the checkout's collection and settings, and not the user's or their home."""
    if os.environ.get("LAB_CHECKOUT") == str(ROOT):
        return
    for name in list(os.environ):
        if name.startswith(("ANSIBLE_", "MOLECULE_")) or name in ("PYTHONDONTWRITEBYTECODE", "PYTHONUNBUFFERED"):
            del os.environ[name]
    sys.pycache_prefix = str(BUILD / "pycache")
    os.environ.setdefault("FIRST_SEED", "0")
    os.environ.update(
        LAB_CHECKOUT=str(ROOT),
        LAB_PLUGINS=_stamp_plugins(),
        LC_ALL="C.UTF-8",
        PATH=os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]]),
        PYTHONPATH=os.pathsep.join(map(str, [COLLECTIONS, ROOT / "tests", ROOT / "tests/integration"])),
        PYTHONPYCACHEPREFIX=sys.pycache_prefix,
        # ansible-core 2.22.1 imports what cryptography 51 has deprecated, and each process would say so.
        PYTHONWARNINGS="ignore:DSA is deprecated",
        ANSIBLE_COLLECTIONS_PATH=str(COLLECTIONS),
        ANSIBLE_CONFIG=str(ROOT / "tests/ansible.cfg"),
        ANSIBLE_HOME=str(BUILD / "ansible"),
        ANSIBLE_REMOTE_TMP=str(BUILD / "ansible/tmp"),
    )


def _stamp_plugins() -> str:
    """Return a name for the present state of the plugins. Runs with the same name share their packed modules."""
    files = [(str(path), path.stat().st_mtime_ns) for path in sorted((ROOT / "plugins").rglob("*.py"))]
    return f"{zlib.crc32(repr(files).encode()):08x}"


if __name__ == "__main__":
    enter_environment()
    os.execv(sys.executable, [sys.executable, "-m", *sys.argv[1:]])
