# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a workload's pods have their stores, and reach and trust TimeLock: what node/tls/reach.py finds on a host."""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Mapping, Sequence
from typing import Any

from ...findings import NOTE, UNCHECKED, Finding
from ...look import Reach
from ...node.processes.java import DETOUR
from ...node.tls.client_ssl import STORE_CODE, read_stores
from ...node.tls.reach import ROUTE_CODE
from ...refusal import Refusal
from ..environment import environment_of, words_of
from ..kubectl import Object
from ..mounts import is_within
from ..workload import Workload
from .greeting import Greeting
from .places import EphemeralContainer, NoShell, NotTried, Place, ServingContainer, places
from .pod_files import DENIED, UNKNOWN, PodFiles, Tree, mounted_at
from .script import CERTIFICATES, EVERYTHING, NOTHING, Attempt, printed_in, script

_LOGGED = {"trustStorePath": CERTIFICATES, "keyStorePath": NOTHING}
_LATER = "step 1 tries that, if the login may"
_NO_RIGHT = "the login may neither run a command in a pod, nor make a pod or an ephemeral container"


def reach(workload: Workload, question: Mapping[str, Any], may_try: bool) -> Reach:
    """The result ``reach`` of node_info, for its option ``timelock``. Without ``may_try`` only objects are read."""
    settings = json.loads(question["ssl_json"])
    paths = {key: path for key in _LOGGED if (path := settings.get(key) or "").startswith("/") and "${" not in path}
    stores = {posixpath.normpath(path): _LOGGED[key] for key, path in paths.items()}
    seen = _Seen(stores, question["servers"] if question["connect"] else [])
    # A workload that does not serve is in its outage.
    pod = None if workload.notes.hold else next(iter(workload.ready_pods), None)
    spec = pod.spec if pod else workload.spec
    container: Object = next((one for one in spec["containers"] if one["name"] == workload.container["name"]), {})
    seen.trees = {path: tree for path in stores if (tree := mounted_at(workload, spec, container, path))}
    words = words_of(container, (one.value for one in environment_of(workload).values()))
    seen.detours = {found[1] for found in re.finditer(f"-D({DETOUR.pattern})", words)}
    if not (pod and container):
        return seen.judged(settings, "no pod serves")
    return seen.judged(settings, seen.try_in(places(workload, pod, container, stores)) if may_try else _LATER)


class _Seen:
    """What is known of the ``stores`` and of the ``servers``. A sight without a doubt replaces one that has a doubt."""

    def __init__(self, stores: Mapping[str, str], servers: Sequence[str]) -> None:
        self._stores, self._servers = stores, servers
        self.trees: dict[str, Tree] = {}
        self.detours: set[str] = set()
        self._doubts: dict[str, str] = {}
        self._attempts: dict[str, Attempt] = {}
        self._route_doubt = ""
        self._user: int | None = None

    def try_in(self, allowed: Sequence[Place]) -> str:
        """Go from place to place until all is sure. Return why something may still be unknown."""
        obstacles, was_in_the_pod = [], False
        for place in allowed:
            if was_in_the_pod and isinstance(place, EphemeralContainer):
                break
            try:
                lacks = self._try(place)
            except NoShell as error:
                return str(error)
            except (NotTried, Refusal) as error:
                obstacles.append(error.found.rstrip(".") if isinstance(error, Refusal) else str(error))
                continue
            if lacks:
                return f"the image has no {lacks}"
            was_in_the_pod = was_in_the_pod or isinstance(place, ServingContainer)
            if not (self._unknown() or self._route_doubt or any(self._doubts.values())):
                break
        return "; ".join(obstacles) or ("the trial does not see where they are" if allowed else _NO_RIGHT)

    def _try(self, place: Place) -> str:
        """Return the tool that the image lacks, if any."""
        greetings = {url: Greeting(url) for url in self._servers if self._route_doubt or not self._attempts}
        stores = {
            path: NOTHING if self._is_sure(path) else logged if place.is_logged else EVERYTHING
            for path, logged in self._stores.items()
            if place.has(path)
        }
        printed = printed_in(place.run(script(stores, greetings, place.root)), greetings)
        if printed is None:
            raise NotTried("the trial was cut short")
        self._user = printed.user
        self.detours.update(printed.detours)
        if printed.attempts:
            self._attempts, self._route_doubt = printed.attempts, place.route_doubt
        for path in stores:
            tree = {name: entry for name, entry in printed.entries.items() if is_within(name, path)}
            if self._is_sure(path):  # an object does not show who may read its files
                self.trees[path].update({name: entry for name, entry in tree.items() if entry.kind == DENIED})
            elif path in tree and tree[path].kind != UNKNOWN:
                self.trees[path], self._doubts[path] = tree, place.doubt_of(path, path in printed.writable)
        return printed.lacks

    def _is_sure(self, path: str) -> bool:
        return path in self.trees and not self._doubts.get(path)

    def _unknown(self) -> list[str]:
        return [
            *(["reach TimeLock"] if self._servers and not self._attempts else []),
            *(["have the files of timelock_client_ssl"] if self._stores.keys() - self.trees.keys() else []),
        ]

    def judged(self, settings: dict[str, str], why_unknown: str) -> Reach:
        """What is not sure is no sure failure."""
        unknown = self._unknown()
        unseen = f"whether the pods {', and '.join(unknown)}: {why_unknown}" if unknown else "a store behind a link"
        entries = {name: entry for tree in self.trees.values() for name, entry in tree.items()}
        read = read_stores(settings, PodFiles(entries, self._user, unseen))
        doubts = [f"what a new pod finds in its stores: {doubt}" for doubt in self._doubts.values() if doubt]
        findings = [_unsure(one) if doubts else one for one in read.findings]
        if read.trust and read.trust.hides and not self._attempts:
            findings.append(Finding(STORE_CODE, read.trust.lacks, read.trust.do, NOTE))
        servers = {}
        for url, attempt in self._attempts.items():
            found = attempt.finding(read)
            is_unsure = found and (self._route_doubt if found.code == ROUTE_CODE else doubts)
            servers[url] = (_unsure(found) if is_unsure else found).as_reach() if found else None
        doubts += [f"the service's own route to TimeLock: {self._route_doubt}"] if self._route_doubt else []
        findings += [Finding(STORE_CODE, one, kind=UNCHECKED) for one in (*([unseen] if unknown else []), *doubts)]
        told = [one.as_reach() for one in dict.fromkeys(findings)]
        return {"findings": told, "servers": servers, "detours": sorted(self.detours)}


def _unsure(finding: Finding) -> Finding:
    return finding.copy_with(kind=NOTE, sure_since="") if finding.kind != UNCHECKED else finding
