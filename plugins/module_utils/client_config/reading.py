# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a service's configuration files say: namespace, store, and where its timestamps come from."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field, replace

from ..findings import Finding
from ..node.files.names import is_hold
from ..refusal import Refusal
from ..snapshot import ServicePostgresSettings, SharedServiceSettings
from ..timelock.servers import majority
from ..voters import LeaderBlock
from .blocks import Block, find_install, find_runtime
from .documents import Mapping, at, is_placeholder, parse
from .java_options import apply_java_options, check_java_options
from .known_keys import INSTALL_KEYS, RUNTIME_KEYS, check_keys_recursively
from .leader_block import read_leader_block
from .logins import login_of
from .namespaces import namespace_of
from .service_route import read_service_postgres_settings
from .start_needs import StartNeeds, read_start_needs
from .store_address import store_address
from .store_settings import drop_repeated
from .values import mapping_of, text_of, texts_of
from .versions import RUNTIME_ALONE_SWITCHES, parse_version

EMBEDDED = "embedded"
LEADER = "leader"
REMOTE = "remote"
TIMELOCK = "timelock"
HELD = "held"

FILE_NAMES = ("The file", "The runtime file")


@dataclass(frozen=True)
class ConfiguredTimelock:
    """The TimeLock that a configuration names. ``shape`` is ``install`` or ``runtime``: which file's list of
    servers counts.
    """

    servers: list
    client: str | None
    shape: str


@dataclass(frozen=True)
class ClientConfig:
    """One node's configuration.

    ``mode`` is EMBEDDED (no block at all), LEADER (embedded, with a leader block), REMOTE (another service's
    timestamps), TIMELOCK, HELD (the file is this collection's hold) or None where the file does not say. ``root`` and
    ``runtime_root`` are JSON pointers, ``runtime_in`` is ``install`` or ``runtime``: the file that the runtime block
    stands in. ``namespace`` is the effective one. ``login`` is the one in the file. ``kvs`` is the modules' option: it
    may have another login, and it holds the password. If it is None, a problem says why. ``harmless_keys`` would be
    problems if the operator had not declared them harmless. ``quorum``: so many nodes must be up before one of them
    gives out timestamps. ``punch_interval``: ``punchIntervalMillis`` as it is written there, or None. ``problems`` hold
    no secret. ``leader_count`` and ``quorum`` are 0 if placeholders hide them. ``remarks`` are sentences on keys that
    the collection does not follow, and that cannot lead to another store.
    """

    mode: str | None = None
    root: str | None = None
    runtime_root: str | None = None
    runtime_in: str | None = None
    namespace: str | None = None
    namespace_explicit: bool = False
    store: str | None = None
    login: str | None = None
    kvs: dict | None = field(default=None, repr=False)
    way: ServicePostgresSettings | None = None
    start_needs: StartNeeds = field(default=StartNeeds(), repr=False)
    harmless_keys: list = field(default_factory=list)
    remarks: list[str] = field(default_factory=list)
    timelock: ConfiguredTimelock | None = None
    leader_count: int = 0
    quorum: int = 1
    local_server: str | None = field(default=None, repr=False)
    leader_block: LeaderBlock | None = None
    punch_interval: str | None = None
    remote_timestamp_servers: list = field(default_factory=list)
    problems: list[Finding] = field(default_factory=list)

    def shared(self) -> SharedServiceSettings:
        """What the nodes of one service must agree on, without secrets and without what belongs to a single node."""
        other = (
            "password", "service_login", "service_user", "service_settings", "ca_path", "client_cert", "client_key",
        )  # fmt: skip
        kvs = {key: value for key, value in self.kvs.items() if key not in other} if self.kvs else None
        if kvs:  # Each node may list its nearest host first.
            kvs["hosts"] = sorted({host.lower() for host in kvs["hosts"]})
        return {
            "namespace": self.namespace,
            "store": self.store,
            "kvs": kvs,
            # This is kept outside kvs, because a fence changes the user on the move to TimeLock.
            "service_user": (self.kvs or {}).get("service_user"),
            "mode": self.mode,
            "leader_count": self.leader_count,
            "remote_timestamp_servers": sorted(self.remote_timestamp_servers),
            "timelock_servers": sorted(self.timelock.servers) if self.timelock else [],
            "timelock_client": self.timelock.client if self.timelock else None,
        }


def read_config(
    install_text: str,
    runtime_text: str | None = None,
    *,
    root: str | None = None,
    runtime_root: str | None = None,
    overrides: dict | None = None,
    version: str | None = None,
    harmless_keys: Collection[str] = (),
    java_options: Collection[str] = (),
    names: tuple[str, str] = FILE_NAMES,
) -> ClientConfig:
    """What the files of one node say. Never raises for what a file holds: see ``problems``.

    ``runtime_text`` is None where the service has one file. Without ``root`` and ``runtime_root`` the blocks are looked
    for. ``overrides`` replaces single keys of ``kvs``. ``version`` is the AtlasDB client's, where known: before 0.75.0
    a runtime block alone leaves a service embedded. ``harmless_keys`` are otherwise refused keys that the operator
    allows. ``java_options`` are the names of the running service's Java options. ``names`` is what problems call the
    two files.
    """
    if is_hold(install_text.encode(errors="replace")):
        return ClientConfig(mode=HELD)

    def read(options: Collection[str]) -> ClientConfig:
        found = {"problems": []}
        try:
            texts, where = (install_text, runtime_text), (root, runtime_root)
            _read(found, texts, names, *where, overrides or {}, version, harmless_keys, options)
        except Refusal as refusal:
            if refusal.code == "controller-requirements":
                raise
            found["problems"].append(refusal.copy_with())
        found["problems"] = drop_repeated(found["problems"])
        return ClientConfig(**found)

    config = read(java_options)
    return _explained(config, read(()), java_options) if java_options else config


def _explained(running: ClientConfig, of_files: ClientConfig, names: Collection[str]) -> ClientConfig:
    """``running`` with a label on each problem that the Java options ``names`` cause.

    ``running`` was read with the options, and ``of_files`` without them.
    """
    by_options = f"With the Java options ({', '.join(names)})"
    without_options = {problem.found for problem in of_files.problems}
    problems = [
        problem
        if problem.found in without_options or any(name in problem.found for name in names)
        else problem.copy_with(found=f"{by_options}: {problem.found}")
        for problem in running.problems
    ]
    if None in (running.namespace, of_files.namespace) or running.namespace == of_files.namespace:
        return replace(running, problems=problems)
    found = f"{by_options} the namespace is {running.namespace}, but the file says {of_files.namespace}."
    do = "Write the right namespace into every node's file, and start the nodes without the option."
    return replace(running, kvs=None, problems=[*problems, Finding("config-invalid", found, do)])


def _read(found: dict, texts, names, root, runtime_root, overrides, version, harmless_keys, java_options) -> None:
    document = parse(texts[0], names[0])
    block = find_install(document, root)
    options = [name for name in java_options if name not in harmless_keys]
    install = apply_java_options(block.node, block.pointer, options)
    found["root"] = block.pointer
    runtime = _runtime(found, document, texts[1], names[1], runtime_root)
    in_file = [block.pointer]
    if runtime and found["runtime_in"] == "install":
        runtime = apply_java_options(runtime, found["runtime_root"], options)
        in_file.append(found["runtime_root"])
    found["mode"] = _mode(found, install, runtime, version)
    if leader := mapping_of(install, "leader", "leader"):
        found["leader_block"] = read_leader_block(leader, [*java_options, *harmless_keys])
    kvs = mapping_of(install, "keyValueService", "keyValueService")
    if kvs is None:
        raise Refusal("config-invalid", f"The AtlasDB block at {block.pointer} has no keyValueService{at(block.node)}.")
    found["store"] = text_of(kvs, "type", "keyValueService")
    of_runtime = mapping_of(runtime, "keyValueService", "the runtime keyValueService") if runtime else None
    found["login"] = login_of(kvs, of_runtime)
    namespace = namespace_of(install, overrides)
    found.update(namespace=namespace.name, namespace_explicit=namespace.explicit)
    found["problems"] += namespace.problems
    address = store_address(kvs, of_runtime, namespace.name or namespace.problems[0], overrides, version)
    found["problems"] += address.problems
    found["punch_interval"] = text_of(install, "punchIntervalMillis", "the AtlasDB block")
    against = [
        *check_keys_recursively(install, INSTALL_KEYS, version),
        *(check_keys_recursively(runtime, RUNTIME_KEYS, version) if runtime else ()),
        *address.objections,
        *check_java_options(options, in_file, found["store"]),
    ]
    found["harmless_keys"] = [one.key for one in against if one.key in harmless_keys]
    found["harmless_keys"] += [name for name in java_options if name in harmless_keys]
    unsettled = [one for one in against if one.key not in harmless_keys and not one.is_settled_by_overrides(overrides)]
    found["remarks"] = [one.problem.found for one in unsettled if not one.problem.is_refusal]
    open_ = [one.problem for one in unsettled if one.problem.is_refusal]
    found["problems"] += open_
    found["kvs"] = None if open_ else address.kvs
    if found["kvs"]:
        found["way"] = read_service_postgres_settings(kvs, of_runtime, version)
        found["start_needs"] = read_start_needs(document.root, install, kvs, of_runtime, version)


def _runtime(found: dict, document, runtime_text, name, runtime_root) -> Mapping | None:
    separate = runtime_text is not None
    block: Block | None = find_runtime(parse(runtime_text, name) if separate else document, runtime_root, separate)
    if block is None:
        return None
    found.update(runtime_root=block.pointer, runtime_in="runtime" if separate else "install")
    return block.node


def _quorum(leader: Mapping, leader_count: int) -> int:
    """The ``quorumSize`` of a leader block, or else a majority of its leaders (LeaderConfig); 0 if neither is known."""
    said = text_of(leader, "quorumSize", "leader.quorumSize") or ""
    return int(said) if said.isdecimal() and said.isascii() else leader_count and majority(leader_count)


def _mode(found: dict, install: Mapping, runtime: Mapping | None, version: str | None) -> str:
    """The timestamp source, chosen in the client's own order (DefaultLockAndTimestampServiceFactory, 0.1175.0).

    Settings with which the client would not start are added to the problems.
    """
    leader = mapping_of(install, "leader", "leader")
    timestamp = mapping_of(install, "timestamp", "timestamp")
    lock = mapping_of(install, "lock", "lock")
    timelock = mapping_of(install, "timelock", "timelock")
    switch = mapping_of(runtime, "timelockRuntime", "timelockRuntime") if runtime else None
    alone = not version or parse_version(version) >= RUNTIME_ALONE_SWITCHES
    remote = timestamp is not None or lock is not None

    def objects(when: bool, sentence: str, block: Mapping | None) -> None:
        if when:
            do = "Find out where the service really gets its timestamps, and make the node's file say only that."
            found["problems"].append(Finding("config-invalid", f"{sentence}{at(block)}.", do))

    objects(leader is not None and remote, "The file has both a leader and a lock or timestamp block", leader)
    objects(leader is not None and timelock is not None, "The file has both a leader and a timelock block", timelock)
    objects(remote and timelock is not None, "The file has a timelock and a lock or timestamp block", timelock)
    objects(
        remote and None in (timestamp, lock),
        "The file has only one of the blocks lock and timestamp; AtlasDB needs both or neither",
        timestamp or lock,
    )
    objects(
        (leader is not None or remote) and switch is not None and alone,
        "The configuration has both timelockRuntime and a leader, lock or timestamp block",
        switch,
    )
    if leader is not None:
        leaders = set(texts_of(leader, "leaders", "leader"))
        objects(not leaders, "The leader block names no leaders", leader)
        found["leader_count"] = 0 if is_placeholder(leader.get("leaders")) else len(leaders)
        found["quorum"] = _quorum(leader, found["leader_count"])
        local_server = text_of(leader, "localServer", "leader")
        found["local_server"] = None if "${" in (local_server or "") else local_server
        return LEADER
    if remote:
        blocks = [(block, name) for block, name in ((timestamp, "timestamp"), (lock, "lock")) if block is not None]
        servers = [server for block, name in blocks for server in texts_of(block, "servers", name)]
        found["remote_timestamp_servers"] = list(dict.fromkeys(servers))
        named = ", ".join(found["remote_timestamp_servers"]) or "no server"
        sentence = f"The service takes its timestamps from {named}."
        found["problems"].append(Finding("config-remote-timestamps", sentence))
        return REMOTE
    if timelock is None and not (switch is not None and alone):
        return EMBEDDED
    client = text_of(timelock, "client", "timelock") if timelock is not None else None
    source, shape = (switch, "runtime") if switch is not None else (timelock, "install")
    listed = mapping_of(source, "serversList", "serversList")
    servers = texts_of(listed, "servers", "serversList") if listed is not None else []
    found["timelock"] = ConfiguredTimelock(servers, client, shape)
    if not servers:
        do = "Add the servers there" + ("." if runtime else ", or name their file in atlasdb_runtime_config_path.")
        said = f"The configuration is for TimeLock, but names no server{at(source)}."
        found["problems"].append(Finding("config-invalid", said, do))
    return TIMELOCK
