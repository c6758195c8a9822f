# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a history has done, stored and said. The three are kept apart, and free of all that a further read would change.

Clients take timestamps during every call. So times are left out, and timestamps are rounded.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

EFFECTS, STORED, WORDS = KINDS = ("effects", "stored", "words")

type Lines = dict[str, list[str]]
"""The lines of a recording, by their kind."""

_PROSE = re.compile(
    r"(?<!\.status)\.do$|\.(found|notes|reasons|text|unseen|use_unseen|fenced_service|last_run|lock|step)$"
)
"""The paths in JSON whose values are for people. So is the name of a step, which no program reads back."""
_CODE_OR_PROSE = re.compile(r"\.(outcome|outcome_kind_of)$")
"""These have one word for programs, or a sentence."""
_CHANGING = re.compile(r"\.(by|hold_sha256|ticks|held_ticks|pids\.\d+\.start|(restart|outage|run)_seconds)$")
"""The maker's name and versions, a hash of prose, and measured times."""
_TIME = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|\+00:00)?")
_TIMESTAMP = re.compile(r"^[1-9]\d*$|\b\d{7,}\b|\b\d{1,3}(,\d{3}){2,}\b")
_COMMENT_FOR_PEOPLE = re.compile(r"#(?! held by atlasdb\.timelock$|   mv )")
"""Programs read only two comments of a held file: the first line, and the command that releases the node."""


def round_timestamp(number: int) -> str:
    return f"{number / 1_000_000:.1f}M"


class Recording:
    def __init__(self) -> None:
        self.lines: Lines = {kind: [] for kind in KINDS}
        self.defects: list[str] = []
        """Why the history is not fit to be recorded."""
        self._bounds: list[int] = []
        self._latest: dict[tuple[str, str], dict[str, str]] = {}

    def begin(self, title: str) -> None:
        for lines in self.lines.values():
            lines.append(f"== {title}")

    def add(self, kind: str, text: str) -> None:
        self.lines[kind] += map(self._mask, text.splitlines())

    def add_defect(self, text: str) -> None:
        self.add(EFFECTS, text)
        self.defects.append(text)

    def note_bound(self, number: int) -> None:
        """Note a number that the store has had. It is then told from its neighbours, which a rounded one is not."""
        if number not in self._bounds:
            self._bounds.append(number)

    def add_file(self, place: str, content: bytes) -> None:
        text = content.decode()
        if text.startswith("{"):
            self.add_json(place, json.loads(text))
            return
        for line in text.splitlines():
            self.add(WORDS if _COMMENT_FOR_PEOPLE.match(line) else STORED, f"{place}: {line}")

    def add_json(self, place: str, document: dict[str, Any]) -> None:
        """Add the values in which the ``document`` differs from the last one at this ``place``."""
        values: dict[str, dict[str, str]] = {STORED: {}, WORDS: {}}
        for kind, path, value in self._split(document, ""):
            values[kind][path] = value
        for kind, now in values.items():
            before = self._latest.get((kind, place), {})
            self._latest[kind, place] = now
            for path in sorted(before.keys() | now.keys()):
                if before.get(path) != now.get(path):
                    self.lines[kind].append(f"{place}: {path} = {now.get(path, 'no more')}")

    def remove(self, place: str) -> None:
        self._latest.pop((STORED, place), None)
        self._latest.pop((WORDS, place), None)
        self.add(STORED, f"{place} is removed")

    def _split(self, value: Any, path: str) -> Iterator[tuple[str, str, str]]:
        """Yield the kind, path and text of each single value in ``value``."""
        if value and (_PROSE.search(path) or (_CODE_OR_PROSE.search(path) and " " in value)):
            yield STORED, path, "<words>"
            yield WORDS, path, self._mask(json.dumps(value))
        elif _CHANGING.search(path):
            yield STORED, path, f"<{type(value).__name__}>"
        elif value and path.endswith(".journal"):
            yield from self._split_journal(value, path)
        elif value and isinstance(value, dict | list):
            for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
                yield from self._split(inner, f"{path}.{key}")
        else:
            yield STORED, path, json.dumps(self._mask(value) if isinstance(value, str) else value)

    def _split_journal(self, entries: list[dict[str, str]], path: str) -> Iterator[tuple[str, str, str]]:
        """The record's journal has an entry for each call. Only which entries it has counts, and not how many."""
        for number, entry in enumerate(entries):
            yield WORDS, f"{path}.{number:02}", " ".join(map(self._mask, entry.values()))
            if entry["came"] != "unchanged":
                fields = sorted(f"{key}={text}" for kind, key, text in self._split(entry, "") if kind == STORED)
                yield STORED, f"{path}[{' '.join(fields)}]", "present"

    def _mask(self, text: str) -> str:
        return _TIMESTAMP.sub(self._name_timestamp, _TIME.sub("<time>", text))

    def _name_timestamp(self, found: re.Match[str]) -> str:
        number = int(found[0].replace(",", ""))
        rounded = round_timestamp(number)
        if number not in self._bounds:
            return f"~{rounded}"
        first = next(bound for bound in self._bounds if round_timestamp(bound) == rounded)
        return rounded if number == first else f"{rounded}{number - first:+}"
