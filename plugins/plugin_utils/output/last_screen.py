# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The final message of a failed run, below Ansible's recap: how its services are, and what to type.

Ansible loads a playbook's actions in its main process, then forks a worker for each task. A worker notes in shared
memory the path of the journal that it writes to, and later the verdict's last screen, which the main process prints
when it exits. After Ctrl-C or an error of its own there is no verdict, so it reads the journal and writes the report. A
killed process does neither, and the next ``status.yml`` writes its report.
"""

from __future__ import annotations

import atexit
import contextlib
import json
import mmap
import os

from ansible import constants
from ansible.plugins.loader import callback_loader
from ansible.utils.display import Display

from ...module_utils.printable import printable
from ...module_utils.report.outcome import left_down
from ...module_utils.run import journal
from .command_line import command_for, to_type
from .run_reports import write_from_journal

_NOTE = mmap.mmap(-1, 1 << 16)


def note_journal(path: str, playbook: str) -> None:
    """Remember the journal's ``path``, and the playbook that resumes its run, such as ``migrate.yml``."""
    _remember({"journal": path, "playbook": playbook})


def note_verdict(screen: list[str]) -> None:
    """Remember that the run has a verdict, and the ``screen`` that is to be its last one; empty if it ended well."""
    _remember({"screen": screen})


def _remember(noted: dict) -> None:
    text = json.dumps(noted).encode() + b"\0"
    if len(text) <= len(_NOTE):
        _NOTE[: len(text)] = text


@atexit.register
def _say() -> None:
    noted = json.loads(_NOTE[: _NOTE.find(b"\0", 0)] or b"{}")
    if "journal" in noted:
        _say_without_verdict(os.path.expanduser(os.path.expandvars(noted["journal"])), noted["playbook"])
    # Another callback has shown the verdict in its own way, which may be one JSON document.
    elif noted.get("screen") and prints_like_the_default_callback():
        Display().display("\n".join(noted["screen"]), color=constants.COLOR_ERROR)


def _say_without_verdict(path: str, playbook: str) -> None:
    try:
        lines = journal.read(path)
    except OSError:
        lines = []
    if not lines:
        unknown = f"The run has no journal. To see whether a service is down, type: {command_for('status.yml')}"
        Display().display(printable(unknown), color=constants.COLOR_WARN)
        return
    said = interruption_message(lines, playbook)
    # The services that are down are printed even if the report fails.
    with contextlib.suppress(Exception):
        report = write_from_journal(os.path.dirname(path), lines)
        # The command to type stays last.
        said[1:1] = [f"Its report: {report}"] if said and report else []
    for line in said:
        Display().display(printable(line), color=constants.COLOR_ERROR)


def interruption_message(lines: list, playbook: str) -> list[str]:
    """The final message for a run with the journal ``lines``; empty if the run left no node down."""
    said = [
        f"{name}: told to stop, and not seen to serve since {_time(left['since'])}: {', '.join(left['nodes'])}."
        for name, left in left_down(lines).items()
    ]
    if not said:
        return []
    # A run that has begun its own rollback goes on by another command.
    if any(line.get("step") == "prepare_back" for line in lines):
        playbook = "status.yml"
    return ["The run has ended in the middle, and put nothing back.", *said, *to_type(playbook, "To go on")]


def prints_like_the_default_callback() -> bool:
    """Whether the run's callback is Ansible's default one or is derived from it, as AWX's is."""
    callback = callback_loader.get(constants.DEFAULT_STDOUT_CALLBACK, class_only=True)
    return any(vars(kind).get("CALLBACK_NAME") == "default" for kind in callback.__mro__)


def _time(since: str | None) -> str:
    return f"{since[:19]}Z" if since else "an earlier run"
