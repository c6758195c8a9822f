# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates the new configuration with the service's own command (atlasdb_validate_command), before anything stops."""

from __future__ import annotations

import contextlib
import os
import re
import shlex

from .. import masking
from ..refusal import Refusal
from ..snapshot import HoldMarker
from .commands import saved_environment
from .commands.as_service import ExecutionContext
from .commands.command import Command
from .commands.launch import LaunchOptions
from .commands.program import Setting
from .failed_start.cause import excerpt_log
from .files import disk, switching
from .files.file_view import ProcessFileView
from .files.names import Beside
from .node import LocalNode
from .processes import java
from .processes.probe import Look
from .staging import NewConfigFiles

_PLACEHOLDER = re.compile("%[sr%]")
_WITHHELD_VARIABLES = (*java.OPTION_VARIABLES, "NOTIFY_SOCKET")
"""The service's environment variables that the validation command does not get.

The Java options may open ports that the running service has, and the socket speaks to systemd in its name.
"""

_COMMAND_ADVICE = "Correct atlasdb_validate_command."


def parse_validate_command(command: str) -> list[str]:
    """Split the variable atlasdb_validate_command into arguments, and refuse it if it is malformed.

    Raises Refusal ``inventory-vars-invalid``, whose message does not quote the command.
    """
    try:
        words = shlex.split(command)
    except ValueError as error:
        found = f"atlasdb_validate_command cannot be split into arguments: {error}."
        raise Refusal("inventory-vars-invalid", found, _COMMAND_ADVICE) from None
    if "\0" in command or "%s" not in _PLACEHOLDER.findall(command):
        found = "atlasdb_validate_command must contain %s, which stands for the path of the new file."
        raise Refusal("inventory-vars-invalid", found, _COMMAND_ADVICE)
    return words


def validate_new_config(node: LocalNode, marker: HoldMarker | None, command: str, new: NewConfigFiles) -> None:
    """Run the validation ``command`` on copies of the ``new`` files; raise Refusal ``config-invalid`` if it fails."""
    words = parse_validate_command(command)
    if node.runtime is None and "%r" in _PLACEHOLDER.findall(command):
        found = "atlasdb_validate_command contains %r, but atlasdb_runtime_config_path is not set."
        raise Refusal("inventory-vars-invalid", found, _COMMAND_ADVICE)
    files = [("%s", node.install, new.install)]
    if node.runtime is not None and new.runtime is not None:
        files.append(("%r", node.runtime, new.runtime))
    probe = node.probe.look(marker["seen"] if marker else None)
    if not probe.running and _is_config_known_valid(node, new):
        return
    paths = {"%%": "%", "%r": node.runtime.path if node.runtime else ""}
    with contextlib.ExitStack() as copies:
        for name, beside, content in files:
            paths[name] = _build_copy_path(beside)
            disk.prepare(paths[name], content, disk.Ownership.of(beside.path))
            copies.callback(disk.discard, paths[name])
        arguments = [_PLACEHOLDER.sub(lambda found: paths[found[0]], word) for word in words]
        texts = [disk.read(path) or b"" for name, path in paths.items() if name != "%%" and path]
        folder, launch = _choose_cwd_and_launch_options(node, probe, marker)
        _run_validate_command(node, arguments, folder, launch, [text.decode("utf-8", "replace") for text in texts])


def _is_config_known_valid(node: LocalNode, new: NewConfigFiles) -> bool:
    """Return whether the node has run with the new configuration before, or it has passed validation already.

    No outage waits for the validation then.
    """
    if disk.read(node.install.kept(disk.sha256(new.install))) == new.install:
        return True
    is_staged = node.runtime is None or new.runtime is None or disk.read(node.runtime.staged) == new.runtime
    return is_staged and disk.read(node.install.staged) == new.install


def _build_copy_path(beside: Beside) -> str:
    """Return the path for the temporary copy of a configuration file that the validation command reads.

    Only the login can read a staged file. The command may also go by the file's ending, or look beside it.
    """
    return beside.staged + "-copy" + os.path.splitext(beside.path)[1]


def _run_validate_command(
    node: LocalNode, arguments: list[str], folder: str, launch: LaunchOptions, texts: list[str]
) -> None:
    running = Command(arguments, folder, False, launch)
    outcome = running.poll(node.service.start_timeout)
    running.kill()
    if outcome is not None and outcome.status == 0:
        return
    secrets = masking.find_environment_secrets(launch.setting.environment if launch.setting else os.environ)
    secrets = secrets.union(*map(masking.find_secrets, (*texts, *arguments, " ".join(arguments))))
    if outcome is not None and outcome.status is None:
        found = f"atlasdb_validate_command {masking.mask_known_and_likely_secrets(str(outcome), secrets)}."
        raise Refusal(
            "inventory-vars-invalid", found, f"{_COMMAND_ADVICE} It runs without a shell, as the service's user."
        )
    ended = f"did not end within {node.service.start_timeout} s" if outcome is None else f"failed with {outcome}"
    printed = excerpt_log(running.printed(), secrets)
    found = f"With the new configuration for {node.install.path}, atlasdb_validate_command {ended}."
    do = (
        "Fix that error in the node's file or in the inventory; --check --diff shows what the run would change."
        " If the configuration is right, correct atlasdb_validate_command."
    )
    raise Refusal("config-invalid", f"{found} It printed: [{printed}]." if printed else found, do)


def _choose_cwd_and_launch_options(
    node: LocalNode, probe: Look, marker: HoldMarker | None
) -> tuple[str, LaunchOptions]:
    """Return the service's working directory, user and environment, with which the validation command is run.

    The variables may fill the placeholders of its configuration.
    """
    context = ExecutionContext.from_probe(node, probe, marker or switching.read_record(node.install))
    if context.is_container_down or (
        context.pid is not None and ProcessFileView(node.processes, context.pid).has_own_root
    ):
        return "/", LaunchOptions()  # a container's user and variables mean nothing to the host
    original = saved_environment.read_live_environment(node, probe) or saved_environment.load_environment(node)
    if original is None or context.user is None:
        return context.folder or "/", LaunchOptions(context.user)
    variables = {name: value for name, value in original.setting.environment.items() if name not in _WITHHELD_VARIABLES}
    return context.folder or "/", LaunchOptions(
        context.user, Setting({"PATH": os.environ.get("PATH", os.defpath), **variables})
    )
