# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which containers the command line of an engine's client, or of compose, is about."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Mapping
from typing import NamedTuple

from ...refusal import Refusal
from ..files import disk
from ..processes.procfs import Processes
from .client import Client

RUNS, FOLLOWS, ENDS = "runs", "follows", "ends"
_ACTIONS = {
    **dict.fromkeys(("run", "start", "attach", "wait", "up"), RUNS),
    **dict.fromkeys(("stop", "kill", "rm", "down"), ENDS),
    "logs": FOLLOWS,
}
_ENGINES = ("podman", "docker")
_COMPOSE = {"docker-compose": "docker", "podman-compose": "podman"}
_SHELLS = ("sh", "bash", "dash")
_BYSTANDERS = ("tee", "cat", "logger", "sleep", "ts", "rotatelogs", "systemd-cat")
_SHORT = {"-f": "--file", "-p": "--project-name"}
_WITH_VALUE = (
    "--file", "--project-name", "--project-directory", "--env-file", "--profile", "--ansi", "--progress", "--parallel",
    "--log-level", "--context", "--host", "-H", "--timeout", "-t", "--scale", "--exit-code-from", "--pull", "--attach",
    "--no-attach", "--wait-timeout", "--rmi", "--signal", "--tail", "-n", "--since",
)  # fmt: skip
_ENDS_WITH_ANY = ("--abort-on-container-exit", "--abort-on-container-failure", "--exit-code-from")
_USUAL_FILES = ("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml")
_VARIABLE = re.compile(r"""(?m)^(?:export +)?(COMPOSE_\w+)=["']?([^\s"']+)""")
_VARIABLES_BYTES = 1 << 16
_LABEL = "com.docker.compose."


class Project(NamedTuple):
    """A project of compose: by its ``name`` if the command gives one, or else by its ``folder`` and ``files``.

    ``services``: those that the command is about; empty for all. ``is_one_off``: the command makes a container of its
    own. ``ends_with_any``: it stops all containers when one ends.
    """

    name: str
    folder: str
    files: list[str]
    services: list[str]
    is_one_off: bool
    ends_with_any: bool

    def has(self, labels: Mapping[str, str]) -> bool:
        """Whether the command is about the container with these labels."""
        name, folder, files, service, one_off = (
            labels.get(_LABEL + key, "")
            for key in ("project", "project.working_dir", "project.config_files", "service", "oneoff")
        )
        if (one_off == "True") != self.is_one_off or (self.services and service not in self.services):
            return False
        if self.name:
            return name == self.name
        same_files = not self.files or self.files == [os.path.basename(path) for path in files.split(",")]
        return bool(folder) and os.path.realpath(folder) == self.folder and same_files


class Named(NamedTuple):
    """A container, by the program of its ``engine``, its ``name``, and the ``user`` who runs it; empty for root.

    ``name`` is empty for the containers of a ``project``, and for one that Docker names at random. ``action`` is what
    the command does with it: RUNS, FOLLOWS (its log) or ENDS. ``asked_by``: the inventory's way to the engine.
    """

    engine: str
    name: str
    user: str = ""
    project: Project | None = None
    action: str = RUNS
    asked_by: Client | None = None

    def client(self) -> Client:
        return self.asked_by or Client([self.engine], self.user)


def target_of_command(
    arguments: list[str], folder: str = "/", variables: Mapping[str, str] | None = None
) -> Named | None:
    """What a command line stands for, if it is that of an engine's client, of compose, or of podman's conmon.

    It runs in ``folder``, with the environment ``variables``.
    """
    program, *words = _without_python(arguments) or [""]
    kind = os.path.basename(program)
    if kind == "conmon":
        return Named("podman", words[words.index("-n") + 1]) if "-n" in words[:-1] else None
    if kind not in (*_ENGINES, *_COMPOSE):
        return None
    words = [part for word in words for part in _split(word, ("--name",))]
    verb = next((word for word in words if word in ("exec", "compose", *_ACTIONS)), "exec")
    if verb == "compose" or kind in _COMPOSE:
        rest = words[words.index(verb) + 1 :] if verb == "compose" else words
        return _of_compose(_COMPOSE.get(kind, program), rest, folder, variables or {})
    if verb == "run":
        name = _value("--name", words)
        # What podman runs is among the processes of whoever runs podman, and needs no name.
        return Named(program, name) if name or kind == "docker" else None
    if verb == "exec":
        return None
    names = [word for word in words[words.index(verb) + 1 :] if word[:1] != "-"]
    is_clear = len(names) == 1 or (names and _ACTIONS[verb] != RUNS)
    return Named(program, names[-1], action=_ACTIONS[verb]) if is_clear else None


def _without_python(arguments: list[str]) -> list[str]:
    """The first version of compose is a Python script."""
    if arguments and os.path.basename(arguments[0]).startswith(("python", "platform-python")):
        return next((arguments[at:] for at in range(1, len(arguments)) if arguments[at][:1] != "-"), [])
    return arguments


def _split(word: str, options: tuple[str, ...]) -> list[str]:
    """An option and its value as two words, if it is one of ``options``."""
    return word.split("=", 1) if word.partition("=")[0] in options else [word]


def _value(option: str, words: list[str]) -> str:
    return words[words.index(option) + 1] if option in words[:-1] else ""


def _of_compose(engine: str, words: list[str], folder: str, variables: Mapping[str, str]) -> Named | None:
    options: dict[str, list[str]] = {}
    plain: list[str] = []
    left = (part for word in words for part in _split(word, (*_WITH_VALUE, *_SHORT)))
    for word in left:
        # After the verb, -f and -p mean other things.
        option = word if plain else _SHORT.get(word, word)
        if word[:1] == "-":
            options.setdefault(option, []).append(next(left, "") if option in _WITH_VALUE else "")
        else:
            plain.append(word)
    if not plain or plain[0] not in _ACTIONS:
        return None
    if plain[0] == "run" and (name := _value("--name", words)):
        return Named(engine, name)
    return Named(engine, "", project=_project(plain, options, folder, variables), action=_ACTIONS[plain[0]])


def _project(plain: list[str], options: dict[str, list[str]], folder: str, variables: Mapping[str, str]) -> Project:
    """The project as compose finds it: by its options, or else its variables, or else its working directory."""
    given = {option: values[-1] for option, values in options.items()}
    written = disk.peek(os.path.join(folder, given.get("--env-file", ".env")), _VARIABLES_BYTES)
    variables = {**dict(_VARIABLE.findall(written)), **variables}
    files = options.get("--file") or list(filter(None, variables.get("COMPOSE_FILE", "").split(":")))
    home = given.get("--project-directory") or (os.path.dirname(files[0]) if files else _nearest(folder))
    name = given.get("--project-name") or variables.get("COMPOSE_PROJECT_NAME", "")
    return Project(
        name=re.sub(r"[^-_a-z0-9]", "", name.lower()),
        folder=os.path.realpath(os.path.join(folder, home)),
        files=[os.path.basename(path) for path in files],
        services=plain[1:],
        is_one_off=plain[0] == "run",
        ends_with_any=any(option in options for option in _ENDS_WITH_ANY),
    )


def _nearest(folder: str) -> str:
    """The nearest folder upwards that has a file of compose; ``folder`` if there is none."""
    parts = folder.split("/")
    above = ("/".join(parts[:count]) for count in range(len(parts), 1, -1))
    return next((one for one in above if any(os.path.exists(f"{one}/{name}") for name in _USUAL_FILES)), folder)


def target_of_process(pid: int, processes: Processes) -> Named | None:
    """What the process stands for, as ``target_of_command`` says."""
    arguments = processes.command_line(pid)
    named = target_of_command(arguments)
    if named and named.project:
        with contextlib.suppress(Refusal):  # it is another user's
            named = target_of_command(arguments, processes.working_folder(pid), processes.environment(pid))
    user = named and processes.user(pid)
    return named._replace(user=str(user["uid"] or "")) if named and user else None


def targets_of_service(pids: set[int], processes: Processes) -> Named | None:
    """What these main processes of a service stand for, by themselves or as shells around the client.

    A script may also run containers beside the service, such as its tools. They count only if the command names one.
    """
    shells = {pid for pid in pids if _is_one_of(_SHELLS, pid, processes)}
    children = {one.pid for one in processes.all().values() if one.parent in shells} if shells else set()
    workers = [pid for pid in sorted((pids | children) - shells) if not _is_one_of(_BYSTANDERS, pid, processes)]
    clients = [target_of_process(pid, processes) for pid in workers]
    counted = [one for one in clients if one and one.action != ENDS and (one.name or all(clients))]
    return min(counted, key=lambda one: one.action != RUNS, default=None)


def _is_one_of(programs: tuple[str, ...], pid: int, processes: Processes) -> bool:
    return os.path.basename(processes.program(pid)) in programs
