# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the user and environment for a service's start and stop commands, and lists what a restart would lose."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import resource
import shlex
import shutil
from collections.abc import Sequence
from enum import IntEnum
from typing import NamedTuple

from ...findings import NOTE, WOULD_NOT_START, Finding, FindingData
from ...masking import is_secret_name
from ...snapshot import ProcessUser, StopConsequences
from ..files import disk
from ..node import LocalNode
from ..processes.java import parse_config_override_options
from ..processes.probe import Look
from . import logind, saved_environment
from .program import Setting, variables_of
from .saved_environment import ProcessEnvironment

_SESSION_VARIABLE = re.compile(
    r"(SSH|SUDO|XDG_SESSION|LISTEN|WATCHDOG|MEMORY_PRESSURE|_SYSTEMCTL|_?ANSIBLE)_\w+|XDG_(RUNTIME_DIR|SEAT|VTNR)"
    r"|DBUS_SESSION_BUS_ADDRESS|DISPLAY|TMUX\w*|STY|(OLD)?PWD|SHLVL|_"
    r"|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|SYSTEMD_EXEC_PID|MAINPID"
)
"""Variables that belong to one login or one start, and mean nothing after it."""
_USER_VARIABLES = ("HOME", "USER", "LOGNAME", "SHELL", "MAIL", "PATH")
_UNSAFE_FOR_ROOT = re.compile(
    r"(LD|BASH|GLIBC)_\w+|BASH_FUNC_.*|(PYTHON|PERL|RUBY|NODE_)\w*|ENV|IFS|CDPATH|(SHELL|BASH)OPTS|PS4|ZDOTDIR"
    r"|GCONV_PATH|LOCPATH|NLSPATH|HOSTALIASES|TMPDIR"
)
"""Variables by which the service's user could have its own code run by root's shell. sudo withholds them too."""
_JAVA_AGENT_OPTION = re.compile(r"(?:^|\s+)-(?:javaagent:|agentlib:|agentpath:|Xrun)\S*")
"""A Java agent's option, which keeps Java from starting if given twice. A script may append it to what it inherits."""
_JAVA_VARIABLE = re.compile(r"\w*(JAVA|JDK|JRE|JVM|CLASSPATH)\w*|LD_\w+")
_PATH_IN_OPTION = re.compile(r"[=:](/[\w.][^\s:,]*)")
_MAX_NAMES = 8

_SU_COMMAND = re.compile(r"(?<![\w.-])(su|runuser)\s")
_USER_SWITCH_COMMAND = re.compile(
    r"(?<![\w.-])(su|runuser|setpriv|start-stop-daemon|daemonize|chpst|gosu|su-exec|(s6-)?setuidgid|jsvc|doas)\s"
    r"|(?<![\w.-])(sudo|daemon|chroot)\s[^\n;|]*?(?<!\S)(-[A-Za-z]*u|--user)"
)
_MANAGER_COMMAND = re.compile(
    r"(?<![\w.-])(systemctl|systemd-run|supervisorctl|monit|initctl|podman|docker|docker-compose|sv|svc|s6-svc)\s"
    r"|(?<![\w.-])service\s+\S+\s+(re)?start"
)
_COMMENT_OR_ECHO = re.compile(r"(?:^|\s)#.*|\becho\s[^\n;|&]*")
_FILE_PATH = re.compile(r"[\w./+-]*/[\w.+-]+")
_CAP_SYS_RESOURCE = 1 << 24
_MAX_SCRIPTS = 20
_MAX_SCRIPT_BYTES = 262144
_NEEDS_ROOT_MESSAGE = re.compile(
    r"^(su|sudo|runuser|setpriv|start-stop-daemon|chown)\b|not permitted|superuser"
    r"|\b(must|needs?|only|requires?|as)\b.{0,30}(?<!/)\broot\b",
    re.IGNORECASE | re.MULTILINE,
)


class Doubt(IntEnum):
    """How likely a saved variable is out of date. The less a second start can lose, the less doubt justifies it."""

    NONE = 0
    POSSIBLE = 1
    """A start that has left no process is repeated without it."""
    LIKELY = 2
    """A process that does not serve is also stopped, and started without it."""
    CERTAIN = 3
    """No start gets it."""


class LaunchOptions(NamedTuple):
    """The user, environment and systemd scope with which a service's start or stop command is run.

    ``setting`` has the environment. If that or ``user`` is None, the one of Ansible's login is used.

    ``scope`` names the service, if what the command leaves behind is to live outside the login's control group. With
    ``opens_session`` it leaves only after its start: outside a session, su opens one, which may take it along.

    ``supplied`` are the saved variables that a start by hand from this login would lack, the most doubtful first.
    ``withheld`` are the saved variables that this start does not get.
    """

    user: ProcessUser | None = None
    setting: Setting | None = None
    scope: str | None = None
    opens_session: bool = False
    supplied: tuple[tuple[str, Doubt], ...] = ()
    withheld: tuple[str, ...] = ()


def build_start_options(
    node: LocalNode, user: ProcessUser | None, as_login: bool = False, limit: Doubt = Doubt.CERTAIN
) -> LaunchOptions:
    """Return the user, environment and systemd scope with which to run the service's start command.

    The service ran as ``user``. With ``as_login`` the command runs as Ansible's login, even if that user might run it.
    Saved variables whose doubt reaches ``limit`` are as that login has them.
    """
    if node.manager.start_ends:
        return LaunchOptions(scope=node.service.name if node.manager.start_leaves_a_monitor else None)
    saved, scripts = saved_environment.load_environment(node), _collect_script_text(node.manager.start)
    as_user = not as_login and _starts_as_service_user(node, saved, scripts)
    options = LaunchOptions(
        user if as_user else None, None, node.service.name, as_login or bool(_SU_COMMAND.search(scripts))
    )
    if saved is None:
        return options
    setting = _merge_environments(saved, user, as_user, scripts)
    by_hand = {**os.environ, **(variables_of(user["uid"]) if user and as_user else {})}
    differing = sorted(item for item in setting.environment.items() if item[1] != by_hand.get(item[0]))
    doubts = {name: _judge_variable(node, name, value, scripts) for name, value in differing}
    withheld = tuple(name for name in doubts if doubts[name] >= limit)
    supplied = tuple(sorted((item for item in doubts.items() if item[1] < limit), key=lambda item: -item[1]))
    variables = {name: value for name, value in setting.environment.items() if name not in withheld}
    variables.update((name, by_hand[name]) for name in withheld if name in by_hand)
    return options._replace(setting=setting._replace(environment=variables), supplied=supplied, withheld=withheld)


def _judge_variable(node: LocalNode, name: str, value: str, scripts: str) -> Doubt:
    """Return how likely a start needs another value of a saved variable.

    An update may have replaced the JVM or a folder, and a script may fetch a new password. A variable that may choose
    the service's file or its store always stays. A missing path alone is no proof: it may be a pid file's, or a URL's.
    """
    if name == "PATH":
        return Doubt.NONE if shutil.which("java") in (None, shutil.which("java", path=value)) else Doubt.LIKELY
    if parse_config_override_options(value) or os.path.basename(node.install.path) in value:
        return Doubt.NONE
    is_gone = os.path.isabs(value) and not glob.glob(value.partition(":")[0])
    is_set_by_script = re.search(rf"\b{re.escape(name)}:?=|\{{{re.escape(name)}:?-[^}}]", scripts)
    if not _JAVA_VARIABLE.fullmatch(name):
        return Doubt.LIKELY if is_gone or (is_set_by_script and is_secret_name(name)) else Doubt.NONE
    if is_set_by_script or name in os.environ:
        return Doubt.CERTAIN if is_gone and ":" not in value else Doubt.LIKELY
    folders = map(os.path.dirname, _PATH_IN_OPTION.findall(value))
    return Doubt.LIKELY if is_gone or not all(map(glob.glob, folders)) else Doubt.POSSIBLE


def describe_supplied(launch: LaunchOptions) -> str:
    """Return sentences on what the run has given a start that has failed, and what it has left out."""
    if launch.setting is None:
        return ""
    variables = f", and its variables {list_names(list(dict(launch.supplied)))}" if launch.supplied else ""
    withheld = f" It left out {list_names(launch.withheld)} as probably outdated." if launch.withheld else ""
    return f" The run gave the start command the previous process's limits and umask{variables}.{withheld}"


def list_names(names: Sequence[str]) -> str:
    """Return the first of the variables' ``names`` for a message, and the number of the others."""
    return ", ".join(names[:_MAX_NAMES]) + (f" and {len(names) - _MAX_NAMES} more" if names[_MAX_NAMES:] else "")


def build_stop_options(node: LocalNode, user: ProcessUser | None) -> LaunchOptions:
    """Return the options for running the service's stop command: as Ansible's user, with the service's variables.

    The stop script may need those variables.
    """
    saved = None if node.manager.start_ends else saved_environment.load_environment(node)
    if saved is None:
        return LaunchOptions()
    return LaunchOptions(
        setting=Setting(_merge_environments(saved, user, False, _collect_script_text(node.manager.stop)).environment)
    )


def start_needs_root(node: LocalNode, launch: LaunchOptions, printed: str | None) -> bool:
    """Return whether a start command that was run as the service's user, on a guess, has failed for lack of root.

    ``printed`` is its output, or None if it could not be run.
    """
    guessed = not node.manager.starts_as_caller and not _is_current_user(launch.user)
    return guessed and (printed is None or bool(_NEEDS_ROOT_MESSAGE.search(printed)))


def _is_current_user(user: ProcessUser | None) -> bool:
    return user is None or user["uid"] == os.geteuid()


def _starts_as_service_user(node: LocalNode, saved: ProcessEnvironment | None, scripts: str) -> bool:
    """Return whether the start command is meant to be run by the service's user, not by root who switches to it."""
    if node.manager.starts_as_caller:
        return True
    return (
        saved is not None
        and saved.own_pid_file
        and not (_USER_SWITCH_COMMAND.search(scripts) or _MANAGER_COMMAND.search(scripts))
    )


def _collect_script_text(command: list[str]) -> str:
    """Return the text of a command and, recursively, of the scripts that it names, without comments and echoes."""
    texts = [("/", " ".join([shutil.which(command[0]) or command[0], *command[1:], ""]))] if command else []
    read: set[str] = set()
    for folder, text in texts:
        for name in _FILE_PATH.findall(text):
            # A script finds its neighbours by a variable, of which only the end is here.
            for path in (name, os.path.join(folder, os.path.basename(name))):
                if os.path.isabs(path) and path not in read and len(texts) <= _MAX_SCRIPTS:
                    read.add(path)
                    texts += [(os.path.dirname(path), script) for script in _read_script(path)]
    return "\n".join(text for _folder, text in texts)


def _read_script(path: str) -> list[str]:
    """Return a list with the file's text if it is a script or a shell library, and else an empty list."""
    if path.startswith(("/proc/", "/sys/", "/dev/")):
        return []
    is_script = disk.peek(path, 2) == "#!" or path.endswith((".sh", "functions"))
    return [_COMMENT_OR_ECHO.sub("", text)] if is_script and (text := disk.peek(path, _MAX_SCRIPT_BYTES)) else []


def _merge_environments(saved: ProcessEnvironment, user: ProcessUser | None, as_user: bool, scripts: str) -> Setting:
    saved_variables = {
        name: _JAVA_AGENT_OPTION.sub("", value)
        for name, value in _drop_session_variables(saved.setting.environment).items()
    }
    # The client of another manager may find that by the login's variables.
    delegates = not as_user and bool(_MANAGER_COMMAND.search(scripts))
    login_variables = dict(os.environ) if delegates else _drop_session_variables(dict(os.environ))
    if as_user or (_is_current_user(user) and not delegates):
        # A process without a PATH was started with an emptied environment, and does not show what its script needs.
        defaults = {**login_variables, **(variables_of(user["uid"]) if user else {})}
        return saved.setting._replace(
            environment=saved_variables if "PATH" in saved_variables else {**defaults, **saved_variables}
        )
    environment = {
        **login_variables,
        **{
            name: saved_variables[name]
            for name in saved_variables
            if not (_is_variable_unsafe_for_root(name) or name in _USER_VARIABLES)
        },
    }
    folders = f"{login_variables.get('PATH', os.defpath)}:{saved_variables.get('PATH', '')}".split(":")
    environment["PATH"] = ":".join(dict.fromkeys(filter(os.path.isabs, folders)))
    return saved.setting._replace(environment=environment)


def _drop_session_variables(environment: dict[str, str]) -> dict[str, str]:
    return {name: value for name, value in environment.items() if not _SESSION_VARIABLE.fullmatch(name)}


def _is_variable_unsafe_for_root(name: str) -> bool:
    return bool(_UNSAFE_FOR_ROOT.fullmatch(name))


def predict_stop_consequences(node: LocalNode, probe: Look) -> StopConsequences:
    """Predict the consequences of stopping the service: whether it can be started again, and what it would lose.

    This is the manager's prediction, with what a start from this login adds to it: ``not_carried``.
    """
    prediction = node.manager.after_stop()
    refusal = prediction["why_not_startable"] or _check_service_survives_logout(node)
    return {
        **prediction,
        "why_not_startable": refusal,
        "start_obstacles": prediction.get("start_obstacles") or _note_removed_code(node, probe),
        "not_carried": _list_settings_lost_on_restart(node, probe),
    }


def _note_removed_code(node: LocalNode, probe: Look) -> list[FindingData]:
    """Return a note if the service runs code that an update has removed. Its start command may well find the new."""
    removed = [path for pid in probe.pids for path in node.processes.removed_code(pid)]
    do = "Check that the service can still start: restart one node first, by hand or in a rehearsal."
    return [
        Finding(WOULD_NOT_START, f"The running service uses {path}, which was deleted.", do, NOTE).as_stop_check_entry()
        for path in removed[:1]
    ]


def _check_service_survives_logout(node: LocalNode) -> FindingData | None:
    """Return a finding if logind would kill the restarted service when Ansible logs out, and else None."""
    if node.manager.start_ends or logind.can_create_scope() or not logind.is_killed_at_logout(os.getpid()):
        return None
    if _MANAGER_COMMAND.search(_collect_script_text(node.manager.start)):
        return None
    user = logind.get_user_name(os.geteuid())
    found = (
        f"{node.service.name} would end when Ansible logs out: systemd-logind has KillUserProcesses set, and lingering"
        f" is off for the user {user}."
    )
    do = f"Let Ansible become root, or run on the node: loginctl enable-linger {shlex.quote(user)}."
    return Finding("probe-blind", found, do).as_text_and_advice()


def _list_settings_lost_on_restart(node: LocalNode, probe: Look) -> list[str]:
    """List what the running service has and would lose in a restart by the collection, such as limits or agents.

    No value of a variable is named.
    """
    pid = probe.main
    live = None if node.manager.start_ends else saved_environment.read_live_environment(node, probe)
    scripts = _collect_script_text(node.manager.start) if live else ""
    if pid is None or live is None or _MANAGER_COMMAND.search(scripts):
        return []
    variables = live.setting.environment
    with_agent = [name for name in sorted(variables) if _JAVA_AGENT_OPTION.search(variables[name])]
    is_added_again = re.search(r"-(?:javaagent|agentlib|agentpath):", scripts)
    lost = [] if is_added_again else [f"the Java agent in {name}" for name in with_agent]
    if not _is_current_user(node.processes.user(pid)) and not _starts_as_service_user(node, live, scripts):
        withheld = sorted(filter(_is_variable_unsafe_for_root, variables))
        lost += [f"the variable {name}" for name in withheld if not re.search(rf"\b{re.escape(name)}=", scripts)]
    if not _read_capabilities(os.getpid(), "CapEff") & _CAP_SYS_RESOURCE:
        lost += [
            f"its limit of {saved_environment.LIMIT_NAMES[rlimit]}, which is above what Ansible's user may set"
            for rlimit, soft, _hard in live.setting.limits
            if _exceeds_limit(soft, resource.getrlimit(rlimit)[1])
        ]
    if _read_capabilities(pid, "CapAmb"):
        lost.append("its capabilities")
    with contextlib.suppress(OSError):  # it has ended
        if os.getpriority(os.PRIO_PROCESS, pid) != os.getpriority(os.PRIO_PROCESS, 0):
            lost.append("its nice value")
        if os.readlink(f"/proc/{pid}/ns/mnt") != os.readlink("/proc/self/ns/mnt"):
            lost.append("its own mounts")
    return lost + _list_cgroup_limits(logind.read_control_group(pid))


def _read_capabilities(pid: int, kind: str) -> int:
    found = re.search(rf"^{kind}:\s*(\w+)", saved_environment.read_proc_file(pid, "status"), re.MULTILINE)
    return int(found[1], 16) if found else 0


def _exceeds_limit(limit: int, other: int) -> bool:
    return other != resource.RLIM_INFINITY and (limit == resource.RLIM_INFINITY or limit > other)


def _list_cgroup_limits(group: str) -> list[str]:
    names = ("memory.max", "cpu.max") if group != logind.read_control_group(os.getpid()) else ()
    return [f"{name} of its control group" for name in names if disk.peek(f"/sys/fs/cgroup{group}/{name}", 1).isdigit()]
