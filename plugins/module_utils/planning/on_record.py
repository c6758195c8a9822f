# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a service's record says of earlier runs. stores/record.py defines its fields."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from .course import MIGRATE, MIGRATED, REVERSED


@dataclass(frozen=True)
class OnRecord:
    """The record of a service: its lock, and what runs wrote down."""

    document: Mapping

    def get(self, key: str, otherwise: Any = None) -> Any:
        return self.document.get(key, otherwise)

    @property
    def unfinished(self) -> bool:
        """Whether a run that did not finish is on record."""
        return bool(self.document.get("unfinished"))

    @property
    def began(self) -> str | None:
        """The direction of the unfinished run: MIGRATE, REVERSE or RENAME."""
        return self.document.get("direction", MIGRATE) if self.unfinished else None

    @property
    def is_being_put_back(self) -> bool:
        """Whether abort.yml has begun to put the unfinished run back."""
        return self.unfinished and bool(self.document.get("aborted"))

    @property
    def epoch(self) -> int:
        return self.document.get("epoch", 0)

    def holder_of_another(self, take_over: str | None, holder_gone: Callable[[dict], bool]) -> dict | None:
        """The holder of the service's lock, if it blocks this run."""
        holder = self.document.get("holder")
        if not holder or holder["run_id"] == take_over or holder_gone(holder):
            return None
        return holder

    @property
    def left_embedded(self) -> bool:
        """Whether the last run left the service with its embedded timestamps.

        That run was a rollback, or a migration that put the service back.
        """
        outcome, procedure = self.document.get("outcome"), self.document.get("direction", MIGRATE)
        return not self.unfinished and (
            outcome == REVERSED or (procedure == MIGRATE and outcome not in (None, MIGRATED))
        )

    @property
    def client_may_migrate(self) -> bool:
        """Whether an unfinished run has started a node that migrates its service itself, and may do so at any time."""
        return self.began == MIGRATE and bool(self.document.get("own_migration"))

    def is_ts(self, number: int | None) -> bool:
        """Whether ``number`` is the TS of a migration that did not finish."""
        ts = (self.document.get("numbers") or {}).get("bound")
        return self.began == MIGRATE and ts is not None and number is not None and int(ts) == int(number)
