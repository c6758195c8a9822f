# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Have the service's own checker judge the new configuration before anything stops."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
from typing import NamedTuple

from .. import masking
from ..look import Marker
from ..refusal import Refusal
from .commands import kept_environment
from .commands.as_service import Place
from .commands.command import Command
from .commands.launch import Launch
from .commands.program import Setting
from .failed_start.cause import excerpt
from .files import disk, switching
from .files.file_view import FileView
from .files.names import Beside
from .node import Node
from .processes import java
from .processes.probe import Look

_PLACEHOLDER = re.compile("%[sr%]")
_NOT_FOR_A_SECOND_PROCESS = (*java.VARIABLES, "NOTIFY_SOCKET")
"""The options may open ports that the running service has, and the socket speaks to systemd in its name."""

_CORRECT_IT = "Correct atlasdb_validate_command."


class NewFiles(NamedTuple):
    """The content of the new files. ``runtime`` is None if that file stays as it is."""

    install: bytes
    runtime: bytes | None


def checker_of(command: str) -> list[str]:
    """The arguments of atlasdb_validate_command. Raises Refusal ``inventory-vars-invalid``, which does not quote it."""
    try:
        words = shlex.split(command)
    except ValueError as error:
        found = f"atlasdb_validate_command cannot be split into arguments: {error}."
        raise Refusal("inventory-vars-invalid", found, _CORRECT_IT) from None
    if "\0" in command or "%s" not in _PLACEHOLDER.findall(command):
        found = "atlasdb_validate_command must be a command with %s in it, which stands for the new file."
        raise Refusal("inventory-vars-invalid", found, _CORRECT_IT)
    return words


def validate(node: Node, marker: Marker | None, command: str, new: NewFiles) -> None:
    """Raise Refusal ``config-invalid`` unless ``command`` accepts the ``new`` files, of which it gets copies."""
    words = checker_of(command)
    if node.runtime is None and "%r" in _PLACEHOLDER.findall(command):
        found = "atlasdb_validate_command has %r, and there is no atlasdb_runtime_config_path."
        raise Refusal("inventory-vars-invalid", found, _CORRECT_IT)
    files = [("%s", node.install, new.install)]
    if node.runtime is not None and new.runtime is not None:
        files.append(("%r", node.runtime, new.runtime))
    seen = node.probe.look(marker["seen"] if marker else None)
    if not seen.running and _are_known(node, new):
        return
    paths = {"%%": "%", "%r": node.runtime.path if node.runtime else ""}
    with contextlib.ExitStack() as copies:
        for name, beside, content in files:
            paths[name] = _copy_of(beside)
            disk.prepare(paths[name], content, disk.Ownership.of(beside.path))
            copies.callback(disk.discard, paths[name])
        arguments = [_PLACEHOLDER.sub(lambda found: paths[found[0]], word) for word in words]
        texts = [disk.read(path) or b"" for name, path in paths.items() if name != "%%" and path]
        folder, launch = _as_the_service(node, seen, marker)
        _run(node, arguments, folder, launch, [text.decode("utf-8", "replace") for text in texts])


def _are_known(node: Node, new: NewFiles) -> bool:
    """Whether the node has run with that file before, or the checker has passed these. No outage waits for it then."""
    if disk.read(node.install.kept(disk.sha256(new.install))) == new.install:
        return True
    is_staged = node.runtime is None or new.runtime is None or disk.read(node.runtime.staged) == new.runtime
    return is_staged and disk.read(node.install.staged) == new.install


def _copy_of(beside: Beside) -> str:
    """Only the login can read a staged file. A checker may also go by the file's ending, or look beside it."""
    return beside.staged + "-copy" + os.path.splitext(beside.path)[1]


def _run(node: Node, arguments: list[str], folder: str, launch: Launch, texts: list[str]) -> None:
    running = Command(arguments, folder, False, launch)
    outcome = running.poll(node.service.start_timeout)
    running.kill()
    if outcome is not None and outcome.status == 0:
        return
    secrets = masking.secrets_in_environment(launch.setting.environment if launch.setting else os.environ)
    secrets = secrets.union(*map(masking.secrets_in, (*texts, *arguments, " ".join(arguments))))
    if outcome is not None and outcome.status is None:
        found = f"atlasdb_validate_command {masking.hide_secrets(str(outcome), secrets)}."
        raise Refusal("inventory-vars-invalid", found, f"{_CORRECT_IT} It runs without a shell, as the service's user.")
    ended = f"has not ended within {node.service.start_timeout} s" if outcome is None else f"ends with {outcome}"
    printed = excerpt(running.printed(), secrets)
    raise Refusal(
        "config-invalid",
        f"With the new configuration for {node.install.path}, atlasdb_validate_command {ended}."
        + (f" It printed: [{printed}]." if printed else ""),
        "Correct what it names, in the node's file or in the inventory; --check --diff shows what the run would change."
        " If the configuration is right, correct atlasdb_validate_command.",
    )


def _as_the_service(node: Node, seen: Look, marker: Marker | None) -> tuple[str, Launch]:
    """The folder, the user and the variables of the service, which may fill the placeholders of its configuration."""
    place = Place.of(node, seen, marker or switching.read_record(node.install))
    if place.is_gone or (place.pid is not None and FileView(node.processes, place.pid).has_own_root):
        return "/", Launch()  # a container's user and variables mean nothing to the host
    left = kept_environment.of_service(node, seen) or kept_environment.recall(node)
    if left is None or place.user is None:
        return place.folder or "/", Launch(place.user)
    had = {name: value for name, value in left.setting.environment.items() if name not in _NOT_FOR_A_SECOND_PROCESS}
    return place.folder or "/", Launch(place.user, Setting({"PATH": os.environ.get("PATH", os.defpath), **had}))
