# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The gates between two servers of a rolling restart, and the proof at its end."""

from __future__ import annotations

from ..failure_reason import describe_failure
from ..findings import CLOSED_PORT
from ..refusal import CODES, Refusal
from ..timelock import remedies
from ..timelock.servers import majority
from .look import PRESENT
from .record import SERVING
from .versions import change

_START_TIMEOUT = "timelock_server_start_timeout"
_DOES_NOT_LISTEN = (
    "Read the logs of the servers that do not listen: journalctl for their unit, and var/log in timelock_server_root."
    f" If they were still starting, raise {_START_TIMEOUT}."
)


def may_stop(name: str, url: str, urls: list[str], cluster: dict) -> None:
    """Refuse to stop the server ``name`` at ``url`` unless all other servers answer.

    ``cluster`` is a result of timelock_info for ``urls``. The gate is skipped if the others are too few for a quorum.
    """
    others = [other for other in urls if other != url]
    if len(others) < majority(len(urls)):
        return
    _require_success(cluster, f"The run did not stop {name}")
    answers = {node["url"]: node["reachable"] for node in cluster["nodes"]}
    silent = [other for other in others if not answers.get(other)]
    if silent:
        raise Refusal(
            "server-quorum",
            f"The run did not stop the server {name}, because other servers do not answer: {', '.join(silent)}.",
        )


def answers(name: str, url: str, cluster: dict) -> None:
    """Refuse unless the server ``name`` at ``url`` answered as TimeLock and as a member of this cluster."""
    _require_success(cluster, f"{name} was started, but the check of the cluster failed")
    node = next(node for node in cluster["nodes"] if node["url"] == url)
    if not node["reachable"]:
        raise Refusal("server-not-serving", f"{name} was started, but {url} {node['error']}.", _remedy(node))


def package(found: dict, checksum: str, version: str) -> None:
    """Refuse unless the package was fetched and matches the given checksum and version."""
    if found.get("error"):
        do = "Correct timelock_server_distribution, or make the file or URL that it names accessible."
        raise Refusal("server-package", f"The package could not be fetched: {found['error'].rstrip('.')}.", do)
    if checksum and found["checksum"] != checksum:
        raise Refusal(
            "server-package",
            f"The package has the checksum {found['checksum']}, but timelock_server_checksum is {checksum}.",
            "Get the package again from its supplier. If it is the right one, correct timelock_server_checksum.",
        )
    if version and found["version"] and found["version"] != version:
        raise Refusal(
            "server-package",
            f"The package has version {found['version']}, but timelock_server_version is {version}.",
            "Correct timelock_server_version, or name that version's package in timelock_server_distribution.",
        )


def outdated(look: dict, version: str, differs: bool) -> list[str]:
    """The reasons why a server must be restarted; empty if it runs with the wanted version and files.

    ``differs``: its configuration, stores or unit are to be written.
    """
    record = look["record"] or {}
    reasons = [f"{path} has changed since the server's start" for path in look["changed_files"]]
    if differs:
        reasons.append("its configuration, key store, trust store or unit must change")
    if record.get("state") != SERVING:
        reasons.append("no run has yet checked that it keeps its timestamps over a restart")
    if record.get("version") != version or look["version"] != version:
        reasons.append(f"it was last started with version {record.get('version')}")
    if not look["listening"]:
        reasons.append("it is not running")
    if changes_java(look):
        reasons.append(f"its Java changes from {look['java_in_use']} to {look['java']['home']}")
    return reasons


def changes_java(look: dict) -> bool:
    """Whether the server's next start would be with another Java than its last one."""
    return bool(look.get("java_in_use") and look["java"]) and look["java_in_use"] != look["java"]["home"]


def require_fit_java(name: str, look: dict, version: str) -> None:
    """Refuse a Java that is seen not to run the package."""
    if look.get("java_unfit"):
        java = f"{look['java']['home']} ({look['java']['version']})"
        found = f"The Java {java} on {name} cannot run TimeLock {version}: {look['java_unfit']}."
        raise Refusal("server-java-missing", found, "Set timelock_server_java_home to a Java that can.")


def may_restore(look: dict, version: str) -> bool:
    """Whether a server may get back what it serves with now, after a start of ``version`` has touched its data."""
    record = look["record"] or {}
    if not look["listening"] or look["changed_files"] or record.get("state") != SERVING:
        return False
    try:
        change(version, record["version"])
    except Refusal:
        return False
    return look["version"] == record["version"]


def refuse_failed_change(name: str, failure: dict, is_restored: bool) -> Refusal:
    """The refusal for a server that has not come back from a change, as the result ``failure`` shows."""
    left = "serves again as before the change" if is_restored else "keeps the change: it has no safe former state"
    found = f"{(failure.get('found') or describe_failure(failure)).rstrip('.')}. {name} {left}."
    return Refusal(failure["code"] if failure.get("code") in CODES else "server-not-serving", found, failure.get("do"))


def increased(before: str, cluster: dict) -> str:
    """The fresh timestamp of ``cluster``, a result of timelock_info, if it is above ``before``."""
    _require_success(cluster, "TimeLock issued no fresh timestamp")
    fresh = int(cluster["fresh_timestamp"])
    if fresh <= int(before):
        raise Refusal(
            "timelock-went-backwards",
            f"TimeLock's fresh timestamp is {fresh}, but it had already issued {before}.",
        )
    return str(fresh)


def proved(before: str, cluster: dict) -> str:
    """The fresh timestamp, if every server answers and sends its clients to the one leader as well."""
    fresh = increased(before, cluster)
    silent = [node["url"] for node in cluster["nodes"] if not node["reachable"]]
    if silent:
        raise Refusal("server-not-serving", f"These TimeLock servers do not answer: {', '.join(silent)}.")
    apart = [
        f"{node['url']} reports the leader {node['leader_seen'] or 'none'}"
        for node in cluster["nodes"]
        if node["leader_seen"] != cluster["leader"]
    ]
    if apart:
        do = "Read the servers' logs, and check that each reaches the others at their timelock_server_address."
        raise Refusal("timelock-clusters-differ", f"{cluster['leader']} is the leader, but {' and '.join(apart)}.", do)
    return fresh


def bootstrapped(looks: dict[str, dict]) -> None:
    """Refuse, with the state of each server, unless all have been restarted as not new.

    ``looks`` has a result of timelock_server_info, failed or not, for each server's name.
    """
    if all((look.get("record") or {}).get("state") == SERVING for look in looks.values()):
        return
    states = "; ".join(f"{name} {_left_with(look)}" for name, look in looks.items())
    found = f"The bootstrap of the cluster is not finished: {states}."
    if any(look.get("configured_as_new") and look["paxos"] == PRESENT for look in looks.values()):
        found += " A server with data and is-new-service: true does not start again after a crash or a reboot."
    raise Refusal("server-bootstrap-unfinished", found)


def _left_with(look: dict) -> str:
    if "listening" not in look:
        return "could not be checked"
    data = "data" if look["paxos"] == PRESENT else "no data"
    as_new = " and is-new-service: true" if look["configured_as_new"] else ""
    return f"is {'up' if look['listening'] else 'down'}, with {data}{as_new}"


def _remedy(failure: dict) -> str | None:
    """The client's remedy for ``failure``, as it holds for servers that this role starts and waits for."""
    if failure.get("concerns") == CLOSED_PORT:
        return _DOES_NOT_LISTEN
    do = failure.get("do")
    return do and do.replace(remedies.TIMEOUT_VARIABLE, _START_TIMEOUT)


def _require_success(cluster: dict, words: str) -> None:
    if "nodes" not in cluster:
        if cluster.get("code") in CODES:
            raise Refusal(cluster["code"], f"{words}: {cluster['found']}", _remedy(cluster))
        do = "Fix that error, so that the run can query the TimeLock servers."
        raise Refusal("server-quorum", f"{words}: {describe_failure(cluster)}.", do)
