# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a service's own commands are run, so that it comes back as it was; and what of that cannot be had."""

from __future__ import annotations

import contextlib
import os
import re
import resource
import shlex
import shutil
from typing import NamedTuple

from ...findings import Finding, FindingData
from ...look import AfterStop, User
from ..files import disk
from ..node import Node
from ..processes.probe import Look
from . import kept_environment, logind
from .kept_environment import Environment
from .program import Setting, variables_of

_OF_A_SESSION = re.compile(
    r"(SSH|SUDO|XDG_SESSION|LISTEN|WATCHDOG|MEMORY_PRESSURE|_SYSTEMCTL|_?ANSIBLE)_\w+|XDG_(RUNTIME_DIR|SEAT|VTNR)"
    r"|DBUS_SESSION_BUS_ADDRESS|DISPLAY|TMUX\w*|STY|(OLD)?PWD|SHLVL|_"
    r"|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|SYSTEMD_EXEC_PID|MAINPID"
)
"""Variables that speak of one login or one start, and mean nothing after it."""
_OF_THE_USER = ("HOME", "USER", "LOGNAME", "SHELL", "MAIL", "PATH")
_STEERS_ROOT = re.compile(
    r"(LD|BASH|GLIBC)_\w+|BASH_FUNC_.*|(PYTHON|PERL|RUBY|NODE_)\w*|ENV|IFS|CDPATH|(SHELL|BASH)OPTS|PS4|ZDOTDIR"
    r"|GCONV_PATH|LOCPATH|NLSPATH|HOSTALIASES|TMPDIR"
)
"""Variables by which the service's user could have its own code run by root's shell. sudo withholds them too."""
_AGENT = re.compile(r"(?:^|\s+)-(?:javaagent:|agentlib:|agentpath:|Xrun)\S*")
"""An option that keeps Java from starting if it is given twice. A script may append it to what it inherits."""

_SU = re.compile(r"(?<![\w.-])(su|runuser)\s")
_CHANGES_USER = re.compile(
    r"(?<![\w.-])(su|runuser|setpriv|start-stop-daemon|daemonize|chpst|gosu|su-exec|(s6-)?setuidgid|jsvc|doas)\s"
    r"|(?<![\w.-])(sudo|daemon|chroot)\s[^\n;|]*?(?<!\S)(-[A-Za-z]*u|--user)"
)
_DELEGATES = re.compile(
    r"(?<![\w.-])(systemctl|systemd-run|supervisorctl|monit|initctl|podman|docker|docker-compose|sv|svc|s6-svc)\s"
    r"|(?<![\w.-])service\s+\S+\s+(re)?start"
)
_SAYS_NOTHING = re.compile(r"(?:^|\s)#.*|\becho\s[^\n;|&]*")
_NAMED = re.compile(r"[\w./+-]*/[\w.+-]+")
_CAP_SYS_RESOURCE = 1 << 24
_SCRIPTS = 20
_SCRIPT_BYTES = 262144
_WANTS_ROOT = re.compile(
    r"^(su|sudo|runuser|setpriv|start-stop-daemon|chown)\b|not permitted|superuser"
    r"|\b(must|needs?|only|requires?|as)\b.{0,30}(?<!/)\broot\b",
    re.IGNORECASE | re.MULTILINE,
)


class Launch(NamedTuple):
    """As which ``user`` a command is run (None: as the login), and in which ``setting`` (None: the login's).

    ``scope`` names the service, if what the command leaves behind is to live outside the login's control group. With
    ``opens_session`` it leaves only after its start: outside a session, su opens one, which may take it along.
    """

    user: User | None = None
    setting: Setting | None = None
    scope: str | None = None
    opens_session: bool = False


def launch_for_start(node: Node, user: User | None, as_login: bool = False) -> Launch:
    """How to run the start command of a service that ran as ``user``; ``as_login``: even if that user might."""
    if node.manager.start_ends:
        return Launch(scope=node.service.name if node.manager.start_leaves_a_monitor else None)
    left, scripts = kept_environment.recall(node), _scripts(node.manager.start)
    as_user = not as_login and _user_starts_it(node, left, scripts)
    setting = _setting(left, user, as_user, scripts) if left else None
    return Launch(user if as_user else None, setting, node.service.name, as_login or bool(_SU.search(scripts)))


def launch_for_stop(node: Node, user: User | None) -> Launch:
    """How to run the stop command: as the login, with the service's variables, which its script may need as well."""
    left = None if node.manager.start_ends else kept_environment.recall(node)
    if left is None:
        return Launch()
    return Launch(setting=Setting(_setting(left, user, False, _scripts(node.manager.stop)).environment))


def wants_root(node: Node, launch: Launch, printed: str | None) -> bool:
    """Whether a start that was taken to be its user's has failed for that. ``printed`` is None if it could not run."""
    guessed = not node.manager.starts_as_caller and not _is_login(launch.user)
    return guessed and (printed is None or bool(_WANTS_ROOT.search(printed)))


def _is_login(user: User | None) -> bool:
    return user is None or user["uid"] == os.geteuid()


def _user_starts_it(node: Node, left: Environment | None, scripts: str) -> bool:
    """Whether the start command is for the service's user, and not one for root that finds that user by itself."""
    if node.manager.starts_as_caller:
        return True
    return left is not None and left.own_pid_file and not (_CHANGES_USER.search(scripts) or _DELEGATES.search(scripts))


def _scripts(command: list[str]) -> str:
    """The text of a command and of the scripts that it names, and that these name, without comments and messages."""
    texts = [("/", " ".join([shutil.which(command[0]) or command[0], *command[1:], ""]))] if command else []
    read: set[str] = set()
    for folder, text in texts:
        for name in _NAMED.findall(text):
            # A script finds its neighbours by a variable, of which only the end is here.
            for path in (name, os.path.join(folder, os.path.basename(name))):
                if os.path.isabs(path) and path not in read and len(texts) <= _SCRIPTS:
                    read.add(path)
                    texts += [(os.path.dirname(path), script) for script in _script(path)]
    return "\n".join(text for _folder, text in texts)


def _script(path: str) -> list[str]:
    """The text of the file, if it is a script or a part of one."""
    if path.startswith(("/proc/", "/sys/", "/dev/")):
        return []
    is_script = disk.peek(path, 2) == "#!" or path.endswith((".sh", "functions"))
    return [_SAYS_NOTHING.sub("", text)] if is_script and (text := disk.peek(path, _SCRIPT_BYTES)) else []


def _setting(left: Environment, user: User | None, as_user: bool, scripts: str) -> Setting:
    had = {name: _AGENT.sub("", value) for name, value in _lasting(left.setting.environment).items()}
    # The client of another manager may find that by the login's variables.
    delegates = not as_user and bool(_DELEGATES.search(scripts))
    own = dict(os.environ) if delegates else _lasting(dict(os.environ))
    if as_user or (_is_login(user) and not delegates):
        # A process without a PATH was started with an emptied environment, and does not show what its script needs.
        lent = {**own, **(variables_of(user["uid"]) if user else {})}
        return left.setting._replace(environment=had if "PATH" in had else {**lent, **had})
    environment = {**own, **{name: had[name] for name in had if not (_steers_root(name) or name in _OF_THE_USER)}}
    folders = f"{own.get('PATH', os.defpath)}:{had.get('PATH', '')}".split(":")
    environment["PATH"] = ":".join(dict.fromkeys(filter(os.path.isabs, folders)))
    return left.setting._replace(environment=environment)


def _lasting(environment: dict[str, str]) -> dict[str, str]:
    return {name: value for name, value in environment.items() if not _OF_A_SESSION.fullmatch(name)}


def _steers_root(name: str) -> bool:
    return bool(_STEERS_ROOT.fullmatch(name))


def predict_stop(node: Node, probe: Look) -> AfterStop:
    """What the manager predicts of a stop, with what a start from this login adds to that: ``not_carried``."""
    found = node.manager.after_stop()
    why_not = found["why_not_startable"] or _why_not(node)
    return {**found, "why_not_startable": why_not, "not_carried": _not_carried(node, probe)}


def _why_not(node: Node) -> FindingData | None:
    """Set if the service would end with the login that starts it."""
    if node.manager.start_ends or logind.can_leave_login() or not logind.ends_at_logout(os.getpid()):
        return None
    if _DELEGATES.search(_scripts(node.manager.start)):
        return None
    user = logind.user_name(os.geteuid())
    found = (
        f"{node.service.name} would end when Ansible logs out: logind has KillUserProcesses, and {user} has no"
        " systemd of its own to start it in."
    )
    do = f"Let Ansible become root, or run on the node: loginctl enable-linger {shlex.quote(user)}."
    return Finding("probe-blind", found, do).as_advice()


def _not_carried(node: Node, probe: Look) -> list[str]:
    """What the running service has, and a start by the collection does not give it. Names no value of a variable."""
    pid = probe.main
    left = None if node.manager.start_ends else kept_environment.of_service(node, probe)
    scripts = _scripts(node.manager.start) if left else ""
    if pid is None or left is None or _DELEGATES.search(scripts):
        return []
    had = left.setting.environment
    lost = [f"the Java agent in {name}" for name in sorted(had) if _AGENT.search(had[name])]
    if not _is_login(node.processes.user(pid)) and not _user_starts_it(node, left, scripts):
        withheld = "".join(f", and {name}" for name in sorted(had) if _steers_root(name))
        lost.append(f"the variables and limits that its start command resets when it changes the user{withheld}")
    if not _capabilities(os.getpid(), "CapEff") & _CAP_SYS_RESOURCE:
        lost += [
            f"its limit of {kept_environment.LIMIT_NAMES[which]}, which is above this login's"
            for which, soft, _hard in left.setting.limits
            if _is_above(soft, resource.getrlimit(which)[1])
        ]
    if _capabilities(pid, "CapAmb"):
        lost.append("its capabilities")
    with contextlib.suppress(OSError):  # it has ended
        if os.getpriority(os.PRIO_PROCESS, pid) != os.getpriority(os.PRIO_PROCESS, 0):
            lost.append("its nice value")
        if os.readlink(f"/proc/{pid}/ns/mnt") != os.readlink("/proc/self/ns/mnt"):
            lost.append("its own mounts")
    return lost + _of_its_group(logind.control_group_of(pid))


def _capabilities(pid: int, kind: str) -> int:
    found = re.search(rf"^{kind}:\s*(\w+)", kept_environment.read_proc_file(pid, "status"), re.MULTILINE)
    return int(found[1], 16) if found else 0


def _is_above(limit: int, other: int) -> bool:
    return other != resource.RLIM_INFINITY and (limit == resource.RLIM_INFINITY or limit > other)


def _of_its_group(group: str) -> list[str]:
    names = ("memory.max", "cpu.max") if group != logind.control_group_of(os.getpid()) else ()
    return [f"{name} of its control group" for name in names if disk.peek(f"/sys/fs/cgroup{group}/{name}", 1).isdigit()]
