# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Interprets a service's record of earlier runs. stores/record.py defines its fields."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ..stores.record import FlatHandoverRecord, HighestSeenTimestamps, RunLockHolder
from .action_plan import MIGRATE, MIGRATED, REHEARSED, RENAMED, ROLLED_BACK, WAS_RESTORED
from .old_texts import classify_legacy_outcome_text
from .procedure import Procedure, get_procedure

_REPAIR_STEP = "repair"
_ROLLING_STEP = "node_by_node"


@dataclass(frozen=True)
class StoredRunHistory:
    """A read-only view of the record that runs keep in a service's database: its lock, and what they have done."""

    document: FlatHandoverRecord

    @property
    def has_unfinished_run(self) -> bool:
        """Whether a run that did not finish is on record."""
        return bool(self.document.get("unfinished"))

    @property
    def unfinished_direction(self) -> str | None:
        """What the unfinished run was doing: MIGRATE, ROLL_BACK or RENAME; None if no run is unfinished."""
        return self.document.get("direction", MIGRATE) if self.has_unfinished_run else None

    @property
    def procedure(self) -> Procedure:
        """The procedure, such as a migration, that the last recorded run began, whether or not it finished."""
        return get_procedure(self.document.get("direction", MIGRATE))

    @property
    def is_being_restored(self) -> bool:
        """Whether abort.yml has begun to undo the unfinished run by restoring the nodes."""
        return self.has_unfinished_run and bool(self.document.get("aborted"))

    @property
    def incomplete_rehearsal_kind(self) -> str | None:
        """The kind (WHOLE or ROLLING) of the last run, if it was a rehearsal that did not succeed; else None."""
        return self.document.get("rehearsal")

    @property
    def outcome(self) -> str | None:
        """How the last run has ended, as one of the outcomes in action_plan.py; None if the record does not say."""
        text = self.document.get("outcome")
        if not text or text in (MIGRATED, RENAMED, ROLLED_BACK, REHEARSED, WAS_RESTORED):
            return text
        # An earlier release replaces the text, and leaves the kind of the text before it.
        kind = self.document.get("outcome_kind") if self.document.get("outcome_kind_of") == text else None
        return kind or classify_legacy_outcome_text(str(text))

    @property
    def words_of_last_run(self) -> str | None:
        """How the run that has released the lock has ended, to be shown; None if the record does not say."""
        ending = self.document.get("ending")
        if ending and ending["epoch"] == self.epoch:
            return ending["outcome"]
        # Releases up to 1.1.0 wrote no ending. Their journal shows a run that has left an earlier one's outcome.
        steps = {entry.get("step") for entry in self.document.get("journal") or ()}
        has_restarted_migrated = _ROLLING_STEP in steps and self.outcome in (MIGRATED, RENAMED)
        if _REPAIR_STEP in steps or has_restarted_migrated:
            return None
        return self.document.get("outcome")

    @property
    def was_restored(self) -> bool:
        """Whether the last run has ended by giving the nodes their previous configuration files back."""
        return self.outcome == WAS_RESTORED

    @property
    def epoch(self) -> int:
        return self.document.get("epoch", 0)

    @property
    def recorded_timestamps(self) -> HighestSeenTimestamps:
        return self.document.get("numbers") or {}

    @property
    def skipped_ranges(self) -> list[list[str]]:
        """The ranges of timestamps that rollbacks have skipped, and where TimeLock goes on counting.

        That of the last run is in ``numbers``. The next run records it before it raises those.
        """
        ranges, numbers = self.document.get("skipped") or [], self.recorded_timestamps
        is_last_run = self.outcome == ROLLED_BACK and not self.has_unfinished_run and {"fresh", "bound"} <= set(numbers)
        return [*ranges, [numbers["fresh"], numbers["bound"]]] if is_last_run else ranges

    @property
    def namespaces(self) -> set[str | None]:
        """The service's TimeLock namespaces: the current one, and the old and the new name of its last rename."""
        return {self.document.get("namespace"), self.document.get("rename_to"), self.document.get("renamed_from")}

    def find_blocking_lock_holder(
        self, take_over: str | None, holder_gone: Callable[[RunLockHolder], bool]
    ) -> RunLockHolder | None:
        """Return the run that holds the service's lock; None if there is none, it has exited, or it is taken over."""
        holder = self.document.get("holder")
        if not holder or holder["run_id"] == take_over or holder_gone(holder):
            return None
        return holder

    @property
    def last_run_ended_embedded(self) -> bool:
        """Whether the last run has ended with the service on its embedded timestamps.

        That run was a rollback, or a migration that restored the service.
        """
        outcome = self.outcome
        return not self.has_unfinished_run and (
            outcome == ROLLED_BACK or (self.procedure.starts_embedded and outcome not in (None, MIGRATED))
        )

    @property
    def client_may_self_migrate(self) -> bool:
        """Whether an unfinished run has started an AtlasDB client that may, at any time, migrate by itself."""
        return self.unfinished_direction == MIGRATE and bool(self.document.get("own_migration"))
