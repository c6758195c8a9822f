# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The final message of a run, below Ansible's recap: how its services are, and after a failure what to type.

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
import sys
from collections.abc import Mapping

from ansible import constants
from ansible.plugins.loader import callback_loader
from ansible.utils.display import Display

from ...module_utils.planning.outputs.failed_services import LINES, after_interruption
from ...module_utils.planning.outputs.status import STATUS
from ...module_utils.planning.service_plan import ServicePlan
from ...module_utils.printable import printable
from ...module_utils.report.outage import DONE
from ...module_utils.report.outcome import left_down
from ...module_utils.run import journal
from ...module_utils.run.journal_line import Line
from ..memory_files import open_in_memory, read_all
from .command_line import called_playbook, to_type
from .exit_hook import before_exit
from .run_reports import write_from_journal

_IN_THE_MIDDLE = "The run has ended in the middle."
_TO_SEE = "To see how the services are"
_SERVERS = "timelock_servers.yml"
_WITHOUT_A_STATUS = (STATUS, _SERVERS, "awx_workflow.yml")
"""After these playbooks the services' status would tell nothing new."""
_NOTE = mmap.mmap(-1, 1 << 16)
_LINES = open_in_memory()


def note_line(path: str, playbook: str, line: Line) -> None:
    """Remember a ``line`` of the journal at ``path``, and the run's playbook, such as ``migrate.yml``."""
    with contextlib.suppress(OSError):
        os.write(_LINES, journal.as_bytes(line))
    if "effect" in line:
        _remember({"journal": path, "run": line["run"], "playbook": playbook})


def note_verdict(screen: list[str]) -> None:
    """Remember that the run has a verdict, and the ``screen`` that is to be its last one; empty if it ended well."""
    _remember({"screen": screen})


def note_good_verdict(lines: list[str]) -> None:
    """Remember the ``lines`` of a verdict in which no service has failed, or the last ones that fit on a screen."""
    more = len(lines) - LINES
    above = [f"No service has failed. The verdict has {more + 1} more lines, above the recap."]
    _remember({"good": lines if more <= 0 else [*above, *lines[more + 1 :]]})


def note_servers_lock(is_held: bool) -> None:
    """Remember whether the run has the lock of TimeLock's servers, without which it changes none."""
    _remember({"servers": is_held})


def note_servers_failed() -> None:
    """Remember that the run has failed on one of TimeLock's servers, after it had begun to change them."""
    _remember({"screen": servers_message(called_playbook(), has_failed=True)})


def _remember(noted: Mapping[str, object]) -> None:
    text = json.dumps(noted).encode() + b"\0"
    if len(text) <= len(_NOTE):
        _NOTE[: len(text)] = text


def _say(was_interrupted: bool) -> None:
    noted = json.loads(_NOTE[: _NOTE.find(b"\0", 0)] or b"{}")
    if "journal" in noted:
        written = journal.parse(read_all(_LINES).splitlines())
        lines = [line for line in written if line["run"] == noted["run"]]
        folder = os.path.dirname(os.path.expanduser(os.path.expandvars(noted["journal"])))
        headline, *rest = interruption_message(lines, noted["playbook"])
        _show([headline, *_report(folder, lines), *rest])
    # Another callback has shown the verdict in its own way, which may be one JSON document.
    elif noted.get("screen") and prints_like_the_default_callback():
        _show(noted["screen"])
    elif noted.get("good"):
        with contextlib.suppress(OSError, RuntimeError):
            Display().display("\n".join(noted["good"]), color=constants.COLOR_OK)
    elif noted.get("servers") and was_interrupted:
        _show(servers_message(called_playbook()))
    elif not noted and was_interrupted and (playbook := called_playbook()):
        status = [] if playbook in _WITHOUT_A_STATUS else to_type(STATUS, _TO_SEE)
        _show(["The run was interrupted. It has stopped and started nothing.", *status])


before_exit(_say)


def _report(folder: str, lines: list[Line]) -> list[str]:
    """Write the report, and say where it is. The services that are down are printed whatever becomes of it."""
    try:
        page = write_from_journal(folder, lines)
    except Exception as error:
        return [f"Its report could not be written: {getattr(error, 'strerror', None) or type(error).__name__}."]
    return [f"Its report: {page}"] if page else []


def _show(lines: list[str]) -> None:
    """Print ``lines``, to standard error if the output is gone, as after Ctrl-C to ``| tee``, or its disk is full."""
    text = "\n".join(map(printable, lines))
    try:
        # Past the hiding of secrets: these lines have none, and a word that only may be one must stay in a command.
        type(Display()).display(Display(), text, color=constants.COLOR_ERROR)
        sys.stdout.flush()
    except (OSError, RuntimeError):
        with contextlib.suppress(OSError):
            os.write(2, f"{text}\n".encode())


def servers_message(playbook: str | None, has_failed: bool = False) -> list[str]:
    """The final message for a run that was at work on TimeLock's servers.

    A ``playbook`` of the user's own may set variables, such as the version, that the collection's would lack.
    """
    purpose = "When the cause above the recap is fixed" if has_failed else "To go on"
    again = to_type(_SERVERS, purpose) if playbook == _SERVERS else [f"{purpose}, type the same command."]
    return [_IN_THE_MIDDLE, "A server of TimeLock may be stopped, and stays so until a run goes on.", *again]


def interruption_message(lines: list[Line], playbook: str) -> list[str]:
    """The final message for a run that has no verdict, by the ``lines`` of its journal."""
    down, said, unfinished = left_down(lines), [], []
    for name, own in journal.by_service(lines).items():
        if name in down:
            since, nodes = _time(down[name]["since"]), ", ".join(down[name]["nodes"])
            said.append(f"{name}: told to stop, and not seen to serve since {since}: {nodes}.")
        elif _is_unfinished(own):
            said.append(f"{name}: begun, and not finished. No node that this run has stopped is still down.")
        else:
            continue
        plans = [line["plan"]["services"][name] for line in own if "plan" in line]
        unfinished.append(ServicePlan.of(plans[-1]) if plans else ServicePlan(limit=name))
    if not said:
        return ["The run has ended before its verdict.", *to_type(STATUS, _TO_SEE)]
    typed = [line for purpose, do in after_interruption(unfinished, playbook) for line in to_type(do, purpose)]
    return [_IN_THE_MIDDLE, *said, *typed]


def _is_unfinished(lines: list[Line]) -> bool:
    """Whether the run has begun with the service of these ``lines``, and has not released its lock."""
    effects = [line for line in lines if "effect" in line]
    if not any(line["came"] in DONE for line in effects):
        return False
    last = effects[-1]
    return not (last["effect"] == journal.EFFECTS["handover_record"] and last["came"] in DONE and "holder" not in last)


def prints_like_the_default_callback() -> bool:
    """Whether the run's callback is Ansible's default one or is derived from it, as AWX's is."""
    callback = callback_loader.get(constants.DEFAULT_STDOUT_CALLBACK, class_only=True)
    return any(vars(kind).get("CALLBACK_NAME") == "default" for kind in callback.__mro__)


def _time(since: str | None) -> str:
    return f"{since[:19]}Z" if since else "an earlier run"
