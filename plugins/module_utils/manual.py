# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sections of the manual that messages point to, and the page of each.

A message names only the section: ``see 'Nodes stay held' in the manual``. It may be made on a node, or be stored in a
database, where a path of the controller means nothing. A screen or a report adds the path when it shows the message.
"""

from __future__ import annotations

import re
from typing import Callable, NamedTuple

PAGES = {
    "A closed store": "closed-store.md",
    "A dead run left its lock": "runbook.md",
    "A node is gone for good": "lost-node.md",
    "A safe number": "repairs.md",
    "A service has a fence": "runbook.md",
    "A service takes its timestamps from another one": "setups/dependents.md",
    "An immutable configuration": "kubernetes.md",
    "Another namespace on TimeLock": "rename.md",
    "Back to embedded timestamps": "afterwards.md",
    "Cassandra": "privileges.md",
    "Change the leader blocks": "leader-blocks.md",
    "Files for TimeLock, and an active store": "wrong-state.md",
    "Kubernetes": "privileges.md",
    "Limits": "kubernetes.md",
    "Nodes stay held": "runbook.md",
    "Nodes use both sources": "wrong-state.md",
    "On the nodes, and on Cassandra's hosts": "privileges.md",
    "Repair the bound by hand": "repair-by-hand.md",
    "Roll back one node first": "afterwards.md",
    "Several elections": "leader-blocks.md",
    "Somebody restored a backup": "repairs.md",
    "Status says wrong": "wrong-state.md",
    "Subscribers": "replication.md",
    "The database was only moved": "repairs.md",
    "The store is a copy": "repairs.md",
    "The store was invalidated after a rollback": "closed-store.md",
    "The store was replaced": "repairs.md",
    "TimeLock is lost": "repairs.md",
    "Timestamps went back": "wrong-state.md",
}
"""The page in ``docs/`` of each section, by its heading."""

# Journals and records of releases up to 1.1.0 say "runbook".
_POINTER = re.compile(f"'({'|'.join(map(re.escape, PAGES))})' in the (?:manual|runbook)(?! of )")


class Section(NamedTuple):
    """A section of the manual: its ``heading``, and its ``page`` below ``docs/``."""

    heading: str
    page: str

    @property
    def anchor(self) -> str:
        """The fragment that leads to the heading in the rendered page."""
        return re.sub(r"[^a-z0-9 -]", "", self.heading.lower()).replace(" ", "-")


def find_section(heading: str) -> Section:
    """Return the section with this ``heading``, which must be a key of PAGES."""
    return Section(heading, PAGES[heading])


def replace_pointers(text: str, format_pointer: Callable[[Section], str]) -> str:
    """Return ``text`` with each pointer to a section of the manual as ``format_pointer`` writes it."""
    return _POINTER.sub(lambda pointer: format_pointer(find_section(pointer[1])), text)
