# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses command lines of podman, Docker and compose, to find which containers they act on."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Mapping
from typing import NamedTuple

from ...refusal import Refusal
from ..files import disk
from ..processes.procfs import Processes
from .client import ManagerCli

RUNS, FOLLOWS, ENDS = "runs", "follows", "ends"
_ACTIONS_BY_VERB = {
    **dict.fromkeys(("run", "start", "attach", "wait", "up"), RUNS),
    **dict.fromkeys(("stop", "kill", "rm", "down"), ENDS),
    "logs": FOLLOWS,
}
_ENGINES = ("podman", "docker")
_COMPOSE_ENGINES = {"docker-compose": "docker", "podman-compose": "podman"}
_SHELLS = ("sh", "bash", "dash")
_HELPER_PROGRAMS = ("tee", "cat", "logger", "sleep", "ts", "rotatelogs", "systemd-cat")
_SHORT_OPTIONS = {"-f": "--file", "-p": "--project-name"}
_OPTIONS_WITH_VALUE = (
    "--file", "--project-name", "--project-directory", "--env-file", "--profile", "--ansi", "--progress", "--parallel",
    "--log-level", "--context", "--host", "-H", "--timeout", "-t", "--scale", "--exit-code-from", "--pull", "--attach",
    "--no-attach", "--wait-timeout", "--rmi", "--signal", "--tail", "-n", "--since",
)  # fmt: skip
_ABORT_ON_EXIT_OPTIONS = ("--abort-on-container-exit", "--abort-on-container-failure", "--exit-code-from")
_COMPOSE_FILE_NAMES = ("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml")
_COMPOSE_VARIABLE = re.compile(r"""(?m)^(?:export +)?(COMPOSE_\w+)=["']?([^\s"']+)""")
_MAX_ENV_FILE_BYTES = 1 << 16
_LABEL_PREFIX = "com.docker.compose."


class ComposeProject(NamedTuple):
    """A compose project, known by its ``name`` if the command gives one, or else by its ``folder`` and ``files``.

    ``services``: those that the command is about; empty for all. ``is_one_off``: the command makes a container of its
    own. ``ends_with_any``: it stops all containers when one ends.
    """

    name: str
    folder: str
    files: list[str]
    services: list[str]
    is_one_off: bool
    ends_with_any: bool

    def matches_labels(self, labels: Mapping[str, str]) -> bool:
        """Return whether the compose command acts on the container with these labels."""
        name, folder, files, service, one_off = (
            labels.get(_LABEL_PREFIX + key, "")
            for key in ("project", "project.working_dir", "project.config_files", "service", "oneoff")
        )
        if (one_off == "True") != self.is_one_off or (self.services and service not in self.services):
            return False
        if self.name:
            return name == self.name
        same_files = not self.files or self.files == [os.path.basename(path) for path in files.split(",")]
        return bool(folder) and os.path.realpath(folder) == self.folder and same_files


class ContainerTarget(NamedTuple):
    """The container or compose project that a command line acts on.

    ``engine`` is the engine's program, and ``user`` is who runs it; empty for root. ``name`` is empty for the
    containers of a ``project``, and for one that Docker names at random. ``action`` is what the command does with it:
    RUNS, FOLLOWS (its log) or ENDS. ``configured_client``: the engine's client that the inventory names.
    """

    engine: str
    name: str
    user: str = ""
    project: ComposeProject | None = None
    action: str = RUNS
    configured_client: ManagerCli | None = None

    def get_engine_client(self) -> ManagerCli:
        return self.configured_client or ManagerCli([self.engine], self.user)


def parse_container_command(
    arguments: list[str], folder: str = "/", variables: Mapping[str, str] | None = None
) -> ContainerTarget | None:
    """Return the container or project that a command of podman, Docker, compose or conmon acts on; else None.

    The command runs in ``folder``, with the environment ``variables``.
    """
    program, *words = _strip_python_prefix(arguments) or [""]
    kind = os.path.basename(program)
    if kind == "conmon":
        return ContainerTarget("podman", words[words.index("-n") + 1]) if "-n" in words[:-1] else None
    if kind not in (*_ENGINES, *_COMPOSE_ENGINES):
        return None
    words = [part for word in words for part in _split_option(word, ("--name",))]
    verb = next((word for word in words if word in ("exec", "compose", *_ACTIONS_BY_VERB)), "exec")
    if verb == "compose" or kind in _COMPOSE_ENGINES:
        rest = words[words.index(verb) + 1 :] if verb == "compose" else words
        return _parse_compose_command(_COMPOSE_ENGINES.get(kind, program), rest, folder, variables or {})
    if verb == "run":
        name = _get_option_value("--name", words)
        # What podman runs is among the processes of whoever runs podman, and needs no name.
        return ContainerTarget(program, name) if name or kind == "docker" else None
    if verb == "exec":
        return None
    names = [word for word in words[words.index(verb) + 1 :] if word[:1] != "-"]
    is_clear = len(names) == 1 or (names and _ACTIONS_BY_VERB[verb] != RUNS)
    return ContainerTarget(program, names[-1], action=_ACTIONS_BY_VERB[verb]) if is_clear else None


def _strip_python_prefix(arguments: list[str]) -> list[str]:
    """Return a command line without its leading Python interpreter and that interpreter's options.

    docker-compose 1 is a Python script.
    """
    if arguments and os.path.basename(arguments[0]).startswith(("python", "platform-python")):
        return next((arguments[at:] for at in range(1, len(arguments)) if arguments[at][:1] != "-"), [])
    return arguments


def _split_option(word: str, options: tuple[str, ...]) -> list[str]:
    """Split ``--option=value`` into two words if the option is one of ``options``."""
    return word.split("=", 1) if word.partition("=")[0] in options else [word]


def _get_option_value(option: str, words: list[str]) -> str:
    return words[words.index(option) + 1] if option in words[:-1] else ""


def _parse_compose_command(
    engine: str, words: list[str], folder: str, variables: Mapping[str, str]
) -> ContainerTarget | None:
    options: dict[str, list[str]] = {}
    positional: list[str] = []
    remaining = (part for word in words for part in _split_option(word, (*_OPTIONS_WITH_VALUE, *_SHORT_OPTIONS)))
    for word in remaining:
        # After the verb, -f and -p mean other things.
        option = word if positional else _SHORT_OPTIONS.get(word, word)
        if word[:1] == "-":
            options.setdefault(option, []).append(next(remaining, "") if option in _OPTIONS_WITH_VALUE else "")
        else:
            positional.append(word)
    if not positional or positional[0] not in _ACTIONS_BY_VERB:
        return None
    if positional[0] == "run" and (name := _get_option_value("--name", words)):
        return ContainerTarget(engine, name)
    return ContainerTarget(
        engine,
        "",
        project=_identify_project(positional, options, folder, variables),
        action=_ACTIONS_BY_VERB[positional[0]],
    )


def _identify_project(
    positional: list[str], options: dict[str, list[str]], folder: str, variables: Mapping[str, str]
) -> ComposeProject:
    """Identify a compose project as compose does: by its options, else its variables, else its working directory."""
    given = {option: values[-1] for option, values in options.items()}
    env_file = disk.peek(os.path.join(folder, given.get("--env-file", ".env")), _MAX_ENV_FILE_BYTES)
    variables = {**dict(_COMPOSE_VARIABLE.findall(env_file)), **variables}
    files = options.get("--file") or list(filter(None, variables.get("COMPOSE_FILE", "").split(":")))
    home = given.get("--project-directory") or (os.path.dirname(files[0]) if files else _find_compose_folder(folder))
    name = given.get("--project-name") or variables.get("COMPOSE_PROJECT_NAME", "")
    return ComposeProject(
        name=re.sub(r"[^-_a-z0-9]", "", name.lower()),
        folder=os.path.realpath(os.path.join(folder, home)),
        files=[os.path.basename(path) for path in files],
        services=positional[1:],
        is_one_off=positional[0] == "run",
        ends_with_any=any(option in options for option in _ABORT_ON_EXIT_OPTIONS),
    )


def _find_compose_folder(folder: str) -> str:
    """Return the nearest folder, from ``folder`` upwards, that has a compose file; ``folder`` if there is none."""
    parts = folder.split("/")
    above = ("/".join(parts[:count]) for count in range(len(parts), 1, -1))
    return next(
        (path for path in above if any(os.path.exists(f"{path}/{name}") for name in _COMPOSE_FILE_NAMES)), folder
    )


def find_process_container(pid: int, processes: Processes) -> ContainerTarget | None:
    """Return the container or project that a running podman, Docker, compose or conmon process acts on; else None."""
    arguments = processes.command_line(pid)
    target = parse_container_command(arguments)
    if target and target.project:
        with contextlib.suppress(Refusal):  # it is another user's
            target = parse_container_command(arguments, processes.working_folder(pid), processes.environment(pid))
    user = target and processes.user(pid)
    return target._replace(user=str(user["uid"] or "")) if target and user else None


def find_service_container(pids: set[int], processes: Processes) -> ContainerTarget | None:
    """Return the container or project that a service's main processes run, directly or through a shell; else None.

    A script may also run containers beside the service, such as its tools. They count only if the command names one.
    """
    shells = {pid for pid in pids if _is_program_among(_SHELLS, pid, processes)}
    children = {child.pid for child in processes.all().values() if child.parent in shells} if shells else set()
    workers = [
        pid for pid in sorted((pids | children) - shells) if not _is_program_among(_HELPER_PROGRAMS, pid, processes)
    ]
    clients = [find_process_container(pid, processes) for pid in workers]
    counted = [target for target in clients if target and target.action != ENDS and (target.name or all(clients))]
    return min(counted, key=lambda target: target.action != RUNS, default=None)


def _is_program_among(programs: tuple[str, ...], pid: int, processes: Processes) -> bool:
    return os.path.basename(processes.program(pid)) in programs
