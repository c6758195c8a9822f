# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection awx.awx, a mock of as much of AWX's API as it needs for a workflow, and how AWX runs one."""

from __future__ import annotations

import contextlib
import itertools
import json
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlencode, urlsplit

import yaml

from lab.playbooks import ROOT

PACKAGE = "ansible==12.3.0"
"""It ships the collections in WANTED. Installed, it would bring a hundred more, and choose the ansible-core."""
WANTED = ("awx/", "ansible/posix/", "community/general/plugins/become/")

NODES, WORKFLOWS = "workflow_job_template_node", "workflow_job_template"
PAGE = 3


def collections_path() -> Path:
    """A folder with these alone, which is fetched once."""
    folder = ROOT / ".build" / f"parts-of-{PACKAGE.replace('==', '-')}"
    if not folder.exists():
        with tempfile.TemporaryDirectory(dir=folder.parent) as made:
            download = ["download", "--quiet", "--no-deps", "--only-binary=:all:", "--dest", made, PACKAGE]
            subprocess.run([sys.executable, "-m", "pip", *download], check=True)
            with zipfile.ZipFile(next(Path(made).glob("*.whl"))) as wheel:
                wanted = tuple(f"ansible_collections/{part}" for part in WANTED)
                own = [name for name in wheel.namelist() if name.startswith(wanted)]
                wheel.extractall(f"{made}/awx", own)
            # Another test may have fetched it meanwhile.
            with contextlib.suppress(OSError):
                Path(made, "awx").rename(folder)
    return folder


class Awx(HTTPServer):
    """It counts its `writes`, and fails to link nodes while it is `broken`."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.things: dict[int, dict] = {}
        self.writes, self.broken = 0, False
        self._numbers = itertools.count(1)

    def add(self, kind: str, fields: dict) -> dict:
        number = next(self._numbers)
        thing = {"id": number, "type": kind, "url": f"/api/v2/{kind}s/{number}/", "related": {}, "summary_fields": {}}
        if kind == NODES:
            thing |= {"limit": None, "extra_data": {}, "all_parents_must_converge": False}
            thing |= {"success_nodes": [], "failure_nodes": [], "always_nodes": []}
        self.things[number] = thing
        return self._change(thing, fields)

    def all(self, kind: str) -> list[dict]:
        return [thing for thing in self.things.values() if thing["type"] == kind]

    def _change(self, thing: dict, fields: dict) -> dict:
        thing.update(fields)
        if template := self.things.get(thing.get("unified_job_template")):
            thing["related"]["unified_job_template"] = template["url"]
            thing["summary_fields"]["unified_job_template"] = {"name": template["name"]}
        return thing

    def _field(self, thing: dict, path: str) -> str:
        name, _, rest = path.partition("__")
        return self._field(self.things[thing[name]], rest) if rest else str(thing[name])

    def _page(self, things: list[dict], path: str, query: dict) -> dict:
        page = int(query.pop("page", 1))
        found = [one for one in things if all(self._field(one, key) == value for key, value in query.items())]
        then = f"{path}?{urlencode({**query, 'page': page + 1})}" if len(found) > page * PAGE else None
        return {"count": len(found), "next": then, "results": found[(page - 1) * PAGE : page * PAGE]}

    def answer(self, method: str, path: str, query: dict, body: dict) -> tuple[int, dict | None]:
        self.writes += method != "GET"
        kinds, *rest = path.removeprefix("/api/v2/").strip("/").split("/")
        kind = kinds.removeprefix("unified_").removesuffix("s")
        thing = self.things[int(rest[0])] if rest else {}
        match method, rest:
            case "GET", []:
                return 200, self._page(self.all(kind), path, query)
            case "POST", []:
                return 201, self.add(kind, body)
            case "GET" | "PATCH", [_]:
                return 200, self._change(thing, body)
            case "DELETE", [_]:
                del self.things[thing["id"]]
                return 204, None
            case "POST", [_, "create_approval_template"]:
                approval = self.add("workflow_approval_template", {"name": body["name"]})
                self._change(thing, {"unified_job_template": approval["id"]})
                return 201, approval
            case "GET", [_, "success_nodes"]:
                return 200, self._page([self.things[number] for number in thing["success_nodes"]], path, query)
            case "POST", [_, "success_nodes"] if not self.broken:
                thing["success_nodes"].append(body["id"])
                return 204, None
        return 500, None


SUCCESSFUL, FAILED = "successful", "failed"
NOT_WEIGHED = ("canceled", "error")
NOT_RUN = "do not run"


def run_workflow(nodes: list[dict], run: Callable[[dict, dict], tuple[str, dict]]) -> dict[str, str | None]:
    """How each of the `nodes`, parents first, ends in one launch with AWX 24.6.1; None if the workflow waits for it.

    `run` gets a node and what its ancestors hand on, and returns the status and the statistics of its job.
    """
    statuses: dict[str, str | None] = {}
    handed_on: dict[str, dict] = {}
    for node in nodes:
        name = node["identifier"]
        parents = [one["identifier"] for one in nodes if {"identifier": name} in one["related"]["success_nodes"]]
        ends = {statuses[parent] for parent in parents}
        reached = not parents or SUCCESSFUL in ends
        given_up = ends & {FAILED, NOT_RUN} if node["all_parents_must_converge"] else not reached and None not in ends
        statuses[name] = NOT_RUN if given_up else None
        if reached and not given_up and None not in ends:
            handed = {key: value for parent in parents for key, value in handed_on.get(parent, {}).items()}
            statuses[name], statistics = run(node, handed)
            handed_on[name] = handed | statistics
    return statuses


def extra_variables(variables: dict) -> str:
    """The file in which AWX gives a job its variables: every text in them is marked as unsafe."""

    class Dumper(yaml.SafeDumper):
        pass

    Dumper.add_representer(str, lambda dumper, text: dumper.represent_scalar("!unsafe", text))
    return yaml.dump(variables, Dumper=Dumper)


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        url = urlsplit(self.path)
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        status, answer = self.server.answer(self.command, url.path, dict(parse_qsl(url.query)), body)
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode() if answer else b"")

    do_POST = do_PATCH = do_DELETE = do_GET
