# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints every playbook's final message below Ansible's recap: its verdict, or why it failed, and what to type.

Ansible loads a playbook's actions in its main process, then forks a worker for each task. A worker notes in shared
memory each line of the journal, and later the verdict's last screen, which the main process prints when it ends. After
a signal or an error of its own there is no verdict, so it goes by those lines, which a full disk cannot lose, and
writes the report. After SIGKILL it does neither, and the next ``status.yml`` writes its report.
"""

from __future__ import annotations

import contextlib
import json
import mmap
import os
import re
import sys
from collections.abc import Iterable, Mapping
from typing import Any

from ansible import constants
from ansible.plugins.loader import callback_loader
from ansible.utils.display import Display

from ...module_utils.planning.next_advice import STATUS_COMMAND
from ...module_utils.planning.outputs.failed_services import MAX_SCREEN_LINES, list_commands_after_interruption
from ...module_utils.planning.outputs.status import STATUS
from ...module_utils.planning.service_plan import ServicePlan
from ...module_utils.playbook_command import PlaybookCommand
from ...module_utils.printable import printable
from ...module_utils.report.outage import SUCCESS_OUTCOMES
from ...module_utils.report.outcome import left_down
from ...module_utils.run import journal
from ...module_utils.run.journal_line import JournalLine
from ..memory_files import append_json_line, open_memory_file, read_json_lines, read_whole_file
from .command_line import find_invoked_playbook, format_command_hint, mark_hidden_words
from .exit_hook import register_exit_callback
from .manual_paths import add_manual_paths
from .run_reports import write_report_from_journal

_UNFINISHED_HEADLINE = "The run ended before it was finished."
_WIDEST_LINE = 900
_WHOLE_SENTENCES = re.compile("|".join(f".{{1,{_WIDEST_LINE}}}{end}" for end in ("$", "[.;] ", " ", "")))
_SERVERS_PLAYBOOK = "timelock_servers.yml"
_PLAYBOOKS_WITHOUT_STATUS_HINT = (STATUS, _SERVERS_PLAYBOOK, "awx_workflow.yml")
"""The playbooks after whose interruption status.yml is not suggested, since it would show nothing new."""
_EXIT_STATE = mmap.mmap(-1, 1 << 16)
_JOURNAL_COPY = open_memory_file()
_WARNINGS = open_memory_file()
_SUMMARIES = open_memory_file()
"""The verdicts of the call's playbooks, each a list of lines. None marks the earlier ones as outdated."""

_FAILURES: list[list[str]] = []
"""The failures outside a run's steps, which the main process notes itself."""


def save_warnings_for_exit(warnings: list[str]) -> None:
    """Save the plan's warnings on variables, to repeat them above the final message, however the run ends."""
    with contextlib.suppress(OSError):
        for warning in warnings:
            append_json_line(_WARNINGS, warning)


def save_journal_line_for_exit(path: str, playbook: str, line: JournalLine) -> None:
    """Copy a ``line`` of the journal at ``path`` into shared memory, for the final message of an interrupted run.

    ``playbook`` is the run's, such as ``migrate.yml``.
    """
    with contextlib.suppress(OSError):
        os.write(_JOURNAL_COPY, journal.as_bytes(line))
    if "effect" in line:
        _store_exit_state({"journal": path, "run": line["run"], "playbook": playbook})


def save_verdict_for_exit(screen: list[str]) -> None:
    """Save the lines of the run's final result, to print them when Ansible exits. There are none if it ended well."""
    _store_exit_state({"screen": screen})
    save_summary_for_exit(None)


def save_summary_for_exit(lines: list[str] | None) -> None:
    """Save a playbook's verdict, to print it at exit unless a run has failed or is unfinished."""
    with contextlib.suppress(OSError):
        append_json_line(_SUMMARIES, lines)


def save_success_summary_for_exit(lines: list[str]) -> list[str]:
    """Save the verdict of a run in which no service has failed, as far as its last ``lines`` fit on a screen.

    Return the lines that will not be printed at exit.
    """
    # A task that has failed to write the report has not replaced the message of an unfinished run.
    if "journal" in _read_exit_state():
        return lines
    if len(lines) <= MAX_SCREEN_LINES:
        save_summary_for_exit(lines)
        return []
    above = lines[: len(lines) - MAX_SCREEN_LINES + 1]
    notice = f"No service has failed. The verdict has {len(above)} more lines, above the recap."
    save_summary_for_exit([notice, *lines[len(above) :]])
    return above


def save_failure_for_exit(lines: list[str]) -> None:
    """Save why a task has ended the run, to print it once at exit. Call it in the main process."""
    if lines not in _FAILURES:
        _FAILURES.append(lines)


def get_failure_screen() -> list[str]:
    """Return the final message that a failed run has saved so far."""
    return list(_read_exit_state().get("screen", []))


def save_server_lock_state_for_exit(is_held: bool) -> None:
    """Record, for the exit message, whether the run holds the lock of TimeLock's servers.

    Without that lock it changes no server.
    """
    _store_exit_state({"servers": is_held})


def save_server_failure_for_exit() -> None:
    """Record, for the exit message, that the run has failed on a TimeLock server while changing the cluster."""
    _store_exit_state({"servers": True, "failed": True})


def _store_exit_state(state: Mapping[str, object]) -> None:
    text = json.dumps(state).encode() + b"\0"
    if len(text) <= len(_EXIT_STATE):
        _EXIT_STATE[: len(text)] = text


def _read_exit_state() -> dict[str, Any]:
    return dict(json.loads(_EXIT_STATE[: _EXIT_STATE.find(b"\0", 0)] or b"{}"))


def _print_final_message(was_interrupted: bool) -> None:
    state = _read_exit_state()
    summary: list[str] = []
    for lines in [] if state.get("screen") or "journal" in state else read_json_lines(_SUMMARIES):
        summary = [] if lines is None else summary + lines
    with contextlib.suppress(OSError, RuntimeError):
        for warning in dict.fromkeys(read_json_lines(_WARNINGS)):
            if warning not in summary:
                Display().display(warning, color=constants.COLOR_WARN, stderr=not uses_default_stdout_callback())
        if summary:
            Display().display("\n".join(summary), color=None if _FAILURES else constants.COLOR_OK)
        for failure in _FAILURES:
            Display().display("\n".join(failure), color=constants.COLOR_ERROR)
    if "journal" in state:
        written = journal.parse(read_whole_file(_JOURNAL_COPY).splitlines())
        lines = [line for line in written if line["run"] == state["run"]]
        folder = os.path.dirname(os.path.expanduser(os.path.expandvars(state["journal"])))
        headline, *rest = build_interruption_message(lines, state["playbook"])
        _print_error_lines([headline, *_write_report_and_describe_result(folder, lines), *rest])
    # Another callback has shown the verdict in its own way, which may be one JSON document.
    elif state.get("screen") and uses_default_stdout_callback():
        _print_error_lines(state["screen"])
    elif state.get("servers") and (was_interrupted or (state.get("failed") and uses_default_stdout_callback())):
        _print_error_lines(describe_unfinished_server_change(find_invoked_playbook(), "failed" in state))
    elif not state and was_interrupted and (playbook := find_invoked_playbook()):
        status = [] if playbook in _PLAYBOOKS_WITHOUT_STATUS_HINT else _format_status_hint()
        _print_error_lines(["The run was interrupted. It has not stopped or started any node.", *status])


register_exit_callback(_print_final_message)


def _format_status_hint() -> list[str]:
    return format_command_hint(STATUS_COMMAND, "To see the state of the services")


def _write_report_and_describe_result(folder: str, lines: list[JournalLine]) -> list[str]:
    """Write the run's report from its journal ``lines``, and return a message with its path or with the error.

    The services that are down are printed whatever becomes of the report.
    """
    try:
        page = write_report_from_journal(folder, lines)
    except Exception as error:
        return [f"Its report could not be written: {getattr(error, 'strerror', None) or type(error).__name__}."]
    return [f"Its report: {page}"] if page else []


def wrap_lines(lines: Iterable[str]) -> list[str]:
    """Return the ``lines`` as a screen shows them, with the paths of the manual's pages.

    Very long ones are broken, if possible between sentences or SQL statements.
    """
    wrapped: list[str] = []
    for line in map(add_manual_paths, lines):
        if len(line) <= _WIDEST_LINE or "ansible-playbook " in line:
            wrapped.append(line)
            continue
        first, *others = _WHOLE_SENTENCES.findall(line)
        wrapped += [first.rstrip(), *(f"  {part.rstrip()}" for part in others)]
    return wrapped


def flush_stdout() -> None:
    """Flush standard output, and ignore any error.

    Ansible writes to a file or a pipe only when it forks, which it does not while it waits for its workers.
    """
    with contextlib.suppress(OSError):
        sys.stdout.flush()


def _print_error_lines(lines: list[str]) -> None:
    """Print ``lines`` in the colour of errors, and fall back to standard error if standard output cannot be written.

    That happens after Ctrl-C to ``| tee``, or on a full disk.
    """
    text = mark_hidden_words("\n".join(wrap_lines(map(printable, lines))))
    try:
        # Past the hiding of secrets: these lines have none, and a word that only may be one must stay in a command.
        type(Display()).display(Display(), text, color=constants.COLOR_ERROR)
        sys.stdout.flush()
    except (OSError, RuntimeError):
        with contextlib.suppress(OSError):
            os.write(2, f"{text}\n".encode())


def describe_unfinished_server_change(playbook: str | None, has_failed: bool = False) -> list[str]:
    """Return the final message for a run that ended while it was changing TimeLock's servers.

    A ``playbook`` of the user's own may set variables, such as the version, that the collection's would lack.
    """
    purpose = "When the failure above is fixed" if has_failed else "To continue"
    again = (
        format_command_hint(PlaybookCommand(_SERVERS_PLAYBOOK), purpose)
        if playbook == _SERVERS_PLAYBOOK
        else [f"{purpose}, type the same command."]
    )
    return [_UNFINISHED_HEADLINE, "A TimeLock server may be down, and stays down until you continue.", *again]


def build_interruption_message(lines: list[JournalLine], playbook: str) -> list[str]:
    """Return the final message of an interrupted run: which services are down or unfinished, and what to type.

    Such a run has no verdict, so the message is made from the ``lines`` of its journal.
    """
    down, summaries, unfinished = left_down(lines), [], []
    for name, service_lines in journal.by_service(lines).items():
        if name in down:
            since, nodes = _format_outage_start(down[name]["since"]), ", ".join(down[name]["nodes"])
            summaries.append(f"{name}: told to stop {since}, and not seen serving since: {nodes}.")
        elif _is_service_unfinished(service_lines):
            summaries.append(f"{name}: begun, and not finished. This run has left no node down.")
        else:
            continue
        plans = [line["plan"]["services"][name] for line in service_lines if "plan" in line]
        unfinished.append(ServicePlan.from_result(plans[-1]) if plans else ServicePlan(limit=name))
    if not summaries:
        return ["The run ended before its final check of the services.", *_format_status_hint()]
    hints = [
        line
        for purpose, do in list_commands_after_interruption(unfinished, playbook)
        for line in format_command_hint(do, purpose)
    ]
    return [_UNFINISHED_HEADLINE, *summaries, *hints]


def _is_service_unfinished(lines: list[JournalLine]) -> bool:
    """Return whether the journal ``lines`` show that the run began to change a service and still has its lock."""
    effects = [line for line in lines if "effect" in line]
    if not any(line["came"] in SUCCESS_OUTCOMES for line in effects):
        return False
    last = effects[-1]
    return not (
        last["effect"] == journal.EFFECTS["handover_record"]
        and last["came"] in SUCCESS_OUTCOMES
        and "holder" not in last
    )


def find_default_callback() -> Any:
    """Return Ansible's default callback class if the run's stdout callback is or derives from it, as AWX's does."""
    callback = callback_loader.get(constants.DEFAULT_STDOUT_CALLBACK, class_only=True)
    return next(
        (kind for kind in getattr(callback, "__mro__", ()) if vars(kind).get("CALLBACK_NAME") == "default"), None
    )


def uses_default_stdout_callback() -> bool:
    """Return whether the run's stdout callback is Ansible's default one or is derived from it."""
    return find_default_callback() is not None


def _format_outage_start(since: str | None) -> str:
    return f"at {since[:19]}Z" if since else "in an earlier run"
