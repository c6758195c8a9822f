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
from ...module_utils.report.folder import list_unreported_journals
from ...module_utils.report.handover_report import file_of, report_of, write
from ...module_utils.report.killed_run import has_run_ended, rebuild_report_input
from ...module_utils.run import journal
from ...module_utils.run.journal_line import JournalLine
from ..report_page.page import page
from .command_line import add_omitted_options_field, build_playbook_command
from .maker import made_by, now


def build_report(params: dict[str, Any]) -> dict[str, Any]:
    """Return a run's report as a dictionary, without writing it. Raises OSError."""
    author = made_by()
    return add_omitted_options_field(report_of(params, now(), {**author, "user": params.get("of") or author["user"]}))


def write_report(params: dict[str, Any]) -> dict[str, Any]:
    """Write a run's report as a JSON file and as an HTML page, and return it. Raises OSError."""
    report = build_report(params)
    # The JSON comes first, so that a report exists even if the page fails.
    write(file_of(params, "json"), json.dumps(report, indent=4, sort_keys=True, default=str) + "\n")
    write(file_of(params, "html"), page(report))
    return report


def write_killed_runs_reports(directory: str) -> list[str]:
    """Write the missing reports of ended runs in ``directory``, and return their HTML paths. Raises OSError."""
    found = map(_read_journal_or_warn, list_unreported_journals(directory))
    return [page for lines in found if has_run_ended(lines) and (page := write_report_from_journal(directory, lines))]


def _read_journal_or_warn(path: str) -> list[JournalLine]:
    """Return the lines of another run's journal. If it cannot be read, warn and return none."""
    try:
        return journal.read(path)
    except OSError as error:
        Display().warning(printable(f"No report for the unreadable journal {path}: {error.strerror}. Move it away."))
        return []


def write_report_from_journal(directory: str, lines: list[JournalLine]) -> str | None:
    """Write a run's report from its journal ``lines`` alone, and return the path of the HTML page.

    Return None if the lines do not suffice. Raises OSError.
    """
    report_input = rebuild_report_input(lines, Terminal(command_for=build_playbook_command))
    if report_input is None:
        return None
    params = {"directory": directory, **report_input}
    write_report(params)
    return file_of(params, "html")
