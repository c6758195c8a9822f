# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The report of a run, from its plan, its verdict and its journal."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Mapping
from itertools import islice

from ..findings import NODE_REACH
from ..planning.outputs.document import REPORT, document
from ..planning.outputs.unchecked import TimelockSettings, list_unchecked_in_fleet
from ..planning.outputs.verdict import FAILED
from ..planning.service_plan import ServicePlan, parse_service_plans
from ..run import journal
from ..run.journal_line import JournalLine
from . import folder
from .history import history
from .outcome import ends_of
from .unchecked import unchecked, update_from_run

ARGUMENT_SPEC = {
    "directory": {"type": "path", "required": True},
    "plan": {"type": "dict"},
    "verdict": {"type": "dict"},
    "playbook": {"type": "str"},
    "server_version": {"type": "str"},
    "validate_certs": {"type": "bool", "default": True},
}
RULES = {"required_together": [("plan", "verdict", "playbook")]}


_EARLIER = 20
"""The number of earlier reports used to estimate a run's duration."""


def file_of(params: dict, ending: str) -> str:
    """A file of the run in the folder for all runs."""
    return os.path.join(params["directory"], f"{params['plan']['run_id']}.{ending}")


def patches_of(params: dict) -> list[str]:
    """The patches that the run has left for its nodes."""
    nodes = (node for service in parse_service_plans(params["plan"]["services"]).values() for node in service.nodes)
    paths = (journal.patch_file(params["directory"], params["plan"]["run_id"], node) for node in nodes)
    return list(filter(os.path.exists, paths))


def report_of(params: dict, made: str, by: dict) -> dict:
    """The report as a document; ``made`` and ``by`` as in ``document``. Raises OSError.

    ``ended`` defaults to now, unless ``params`` has it.
    """
    lines = journal.by_service(journal.read(file_of(params, "jsonl")))
    services = {name: _as_tried(one, lines.get(name, [])) for name, one in params["plan"]["services"].items()}
    plan = {**params["plan"], "services": services}
    ended = ends_of(lines, plan["services"], params["directory"])
    timelock = TimelockSettings(plan["servers"], params["validate_certs"])
    plans = parse_service_plans(services)
    ends = {}
    for name, end in params["verdict"]["services"].items():
        told = {**end, **ended[name], **history(lines[name], name)}
        # The journal ends before the last reading.
        told["outcome"] = FAILED if end["outcome"] == FAILED else told["outcome"]
        ends[name] = {**told, "unchecked": unchecked(plans[name], told, timelock)}
        plans[name] = update_from_run(plans[name], told)
    plan["unchecked"] = list_unchecked_in_fleet(plans, timelock)
    told = {key: params[key] for key in ("playbook", "server_version")}
    told["ended"] = params.get("ended") or made
    told["command"] = next((end.get("command") for end in ends.values() if end["outcome"] == FAILED), None)
    return {**document(REPORT, plan, made, by, ends), **told}


def _as_tried(service: dict, lines: list[JournalLine]) -> dict:
    """The plan of a ``service``, with what its step 1 has found of the way to TimeLock."""
    again = [line["plan"]["services"] for line in lines if "plan" in line and line["step"] == "prepare"]
    if not again:
        return service
    first = ServicePlan.from_result(service)
    tried = [
        note
        for note in ServicePlan.from_result(again[0][first.service]).notes_as_findings
        if note.concerns == NODE_REACH
    ]
    plan = first.copy_with_notes([*(note for note in first.notes_as_findings if note.concerns != NODE_REACH), *tried])
    return {**service, "notes": plan.notes, "note_kinds": plan.note_kinds}


_IN_SHORT = ("outcome", "already", "ts", "fresh_before_start", "outage_seconds", "window_seconds", "failure", "left")
_NUMBERS = ("ts", "fresh_before_start")


def summary(report: dict) -> dict:
    """The run and each service's outcome, for a program that does not keep the controller's files."""
    ends = {name: service["end"] for name, service in report["services"].items()}
    services = {name: {key: end[key] for key in _IN_SHORT} for name, end in ends.items()}
    return {**{key: report[key] for key in ("format", "run_id", "made", "by")}, "services": services}


def with_earlier(told: dict, before: object) -> dict:
    """The summary ``told``, with the outcomes of other services from previous jobs in ``earlier``.

    A workflow passes each job the summary from ``before`` it, and then replaces that with the new one.
    """
    if not isinstance(before, Mapping) or before.get("format") != told["format"]:
        return told
    ends = {**before.get("earlier", {}), **before.get("services", {})}
    earlier = {str(name): _with_text(end) for name, end in ends.items()}
    return {**told, "earlier": {name: end for name, end in earlier.items() if name not in told["services"]}}


def _with_text(end: Mapping) -> dict:
    """AWX marks each text as unsafe, and Ansible then reads one of digits as a number."""
    return {key: str(value) if key in _NUMBERS and value is not None else value for key, value in end.items()}


def earlier_reports(directory: str) -> list[dict]:
    """The newest reports in the folder for all runs, oldest first."""
    return list(islice(folder.read_reports(directory), _EARLIER))[::-1]


def write(path: str, text: str) -> None:
    """Write a file atomically, accessible only to its owner. Raises OSError."""
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    descriptor, partial = tempfile.mkstemp(dir=os.path.dirname(path), prefix=".")
    try:
        # A lone UTF-16 surrogate, which external JSON can contain, must not prevent the report.
        with os.fdopen(descriptor, "w", encoding="utf-8", errors="backslashreplace") as file:
            file.write(text)
            file.flush()
            os.fsync(file.fileno())
        os.replace(partial, path)
    except OSError:
        os.unlink(partial)
        raise
