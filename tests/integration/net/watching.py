# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A world that notes each effect on it, and each byte that is stored in it. A read is no effect."""

from __future__ import annotations

from pathlib import PurePosixPath
from typing import Any, Self

from histories.history import History
from histories.world import CONFIG, Host, World, parse

from .recording import EFFECTS, Recording, round_timestamp

_TEMPORARY = (".new", "-next")
_LONGEST_CALL_SECONDS = 0.1
_INSTANT_SECONDS = 0.00001


class Watch:
    """Compares the world with what it saw last, and writes the changes into the ``recording``."""

    def __init__(self, recording: Recording) -> None:
        self._recording = recording
        self.effects: list[str] = []
        """The names of all effects so far. Events are bound to these."""
        self._counters: dict[str, str] = {}
        self._old_login_works = True
        self._record: Any = None
        self._files: dict[str, dict[str, bytes]] = {}

    def __deepcopy__(self, _memo: object) -> Self:
        """A backup is a copy of the world, and not of what has been recorded."""
        return self

    def note(self, effect: str, detail: str = "") -> None:
        self.effects.append(effect)
        self._recording.add(EFFECTS, f"{effect}: {detail}" if detail else effect)

    def look(self, world: World) -> None:
        self._recording.note_bound(world.bound)
        self._look_at_timelock(world)
        if world.old_login_works != self._old_login_works:
            self._old_login_works = world.old_login_works
            self.note("old login enabled" if world.old_login_works else "old login disabled")
        if world.record is not self._record:
            self._look_at_record(self._record, world.record)
            self._record = world.record
        for host in world.hosts:
            self._look_at_files(host)

    def _look_at_timelock(self, world: World) -> None:
        for namespace, counter in sorted(world.namespaces.items()):
            if namespace not in self._counters:
                self._counters[namespace] = round_timestamp(0)
                self.note("namespace created", namespace)
            if round_timestamp(counter) != self._counters[namespace]:
                self._counters[namespace] = round_timestamp(counter)
                self.note("namespace moved", f"{namespace} to {round_timestamp(counter)}")

    def _look_at_record(self, before: Any, now: Any) -> None:
        if not now:
            self._recording.remove("record")
            return
        if now.holder and not (before and before.epoch == now.epoch):
            self.note("lock taken")
        elif before and before.holder and not now.holder:
            self.note("lock released")
        elif not before or {**before.document, "journal": None} != {**now.document, "journal": None}:
            self.note("record written")
        self._recording.add_json("record", {"epoch": now.epoch, "holder": now.holder, "document": now.document})

    def _look_at_files(self, host: Host) -> None:
        before = self._files.get(host.name, {})
        now = {path: file[0] for path, file in host.files.items() if not path.endswith(_TEMPORARY)}
        self._files[host.name] = now
        for path in sorted(before.keys() | now.keys()):
            content = now.get(path)
            if content == before.get(path):
                continue
            place = f"{host.name} {PurePosixPath(path).name}"
            if content is None:
                self._recording.remove(place)
                continue
            self._recording.add_file(place, content)
            if path == CONFIG and not parse(content):
                self.note(f"{host.name} held")
            elif path == CONFIG:
                self.note(f"{host.name} configured", describe_configuration(parse(content)))
            elif path.endswith("-staged"):
                self.note(f"{host.name} staged", describe_configuration(parse(content)))


def describe_configuration(configuration: Any) -> str:
    source = f"namespace {configuration.namespace}" if configuration.namespace else "embedded"
    return f"{source}, login {configuration.login}"


class WatchedWorld(World):
    """Has its ``watch`` look often enough for it to get the order of all effects right."""

    watch: Watch | None = None

    def __init__(self, service: History, watch: Watch) -> None:
        super().__init__(service.nodes, service.options, service.names_itself, service.waits, service.setup)
        self.watch = watch
        self.look()

    def look(self) -> None:
        if self.watch:
            self.watch.look(self)

    def _note(self, effect: str, detail: str = "") -> None:
        self.look()
        if self.watch:
            self.watch.note(effect, detail)

    def pass_time(self, seconds: float) -> None:
        """A call takes only an instant here, or a further read would move all that follows from the time of day."""
        super().pass_time(min(seconds, _INSTANT_SECONDS) if seconds < _LONGEST_CALL_SECONDS else seconds)

    def write(self, host: Host, path: str, content: bytes) -> None:
        self.look()
        super().write(host, path, content)
        self.look()

    def change_record(self, record: Any) -> None:
        self.look()
        super().change_record(record)
        self.look()

    def change_store(self, state: str, number: int) -> None:
        state_before, number_before = self.store, self.bound
        self.look()
        super().change_store(state, number)
        if (state, number) != (state_before, number_before):
            self._note(f"store {state}", f"at {number}, was {state_before} at {number_before}")

    def stop_for_run(self, host: Host) -> None:
        if host.client:
            self._note(f"{host.name} stopped")
        super().stop_for_run(host)

    def start_for_run(self, host: Host) -> None:
        if not host.client:
            self._note(f"{host.name} started")
        super().start_for_run(host)
