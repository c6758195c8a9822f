# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines Finding, the one type by which a check reports a problem, and its form in a module's result.

Code decides by a finding's ``kind``, ``code`` and ``concerns``. Its sentences are only for people.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, fields
from enum import Enum
from typing import Any, TypedDict

from .printable import printable


class FindingKind(Enum):
    """The severity of a finding: a refusal, an accepted risk, a check that could not be made, or a note."""

    REFUSAL = "refusal"
    """The run must not go on."""
    ACCEPTED = "accepted"
    """A proof is missing, and the operator has given a reason to go on without it."""
    UNCHECKED = "unchecked"
    """The check could not be made."""
    NOTE = "note"
    """The run goes on, and the operator should know this."""


REFUSAL, ACCEPTED, UNCHECKED, NOTE = FindingKind

# The values of ``concerns``. Those of a store's own findings are in stores/interface.py.
WHOLE_FLEET = "whole fleet"
"""Marks a finding that is true of every service, and is printed once."""
NAMED_NODE = "named node"
"""Marks a finding whose text begins with the names of the nodes that it is about."""
NODE_REACH = "node reach"
"""Marks a finding that comes from the nodes' attempts to reach TimeLock."""
PROOF_BASIS = "proof basis"
"""Marks a note on what a run's proofs rest on, leave out or cannot undo. Its report keeps such a note of the plan."""
STORE_USE = "store use"
"""Marks the finding that nobody has seen the service write to the store that was read."""
CLOSED_STORE = "closed store"
"""Marks the finding that a rollback has closed the store."""
ELECTION = "election"
"""Marks the finding that one election does not cover the service's own embedded nodes."""
DRY_RUN = "dry run"
"""Marks a finding that is the answer of Kubernetes to a dry run."""
CLUSTER_ROUTE = "cluster route"
"""Marks the finding that the route into a Kubernetes cluster has failed."""
CLOSED_PORT = "closed port"
"""Marks the finding that nothing listens at a server's address."""
MISSING_PORT = "missing port"
"""Marks the finding that a running node does not listen on a port that the inventory names."""
NODE_RESTART = "node restart"
"""Marks a note that may lead the operator to restart a running node by hand."""
NO_ANSWER = "no answer"
"""Marks the finding that a request to a server has timed out."""
WRONG_PASSWORD = "wrong password"
"""Marks the finding that a store has rejected a password."""
MAY_NOT_CONNECT = "may not connect"
"""Marks the finding that a login lacks the right to connect to its database. Its advice is the grant."""
REPEATABLE = "repeatable"
"""Marks the finding that a check has proved nothing, or is outdated. It has found no fault, so a run may repeat it."""
NO_PROGRAM = "no program"
"""Marks the finding that a container lacks the program that was to run in it."""

WOULD_NOT_START = "node-would-not-start"
"""The code of all that a running node would lack at its next start, whether on its host or in its store."""

NOT_CHECKED_PREFIX = "not checked: "
"""The prefix of the plan's notes of the kind UNCHECKED."""

_WEIGHT_BY_KIND = {REFUSAL: "fails", NOTE: "may fail", UNCHECKED: "unchecked"}


class FindingData(TypedDict, total=False):
    """A Finding as a dictionary in a module's result. ``Finding.from_data`` reads it.

    Each result has the keys with which it was released, so ``kind`` has two older spellings.
    """

    code: str
    found: str
    do: str
    kind: str
    concerns: str
    msg: str  # Code, finding and advice in one sentence, in the result of a failed module.
    is_grave: bool  # Among a node's objections: whether it is a refusal, or else a note.
    is_of_dry_run: bool  # Among a node's objections: whether it concerns DRY_RUN.
    weight: str  # In a node's reach: "fails", "may fail" or "unchecked".
    sure_since: str  # In a node's reach.
    predicts_start: bool  # Only if it is true.


@dataclass(unsafe_hash=True)
class Finding:
    """The result of a check: a problem or a remark, its severity, and advice on what to do.

    Its subclass refusal.Refusal can be raised.
    """

    code: str
    """The refusal code, a key of refusal.CODES; empty if no run could be refused for the finding."""
    found: str
    """What was found, with its values and without any secret."""
    do: str | None = None
    """The advice; None for the usual one of the code, if there is any."""
    kind: FindingKind = REFUSAL
    concerns: str = ""
    """A tag for the finding's subject, where some code must tell it from other findings."""
    sure_since: str = ""
    """The version of AtlasDB from which a note on a node's TLS settings is a refusal."""
    predicts_start: bool = False
    """Whether it only predicts a failed start. That puts no data at risk, so the operator may overrule it."""

    @property
    def is_refusal(self) -> bool:
        """Whether this finding forbids the run to go on."""
        return self.kind is REFUSAL

    def copy_with(self, **changes: Any) -> Finding:
        """Return a copy of this finding with the ``changes`` to its fields, always as a plain Finding."""
        return Finding(**{**{field.name: getattr(self, field.name) for field in fields(Finding)}, **changes})

    def as_note(self) -> Finding:
        """Return this finding as one that stops no run."""
        return self.copy_with(kind=NOTE) if self.is_refusal else self

    @classmethod
    def from_data(cls, data: Mapping[str, Any]) -> Finding:
        """Build a finding from its dictionary in a module's result."""
        kind = REFUSAL if data.get("code") and data.get("is_grave", True) else NOTE
        for known in FindingKind:
            if data.get("kind") == known.value or data.get("weight", "") == _WEIGHT_BY_KIND.get(known):
                kind = known
        concerns = DRY_RUN if data.get("is_of_dry_run") else data.get("concerns", "")
        more = data.get("sure_since", ""), data.get("predicts_start", False)
        return cls(data.get("code") or "", data["found"], data.get("do"), kind, concerns, *more)

    def as_data(self) -> FindingData:
        """Return the finding's code, text and advice as a dictionary, as in a node's ``problems``."""
        data: FindingData = {"code": self.code, "found": self.found}
        if self.predicts_start:
            data["predicts_start"] = True
        return {**data, "do": self.do} if self.do else data

    def as_text_and_advice(self) -> FindingData:
        """Return the finding as a dictionary with only its text and its advice, without its code."""
        return {"found": self.found, "do": self.do or ""}

    def as_stop_check_entry(self) -> FindingData:
        """Return the finding as a dictionary for a module's list of reasons not to stop and start a node.

        That list is the result ``objections``.
        """
        data: FindingData = {
            **self.as_data(), "found": printable(self.found), "do": printable(self.do or ""),
            "is_grave": self.is_refusal,
        }  # fmt: skip
        return {**data, "is_of_dry_run": True} if self.concerns == DRY_RUN else data

    def as_reachability_entry(self) -> FindingData:
        """Return the finding as a dictionary for ``reach``, the result of a node's attempt to reach TimeLock."""
        return {
            "weight": _WEIGHT_BY_KIND[self.kind],
            "code": self.code,
            **self.as_text_and_advice(),
            "sure_since": self.sure_since,
        }

    def as_replication_entry(self) -> dict[str, object]:
        """Return the finding as a dictionary for a module's list of findings on the database's replication.

        That list is a store's ``replication``. A missing code or advice is null.
        """
        data = {**self.as_data(), "concerns": self.concerns, "do": self.do, "code": self.code or None}
        return {**data, "kind": self.kind.value} if self.kind is not Finding.from_data(data).kind else data


def build_note(found: str, concerns: str = "") -> Finding:
    """Return a finding that the operator should know of, and that stops no run."""
    return Finding("", found, kind=NOTE, concerns=concerns)


def build_unchecked_note(what: str, concerns: str = "") -> Finding:
    """Return the finding that ``what`` was not checked. One on the whole fleet follows no service's name."""
    prefix = NOT_CHECKED_PREFIX.capitalize() if concerns == WHOLE_FLEET else NOT_CHECKED_PREFIX
    return Finding("", f"{prefix}{what}", kind=UNCHECKED, concerns=concerns)


def build_accepted_risk_note(reason: str | None, what: str) -> Finding:
    """Return the finding that the operator has accepted ``what`` without a proof, for this ``reason``."""
    do = "The run continues on your confirmation. If that is right, no action is needed"
    return Finding("", f"accepted unproven ({reason}): {what.rstrip('.')}. {do}", kind=ACCEPTED)
