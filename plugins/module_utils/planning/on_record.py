# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a service's record says of earlier runs. stores/record.py defines its fields."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ..stores.record import FlatRecord, Holder, Numbers
from .course import MIGRATE, MIGRATED, REHEARSED, RENAMED, REVERSED, WAS_PUT_BACK
from .old_texts import classify_old_outcome
from .procedure import Procedure, get_procedure
from .starts import EMBEDDED, UNKNOWN, timelock_side


@dataclass(frozen=True)
class OnRecord:
    """The record of a service: its lock, and what runs wrote down."""

    document: FlatRecord

    @property
    def unfinished(self) -> bool:
        """Whether a run that did not finish is on record."""
        return bool(self.document.get("unfinished"))

    @property
    def began(self) -> str | None:
        """The direction of the unfinished run: MIGRATE, REVERSE or RENAME. ``Service.state`` says more."""
        return self.document.get("direction", MIGRATE) if self.unfinished else None

    @property
    def procedure(self) -> Procedure:
        """The procedure of the last run that has recorded its intent, finished or not."""
        return get_procedure(self.document.get("direction", MIGRATE))

    @property
    def is_being_put_back(self) -> bool:
        """Whether abort.yml has begun to put the unfinished run back."""
        return self.unfinished and bool(self.document.get("aborted"))

    @property
    def rehearsal(self) -> str | None:
        """The kind of the last run, if that was a rehearsal that has not ended well."""
        return self.document.get("rehearsal")

    @property
    def outcome(self) -> str | None:
        """How the last run has ended, as one of the outcomes in course.py; None if the record does not say."""
        text = self.document.get("outcome")
        if not text or text in (MIGRATED, RENAMED, REVERSED, REHEARSED, WAS_PUT_BACK):
            return text
        # An earlier release replaces the text, and leaves the kind of the text before it.
        kind = self.document.get("outcome_kind") if self.document.get("outcome_kind_of") == text else None
        return kind or classify_old_outcome(str(text))

    @property
    def was_put_back(self) -> bool:
        """Whether the last run has given the nodes their previous files."""
        return self.outcome == WAS_PUT_BACK

    @property
    def epoch(self) -> int:
        return self.document.get("epoch", 0)

    @property
    def numbers(self) -> Numbers:
        return self.document.get("numbers") or {}

    @property
    def namespaces(self) -> set[str | None]:
        """The service's own: the one that it has, and those of its last rename."""
        return {self.document.get("namespace"), self.document.get("rename_to"), self.document.get("renamed_from")}

    def holder_of_another(self, take_over: str | None, holder_gone: Callable[[Holder], bool]) -> Holder | None:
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
        outcome = self.outcome
        return not self.unfinished and (
            outcome == REVERSED or (self.procedure.starts_embedded and outcome not in (None, MIGRATED))
        )

    @property
    def sides_by_outcome(self) -> dict[str, str]:
        """Where each node may live if the noted sides do not count: where a finished run has left it, or anywhere."""
        document = self.document
        ended = EMBEDDED if self.left_embedded else timelock_side(document.get("namespace"))
        sides = dict.fromkeys((document.get("sides") or {}).get("nodes", ()), UNKNOWN)
        return {**sides, **dict.fromkeys(document.get("nodes", ()), UNKNOWN if self.unfinished else ended)}

    @property
    def client_may_migrate(self) -> bool:
        """Whether an unfinished run has started a node that migrates its service itself, and may do so at any time."""
        return self.began == MIGRATE and bool(self.document.get("own_migration"))

    def is_ts(self, number: int | None) -> bool:
        """Whether ``number`` is the TS of a migration that did not finish."""
        ts = self.numbers.get("bound")
        return self.began == MIGRATE and ts is not None and number is not None and int(ts) == int(number)
