# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Spares a node's Python the work that it would do twice, or for nothing, in a module's short life.

It imports nothing of Ansible or of the collection, because the controller also puts its text before Ansible's own code.
"""

from __future__ import annotations

import atexit
import gc
import os
import sys
import zipimport

_OBJECTS_BETWEEN_COLLECTIONS = 300_000
"""More than the imports make. All of these stay, so looking for garbage among them finds none."""


class _CompileOnceZipImporter(zipimport.zipimporter):
    """Ansible sends a module as a zip of sources. Python's own importer compiles each twice, once to learn its name."""

    def get_filename(self, fullname: str) -> str:
        name = fullname.rpartition(".")[2]
        return os.path.join(self.archive, self.prefix, name + ("/__init__.py" if self.is_package(fullname) else ".py"))


def speed_up_interpreter() -> None:
    """Have each later import compiled once, and garbage collected seldom, and not at the exit."""
    sys.path_hooks.insert(0, _CompileOnceZipImporter)
    gc.set_threshold(_OBJECTS_BETWEEN_COLLECTIONS)
    atexit.register(gc.freeze)
