# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gather facts about a node. Nothing here writes."""

from __future__ import annotations

import base64
import contextlib
import json
import os
import platform
import shlex
import shutil
import time

from ..findings import NOTE, FindingData
from ..refusal import Refusal
from ..serving_state import Serving, ServingSigns, judge_serving
from ..snapshot import (
    ChangedConfigFile,
    ConfigFiles,
    HealthCheckResult,
    HoldMarker,
    LastConfigChange,
    LastConfigSwitch,
    NodeInfo,
    PreMigrationFiles,
    ProcessSnapshot,
    TimelockReachability,
)
from . import staging
from .commands.launch import predict_stop_consequences
from .failed_start.kinds import name_cause
from .failed_start.restarts import estimate_restarts
from .files import disk, hold, switching
from .files.epoch import read_epoch
from .files.names import Beside
from .installation import inspect_installation
from .moved_link import check_release_link_not_moved
from .node import LocalNode
from .processes.java import list_proxy_and_dns_options
from .processes.port_holders import describe_port_holders
from .processes.probe import Look
from .service import Service
from .serving import Evidence, weigh_evidence


def look(
    node: LocalNode,
    library_paths: list[str],
    required_files: list[str],
    timelock: dict | None = None,
    log_path: str = "",
) -> NodeInfo:
    """The result of node_info. Raises Refusal where it cannot look, or the service could not be stopped or started."""
    if node.service.manager == "command":
        _require_commands(node.service)
    marker = hold.read_marker(node.install)
    seen = node.probe.look(marker["seen"] if marker else None)
    record = switching.read_record(node.install)
    kept = hold.read_kept(node.install, marker["sha256"]) if marker else None
    process = node.probe.describe(seen)
    health = node.probe.health(seen)
    holders, lost = node.probe.port_holders(seen), node.probe.lost_ports(seen)
    noted = marker or switching.kept_sight(node.install, seen.running)
    before = noted["seen"] if noted else process
    installation = inspect_installation(node, seen, library_paths, required_files)
    version = node.service.atlasdb_version or (installation["atlasdb_version"] or {}).get("version") or ""
    evidence = weigh_evidence(node, seen, health, log_path, version) if seen.running else Evidence()
    obstacle = evidence.obstacle or _describe_missing_ports(node, seen, process)
    signs = ServingSigns(
        is_running=seen.running,
        manager_state=seen.state.words,
        is_suspended=bool(process.get("suspended")),
        named_ports=node.service.ports,
        own_ports=process["listening_own"],
        listens_anywhere=process["listening_anywhere"],
        is_port_in_use=bool(set(process["listening"]) - set(lost)),
        obstacle=obstacle,
        health=health,
    )
    last_change = None
    with contextlib.suppress(Refusal):  # A kept file that cannot be read costs only the patch.
        last_change = _read_last_change(node, record, marker, installation["files"])
    return {
        **installation,
        "kept_content_b64": base64.b64encode(kept).decode() if kept is not None else None,
        "embedded": _embedded(node),
        "last_change": last_change,
        "hold": marker,
        "hold_intact": marker is not None and _holds(node, marker, seen),
        "hold_undone": marker is not None and hold.is_original(node.install, marker),
        "restarted_while_held": marker is not None and node.probe.is_restarted(seen, marker["seen"]),
        "seen_before": bool(before["pids"]),
        "staged": staging.read_about(node.install),
        "switched": switching.public(record),
        "as_switched": switching.is_done(node.install, record, (switching.SWITCHED,), None),
        "epoch": read_epoch(node.install),
        "process": {
            **process,
            "main": seen.main,
            "running": seen.running,
            "connected_others": node.probe.connected_others(seen),
            "older_than_file": node.probe.is_older(seen, disk.changed_at(node.install.path)),
            "started_at": node.probe.started_at(seen),
            "port_holders": holders,
            "lost_ports": lost,
        },
        "start_timeout": node.service.start_timeout,
        "coming": seen.state.coming,
        "clock": time.time(),
        "objections": node.probe.objections(seen) + _of_moved_link(node, seen),
        "start_command": _how_to_start(node),
        "manager_state": seen.state.words,
        **predict_stop_consequences(node, seen),
        "health": health,
        "answered": evidence.answered,
        "obstacle": obstacle,
        **_course(node, seen, judge_serving(signs), health, log_path, bool(not marker or seen.running or holders)),
        "reach": _reach(node, seen, marker or record, timelock) if timelock else None,
        "python": platform.python_version(),
    }


def resolve_as_service(node: LocalNode, endpoints: list[str]) -> list[str]:
    """Return each ``ip:port`` to which the service would connect for these ``host:port``."""
    # A node compiles what it imports at each call, and few calls ask this.
    from .commands.as_service import resolve_hosts_as_service

    marker = hold.read_marker(node.install)
    return sorted(resolve_hosts_as_service(node, node.probe.look(marker["seen"] if marker else None), endpoints))


def _describe_missing_ports(node: LocalNode, seen: Look, process: ProcessSnapshot) -> str | None:
    """Return the obstacle of a running process that has none of the ports that the service had before its stop."""
    began = node.probe.started_at(seen)
    if began is None or process["listening_anywhere"] or not node.usual_ports:
        return None
    # A service that has served with its file, and is past its start, may have given up its ports.
    change = (switching.read_record(node.install) or {}).get("change")
    if began < time.time() - node.service.start_timeout and (not change or change["served"]):
        return None
    return f"it does not listen on port {', '.join(map(str, node.usual_ports))}, which it used before the stop"


def _course(
    node: LocalNode,
    seen: Look,
    serving: Serving,
    health: HealthCheckResult | None,
    log_path: str,
    is_told: bool,
) -> NodeInfo:
    """``cause``, why the node does not serve, if it ``is_told``; how its last process ``ended``; and its restarts."""
    restarts, began = estimate_restarts(node, seen, log_path)
    course: NodeInfo = {"restarts": restarts, "restarted_at": began if restarts else None}
    if serving.is_proved_to_serve or not is_told:
        return {**course, "cause": None, "ended": seen.state.ended.words if seen.state.ended else None}
    from .failed_start.cause import (
        StartDiagnoser,  # A node compiles what it imports at each call, and most nodes serve.
    )

    cause = StartDiagnoser(node, log_path)
    cause.observe_processes(seen)
    # Where the manager restarts it, an earlier process has logged why.
    told = cause.diagnose(seen, began=0.0 if seen.state.restarts else began or 0.0)
    taken = describe_port_holders(node.probe.port_holders(seen))
    kind, line = told.choose_cause(name_cause(serving, health), taken)
    what = f"{serving.reason}, and {taken}" if taken else serving.reason
    evidence = f"{node.service.name} does not serve: {what}. {told.evidence}"
    return {**course, "cause": {"kind": kind, "line": line, "evidence": evidence}, "ended": told.ended or None}


def _of_moved_link(node: LocalNode, seen: Look) -> list[FindingData]:
    """It is not grave: the operator may go on with the new release, and once that runs the old hold does not matter."""
    moved = None if seen.running else check_release_link_not_moved(node, None)
    return [moved.copy_with(kind=NOTE).as_stop_check_entry()] if moved else []


def _how_to_start(node: LocalNode) -> str:
    """The arguments of the inventory's own commands may hold a secret."""
    if node.service.manager_command:
        return f"run atlasdb_manager_command with start {shlex.quote(node.service.unit)}"
    return "run atlasdb_start_command" if node.service.start_command else shlex.join(node.manager.start)


def _reach(
    node: LocalNode, seen: Look, marker: HoldMarker | LastConfigSwitch | None, timelock: dict
) -> TimelockReachability:
    # A node compiles what it imports at each call, and the last reading and the status do not try TimeLock.
    from .commands.as_service import ExecutionContext
    from .tls.reach import check_timelock_access

    settings = json.loads(timelock["ssl_json"])
    found = check_timelock_access(
        ExecutionContext.from_probe(node, seen, marker), timelock["servers"], settings, timelock["connect"]
    )
    return {**found, "detours": list_proxy_and_dns_options(node.processes, seen.pids)}


def _require_commands(service: Service) -> None:
    """Check the commands now. Otherwise a missing one shows only with the node stopped and the store invalidated."""
    for option in ("start_command", "stop_command", "pid_file"):
        if not getattr(service, option):
            found = f"atlasdb_{option} is not set. The service manager 'command' needs it."
            raise Refusal("probe-blind", found, f"Set atlasdb_{option}, or correct atlasdb_service_manager.")
    for option, (program, *_arguments) in (
        ("start_command", service.start_command),
        ("stop_command", service.stop_command),
    ):
        # Commands run in the root folder, so a relative path starts there.
        path = os.path.join("/", program) if "/" in program else program
        if shutil.which(path):
            continue
        # A command for a shell may begin with PASSWORD=secret.
        name = program.partition("=")[0]
        if shutil.which(path, mode=os.F_OK):
            do = "Make it executable for Ansible's user."
            raise Refusal("probe-blind", f"The program {name} of atlasdb_{option} is not executable.", do)
        do = f"Correct atlasdb_{option}. If it needs a shell, write it as /bin/sh -c 'COMMAND'."
        raise Refusal("probe-blind", f"The program {name} is missing on this node.", do)


def _holds(node: LocalNode, marker: HoldMarker, seen: Look) -> bool:
    """Whether the hold is intact, or was interrupted before it was in place and the original service still runs."""
    if hold.is_intact(node.install, marker):
        return True
    return hold.is_original(node.install, marker) and bool(node.probe.of_before(seen.processes, marker["seen"]))


def _embedded(node: LocalNode) -> PreMigrationFiles | None:
    """The kept files from before the node's last switch to TimeLock; None if there was no such switch."""
    record = switching.read_record(node.install)
    if not record or not record.get("embedded"):
        return None
    install, runtime = record["embedded"]["install"], record["embedded"]["runtime"]
    return {"install_b64": _kept(node.install, install), "runtime_b64": _kept(node.runtime, runtime)}


def _read_last_change(
    node: LocalNode, record: LastConfigSwitch | None, marker: HoldMarker | None, files: ConfigFiles
) -> LastConfigChange | None:
    """Return the files before and after the last change that a run has made, once the node has served with it.

    A file that somebody has edited since is left out, since the edit is no part of the run's change.
    """
    change = record.get("change") if record else None
    if not change or not change["served"]:
        return None
    contents = []
    if (marker or files["install"])["sha256"] == record["sha256"] or record.get("rewritten"):
        install = _kept(node.install, marker["sha256"]) if marker else files["install"]["content_b64"]
        contents.append((node.install, change["before"]["install"], install))
    if files["runtime"] and change["runtime"]:
        # Another service that has changed the same file since has kept what it found, and has a patch of its own.
        is_own = files["runtime"]["sha256"] in (change["runtime"], change["before"]["runtime"])
        runtime = files["runtime"]["content_b64"] if is_own else _kept(node.runtime, change["runtime"])
        contents.append((node.runtime, change["before"]["runtime"], runtime))
    changed: list[ChangedConfigFile] = []
    for beside, sha256, after in contents:
        before = _kept(beside, sha256)
        if before is not None and after is not None and before != after:
            changed.append({"path": beside.path, "before_b64": before, "after_b64": after})
    return {"run_id": change["run_id"], "files": changed}


def _kept(beside: Beside | None, sha256: str | None) -> str | None:
    content = disk.read(beside.kept(sha256)) if beside is not None and sha256 else None
    return base64.b64encode(content).decode() if content is not None else None
