# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write a run's report files, at its end or, if it was killed, in a later run."""

from __future__ import annotations

import json
from typing import Any

from ansible.utils.display import Display

from ...module_utils.planning.outputs.verdict import Terminal
from ...module_utils.printable import printable
from ...module_utils.report.folder import without_report
from ...module_utils.report.handover_report import file_of, report_of, write
from ...module_utils.report.killed import is_over, report_input_from_journal
from ...module_utils.run import journal
from ...module_utils.run.journal_line import Line
from ..report_page.page import page
from .command_line import command_for, noting_options_to_add
from .maker import made_by, now


def build_report(params: dict[str, Any]) -> dict[str, Any]:
    """The report as a document. Raises OSError."""
    by = made_by()
    return noting_options_to_add(report_of(params, now(), {**by, "user": params.get("of") or by["user"]}))


def write_report(params: dict[str, Any]) -> dict[str, Any]:
    """Write the report as JSON and as a page, and return it. Raises OSError."""
    report = build_report(params)
    # The JSON comes first, so that a report exists even if the page fails.
    write(file_of(params, "json"), json.dumps(report, indent=4, sort_keys=True, default=str) + "\n")
    write(file_of(params, "html"), page(report))
    return report


def write_killed_runs_reports(directory: str) -> list[str]:
    """Write the missing reports of ended runs in ``directory``, and return their pages' paths. Raises OSError."""
    found = map(_lines, without_report(directory))
    return [page for lines in found if is_over(lines) and (page := write_from_journal(directory, lines))]


def _lines(path: str) -> list[Line]:
    """The lines of another run's journal. One that cannot be read is no matter for this run."""
    try:
        return journal.read(path)
    except OSError as error:
        Display().warning(printable(f"The journal {path} gets no report: {error.strerror}. Move it elsewhere."))
        return []


def write_from_journal(directory: str, lines: list[Line]) -> str | None:
    """Write a report from the journal ``lines`` alone, if they suffice, and return its page's path. Raises OSError."""
    told = report_input_from_journal(lines, Terminal(command_for=command_for))
    if told is None:
        return None
    params = {"directory": directory, **told}
    write_report(params)
    return file_of(params, "html")
