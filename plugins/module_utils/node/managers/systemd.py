# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service that is a unit of systemd: the system's, or a user's."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import shlex
from dataclasses import replace

from ...findings import NOTE, REFUSAL, WOULD_NOT_START, Finding
from ...refusal import Refusal
from ...snapshot import ProcessSnapshot, ServiceManagerFacts, StopConsequences
from ..commands import logind
from ..files import disk
from ..processes.procfs import Processes
from ..service import Service
from . import command_lines, engine
from .client import ManagerCli
from .command_lines import ContainerTarget
from .interface import LOGGED, Ending, Manager, State, ended_by, report_slip

UNIT_FOLDER = "/etc/systemd/system"
CONTROL_FOLDER = "/run/systemd/system.control"
_DROP_IN = "atlasdb-timelock-hold.conf"
_OPTIONS = ["--no-pager", "--no-ask-password"]
_LINGERING = "/var/lib/systemd/linger"
# The names that systemd.unit(5) allows, without a leading dash, which systemctl would read as an option.
_UNIT = re.compile(r"[A-Za-z0-9:_.@\\][A-Za-z0-9:_.@\\-]*")
_OTHER_KINDS = (
    ".automount", ".device", ".mount", ".path", ".scope", ".slice", ".socket", ".swap", ".target", ".timer",
)  # fmt: skip
_PULLED_IN = ("RequiredBy", "BoundBy", "WantedBy")
_AT_STOP = ("ExecStop", "ExecStopPost")
_AROUND = ("ExecStartPre", *_AT_STOP)
_PROPERTIES = ",".join((
    "LoadState", "ActiveState", "SubState", "MainPID", "ControlGroup", "FragmentPath", "DropInPaths", "ExecStart",
    "User", "WorkingDirectory", "Environment", "TriggeredBy", *_PULLED_IN, *_AROUND,
    "NRestarts", "Result", "ExecMainCode", "ExecMainStatus",
))  # fmt: skip
_COMING = ("activating", "reloading", "refreshing")
_ARGUMENTS = re.compile(r"argv\[\]=(.*?) ; ")
_GROUP = re.compile(r"/(?:user@(\d+)\.service/(?:[^/]+/)*?)?(?!user@)([^/]+\.service)(?:/|$)")
# These properties list the units that stop, or start, together with a unit.
_STOP_ALONG = ("RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo")
_START_ALONG = ("Requires", "BindsTo", "Wants", "Upholds")
_MAY_PROVIDE_PATHS = ("ExecStartPre", "RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths")
_AT_START = ("ExecStart", "EnvironmentFiles", "WorkingDirectory", "NeedDaemonReload", *_MAY_PROVIDE_PATHS)
# Each command and each file has a line of its own.
_REPEATED = ("Exec", "EnvironmentFiles")
_PROGRAM = re.compile(r"\{ path=(.*?) ; ")
_VARIABLES = re.compile(r"(/.*?) \(ignore_errors=(yes|no)\)")
_LISTED = re.compile(r'"((?:[^"\\]|\\.)*)"|(\S+)')

_NAME_IT = "Correct atlasdb_service_unit; systemctl list-units --type=service --all shows the names on that node."


class Systemd(Manager):
    """``container`` is the service's, if the inventory names that and not the unit; its engine is ``asked_by``."""

    start_ends = True

    def __init__(self, service: Service, processes: Processes, container: str = "", asked_by: ManagerCli | None = None):
        if not _UNIT.fullmatch(service.unit):
            raise Refusal("probe-blind", f"{service.unit!r} is not a valid name of a systemd unit.", _NAME_IT)
        if service.unit.endswith(_OTHER_KINDS):
            do = f"Correct atlasdb_service_unit. A service of that name is {service.unit}.service."
            raise Refusal("probe-blind", f"{service.unit} is a systemd unit, but not a service.", do)
        self._unit = service.unit if service.unit.endswith(".service") else service.unit + ".service"
        self._user = service.manager_user
        options = [*_OPTIONS, "--user"] if self._user else _OPTIONS
        self._client = ManagerCli([*(service.manager_command or ["systemctl"]), *options], self._user)
        account = self._client.account
        self._uid, self._gid = (account.pw_uid, account.pw_gid) if account else (os.geteuid(), os.getegid())
        self._processes = processes
        self._wanted, self._asked_by = container, asked_by
        self._failed = self._is_spent = False
        self._before: ServiceManagerFacts = {}
        self.start = self._client.build_command("start", self._unit)
        self.stop = self._client.build_command("stop", self._unit)

    def recalling(self, facts: ServiceManagerFacts) -> Manager:
        self._before = facts if facts.get("unit") == self._unit else {}
        self.starts_on_demand = self.restarts_while_held = bool(self._before.get("triggers"))
        # A timer may start the service at once, and systemd starts no socket of a service that runs.
        units = sorted([self._unit, *self._before.get("triggers", [])], key=lambda name: not name.endswith(".socket"))
        self.start = self._client.build_command("start", *units)
        return self

    @property
    def _drop_in(self) -> str:
        account = self._client.account
        folder = os.path.join(account.pw_dir, ".config/systemd/user") if account else UNIT_FOLDER
        return os.path.join(folder, f"{self._unit}.d", _DROP_IN)

    @property
    def _override(self) -> str:
        """The path in memory at which a file takes the place of the drop-in (systemd.unit(5), the load path)."""
        folder = f"/run/user/{self._uid}/systemd/user.control" if self._user else CONTROL_FOLDER
        return os.path.join(folder, f"{self._unit}.d", _DROP_IN)

    def state(self, remembered: ProcessSnapshot | None) -> State:
        found = self._show()
        if found.get("LoadState") in ("not-found", "error", "bad-setting", None):
            said = f"systemd has no usable {self._unit}: LoadState={found.get('LoadState')}."
            raise Refusal("probe-blind", said, self._where_else() or _NAME_IT)
        self._failed = found["ActiveState"] == "failed"
        main = {int(found["MainPID"])} - {0}
        group = found["ControlGroup"]
        active = found["ActiveState"] in ("active", "deactivating", *_COMING)
        # A socket, path or timer would start the held service over and over, until systemd gives up on it for good.
        # It may do so through another service, such as systemd-socket-proxyd.
        callers = {name for key in _PULLED_IN for name in _listed(found, key) if name.endswith(".service")}
        shown = [found, *(self._show("TriggeredBy", name) for name in sorted(callers))]
        triggers = [name for one in shown for name in self._triggers(one)]
        self.stop = self._client.build_command("stop", *triggers, self._unit)
        members = self._processes.in_cgroup(group) if group.strip("/") else set()
        state = State(
            words=f"{self._unit} is {found['ActiveState']} ({found['SubState']}), {found['LoadState']}",
            main=main,
            others=members,
            active=active or bool(triggers),
            coming=found["ActiveState"] in _COMING,
            # systemd believes a PIDFile that names a process outside the unit.
            hints=dict.fromkeys(main - members, f"The MainPID of {self._unit}") if group else {},
            restarts=int(found["NRestarts"]) if found.get("NRestarts", "").isdecimal() else None,
            ended=_ended(found),
        )
        state = engine.merge_container_state(state, self._container(found), self._processes)
        if not active and self._before.get("is_container"):
            state = replace(state, published=state.published or {})
        facts: ServiceManagerFacts = {
            "unit": self._unit,
            "user": self._user,
            "triggers": triggers,
            "container": self._wanted,
        }
        self._is_spent = found["SubState"] == "exited" and state.published is not None and not state.main
        return replace(state, facts={**facts, "is_container": state.published is not None})

    def _triggers(self, found: dict[str, str]) -> list[str]:
        return [name for name in _listed(found, "TriggeredBy") if self._is_up(name)]

    def _client_of(self, found: dict[str, str]) -> ContainerTarget | None:
        """What the unit runs by an engine's client. To follow a container's log is not yet to run it."""
        running = command_lines.find_service_container({int(found.get("MainPID", 0))} - {0}, self._processes)
        named = running or next(reversed(self._commands(found, "ExecStart")), None)
        if named is None or named.action == command_lines.ENDS:
            return None
        around = [one.name for one in self._commands(found, *_AROUND)]
        is_its_own = named.action == command_lines.RUNS or named.name in around
        return named._replace(configured_client=self._asked_by) if is_its_own else None

    def _commands(self, found: dict[str, str], *keys: str) -> list[ContainerTarget]:
        """Those of the unit's commands under ``keys`` that are about containers."""
        folder = found.get("WorkingDirectory", "").lstrip("!-") or "/"
        variables = dict(one.split("=", 1) for one in _listed(found, "Environment") if "=" in one)
        lines = [line.split() for key in keys for line in _ARGUMENTS.findall(found.get(key, ""))]
        named = filter(None, (command_lines.parse_container_command(line, folder, variables) for line in lines))
        return [one._replace(user=found.get("User") or self._user, configured_client=self._asked_by) for one in named]

    def _container(self, found: dict[str, str]) -> ContainerTarget | None:
        named = self._client_of(found)
        return named._replace(name=self._wanted, project=None) if named and named.project and self._wanted else named

    def client(self) -> ContainerTarget | None:
        """What the unit runs by an engine's client, if anything."""
        return self._client_of(self._show())

    def is_up(self) -> bool:
        return self._is_up(self._unit)

    def exists(self) -> bool:
        return self._show("LoadState").get("LoadState") == "loaded"

    def _where_else(self) -> str | None:
        """Advice, if the systemd of another user runs a unit of this name."""
        units = filter(None, (unit_of(pid, self._processes) for pid in self._processes.pids()))
        users = sorted({user for name, user in units if name == self._unit})
        if not users:
            return None
        if not users[0]:
            return "The service is a system unit: remove atlasdb_manager_user."
        return f"The service is a user unit: set atlasdb_manager_user: {users[0]}."

    def slips(self) -> list[Finding]:
        slips = self._of_containers()
        account = self._client.account
        if account is None or os.path.exists(os.path.join(_LINGERING, account.pw_name)):
            return slips
        found = f"The service will stop when the user {account.pw_name} logs out, because lingering is off."
        return [
            *slips,
            report_slip(found, f"Run on the node: {_format_linger_command(account.pw_name)}.", is_grave=False),
        ]

    def _of_containers(self) -> list[Finding]:
        found = self._show()
        named = self._client_of(found) if found.get("ActiveState") == "active" else None
        if named is None:
            return []
        if not self._wanted and (unclear := engine.check_container_identifiable(self._unit, named)):
            return unclear
        own = [self._wanted] if self._wanted else engine.list_container_names(named)
        stopped = {
            one
            for command in (named, *self._commands(found, *_AT_STOP))
            for one in engine.list_compose_containers(command)
        }
        return engine.check_no_other_container_stops(
            self._unit, {one for one in stopped if one.name not in own}, self._processes
        )

    def after_stop(self) -> StopConsequences:
        # An older systemd omits the properties that it does not know.
        found = self._show(",".join(("LoadState", "CanStart", "Transient", *_STOP_ALONG, *_START_ALONG, *_AT_START)))
        why_not = None
        if found.get("Transient") == "yes":
            said = f"{self._unit} is a transient unit: systemd forgets it at the stop, and cannot restart it."
            why_not = Finding("probe-blind", said, "Give the service a unit file of its own.").as_text_and_advice()
        elif found.get("CanStart") == "no":
            said = f"systemd would not start {self._unit} again: LoadState={found['LoadState']}, CanStart=no."
            unmask = shlex.join(["systemctl", "unmask", self._unit])
            do = (
                f"Run on the node: {unmask}."
                if found["LoadState"] == "masked"
                else "Correct the unit (systemctl status)."
            )
            why_not = Finding("probe-blind", said, do).as_text_and_advice()
        stopped, started = (
            {name for key in keys for name in _listed(found, key)} for keys in (_STOP_ALONG, _START_ALONG)
        )
        services = sorted(name for name in stopped - started if name.endswith(".service"))
        stay_down = [name for name in services if not self._triggers(self._show("TriggeredBy", name))]
        return {
            "why_not_startable": why_not,
            "stops_along": [name for name in stay_down if self._is_up(name)],
            "start_obstacles": [finding.as_stop_check_entry() for finding in self._find_lost_paths(found)],
        }

    def _find_lost_paths(self, found: dict[str, str]) -> list[Finding]:
        """Return a finding for each program, folder or file of variables that the unit must have, and that is gone."""
        paths = [*_PROGRAM.findall(found.get("ExecStart", "")), found.get("WorkingDirectory", "")]
        paths += [path for path, may_lack in _VARIABLES.findall(found.get("EnvironmentFiles", "")) if may_lack == "no"]
        is_sure = os.geteuid() == 0 and not any(found.get(name) for name in _MAY_PROVIDE_PATHS)
        is_sure &= found.get("NeedDaemonReload") != "yes"  # The hold reloads the unit's file.
        do = "Restore that path, or correct the unit."
        return [
            Finding(WOULD_NOT_START, f"{self._unit} needs {path}, which is gone.", do, REFUSAL if is_sure else NOTE)
            for path in paths
            if os.path.isabs(path) and not (os.path.exists(path) or glob.glob(path))
        ]

    def _is_up(self, unit: str) -> bool:
        return self._show("ActiveState", unit).get("ActiveState") in ("active", "activating", "reloading")

    def _show(self, properties: str = _PROPERTIES, unit: str | None = None) -> dict[str, str]:
        found: dict[str, str] = {}
        for line in self._call("show", "-p", properties, unit or self._unit).splitlines():
            name, _equals, value = line.partition("=")
            found[name] = f"{found[name]} {value}" if name in found and name.startswith(_REPEATED) else value
        return found

    def _call(self, *arguments: str) -> str:
        answer = self._client.run(*arguments)
        if answer.status:
            linger = f"Start that user's systemd with: {_format_linger_command(self._user)}."
            is_down = self._user and not os.path.isdir(f"/run/user/{self._uid}/systemd")
            raise self._client.build_refusal(arguments[0], answer, linger if is_down else None)
        return answer.output

    def before_start(self) -> None:
        if self._is_spent:  # it stays active after its container has ended, so a start would do nothing
            self.start = self._client.build_command("restart", self._unit)
        if self._failed or self.starts_on_demand:
            # A unit may have reached its start limit. If the reset fails, the start reports the problem.
            with contextlib.suppress(Refusal):
                self._call("reset-failed", *self._before.get("triggers", []), self._unit)

    def logs(self, since: float | None) -> dict[str, str]:
        begin = [f"--since=@{since:.3f}"] if since else []
        # With --since, --lines gives the first lines in some versions.
        unit = [f"_SYSTEMD_USER_UNIT={self._unit}", f"_UID={self._uid}"] if self._user else ["--unit", self._unit]
        options = ["--no-pager", "--quiet", "--output=cat", *(begin or ["-n", "400"]), *unit]
        logs = {LOGGED: ManagerCli(["journalctl"], "").read_output(*options)}
        with contextlib.suppress(Refusal):  # the journal is all that there is then
            found = self._show()
            # A client that has detached passes nothing on to the journal.
            if found.get("SubState") == "exited" and (named := self._container(found)):
                for name in engine.list_container_names(named)[:1]:
                    logs[f"The container {name} has printed"] = engine.read_container_log(
                        named.get_engine_client(), name, since
                    )
        return logs

    def has_barrier(self, marker: str) -> bool:
        written = disk.read(self._drop_in) == _drop_in_text(marker)
        return written and self._drop_in in _listed(self._show(), "DropInPaths")

    def install_barrier(self, marker: str) -> None:
        self._discard_override()
        self._make_folder(os.path.dirname(self._drop_in))
        disk.write(self._drop_in, _drop_in_text(marker), disk.Ownership(0o644, self._uid, self._gid))
        self._call("daemon-reload")
        if not self.has_barrier(marker):
            found = f"systemd ignores {self._drop_in}, the drop-in with which a run holds {self._unit}."
            do = f"Make systemd read that file. To see what it reads now, run: systemctl cat {shlex.quote(self._unit)}"
            raise Refusal("hold-impossible", found, do)

    def suspend_barrier(self) -> None:
        folder = os.path.dirname(self._override)
        self._make_folder(os.path.dirname(folder))
        self._make_folder(folder)
        disk.write(self._override, b"[Unit]\n", disk.Ownership(0o644, self._uid, self._gid))
        self._call("daemon-reload")
        if self._drop_in in _listed(self._show(), "DropInPaths"):
            found = f"This systemd does not let {self._override} override its drop-in."
            do = f"Make systemd read that file. To see what it reads now, run: systemctl cat {shlex.quote(self._unit)}"
            raise Refusal("config-not-writable", found, do)

    def _discard_override(self) -> None:
        if os.path.lexists(self._override):
            disk.discard(self._override)

    def _make_folder(self, folder: str) -> None:
        if os.path.isdir(folder):
            return
        if self._user:
            # As that user, who must own it, and may have laid links into the home.
            answer = ManagerCli(["mkdir"], self._user).run("-p", folder)
            if answer.status:
                raise Refusal("config-not-writable", f"{folder} cannot be created: {answer.words.strip()}.")
            return
        try:
            disk.make_folder(folder)
        except OSError as error:
            raise disk.not_writable(folder, error) from error

    def remove_barrier(self) -> bool:
        removed = disk.discard(self._drop_in)
        self._discard_override()
        with contextlib.suppress(OSError):  # the folder has other drop-ins
            disk.remove_folder(os.path.dirname(self._drop_in))
        if self._drop_in in _listed(self._show(), "DropInPaths"):
            self._call("daemon-reload")
        return removed


def unit_of(pid: int, processes: Processes) -> tuple[str, str] | None:
    """The service unit of a process, and the user whose systemd has it: empty for the system's."""
    found = next(filter(None, map(_GROUP.search, processes.cgroups(pid))), None)
    return (found[2], logind.get_user_name(int(found[1])) if found[1] else "") if found else None


def _ended(found: dict[str, str]) -> Ending | None:
    """How the main process ended. ExecMainCode is the si_code of waitid(2), and 0 while the next process runs."""
    sign = {"1": 1, "2": -1, "3": -1}.get(found.get("ExecMainCode", ""))
    if sign is None or found["SubState"] == "exited":  # that was a command, which has started the service
        return None
    return ended_by(sign * int(found["ExecMainStatus"]), found.get("Result") == "oom-kill")


def _listed(found: dict[str, str], name: str) -> list[str]:
    """The elements of a property that is a list.

    systemctl quotes an element with a backslash, such as an escaped unit name. Some older versions write the
    backslash's character code instead.
    """
    elements = _LISTED.findall(found.get(name, ""))
    return [re.sub(r"\\(.)", r"\1", quoted) or plain.replace(r"\x5c", "\\") for quoted, plain in elements]


def _drop_in_text(marker: str) -> bytes:
    return (
        "# atlasdb.timelock: keeps the service down while its node is held\n"
        f"[Unit]\nAssertPathExists=!{marker.replace('%', '%%')}\n"
    ).encode()


def _format_linger_command(user: str) -> str:
    return shlex.join(["loginctl", "enable-linger", user])
