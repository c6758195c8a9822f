# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The types of a node's snapshot: the data that is read about its files, processes and configuration.

``NodeSnapshot`` is the result of client_config_info, and ``NodeInfo`` in it that of node_info.

A field is as old as the release in brackets behind it, or else as its record, or else as 0.1.0. A record that is not
total may lack fields: a workload has not all that a host has, and a node keeps what an earlier release has written.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, TypedDict

from .findings import FindingData

if TYPE_CHECKING:  # a node compiles what it imports at each call
    from .proofs import Stamp


class ProcessUser(TypedDict):
    uid: int  # The effective user.
    gid: int  # The effective group.
    groups: list[int]  # The other groups.


class ProcessOrPod(TypedDict, total=False):
    """The identity of a process or of a pod."""

    pid: Any  # The number of a process, or the name of a pod.
    start: Any  # When a process began, in ticks after boot, or the UID of a pod.
    cmd0: str  # The program, without its arguments.


class SocketEndpoints(TypedDict):
    local: str  # This end of a connection, as the other one sees it: ``ip:port``.
    remote: str  # The other end.


class OtherProcessOnPort(TypedDict):
    """A process that listens on a port of the service, and is not among the service's processes. [0.5.0]"""

    port: int  # The port.
    pid: int  # The process.
    command: str  # Its command line, short and without secrets.
    is_stranger: bool  # It is proved to be another program. Any other may be a copy of the service.


class AtlasdbVersion(TypedDict, total=False):
    version: str | None  # That of the jars; None without any, or with several.
    source: str | None  # The jar whose name shows it.
    conflict: list[str]  # The versions, if there are several.
    postgres_driver: str  # The version of PostgreSQL's JDBC driver, if the same folders have exactly one. [1.2.0]


class ServiceManagerFacts(TypedDict, total=False):
    """The data that a service manager needs to find a service again after it has stopped. [0.3.0]"""

    unit: str  # The unit of systemd.
    user: str  # Whose systemd has it; empty for the system's.
    triggers: list[str]  # The sockets, paths and timers that were stopped with it.
    container: str  # The container that the inventory names.
    is_container: bool  # Whether the unit runs a container.
    maker: list[str]  # The unit, and its user, whose compose runs that container among others. [0.4.0]


class ProcessSnapshot(TypedDict, total=False):
    """A service's processes, ports and connections at one moment. The last one before a stop is kept on the node."""

    pids: list[ProcessOrPod]  # All that may be the service's.
    listening: list[int]  # The inventory's ports on which any process listens.
    listening_own: list[int]  # Those on which the service does.
    sockets: list[SocketEndpoints]  # Its established connections.
    connected: list[str]  # The remote ends of those that it has opened.
    boot_id: str  # The host's boot, without which a pid means nothing.
    likes: list[str]  # Fingerprints that match a copy of the main process, whoever starts it.
    user: ProcessUser | None  # That of the main process; None if none runs.
    pid_files: dict[str, int]  # When each was written, in nanoseconds.
    suspended: list[int]  # The pids that a signal has stopped. [0.2.0]
    listening_anywhere: bool  # Whether it listens on any port. [0.2.0]
    proved: list[int]  # The pids that are proved to be its own. [0.3.0]
    commands: list[str]  # Fingerprints of the main processes among these, wherever they are started. [0.3.0]
    own_network: bool  # Whether it has a network of its own, as in a container. [0.3.0]
    own_root: bool  # Whether it has a root directory of its own. [0.3.0]
    manager: ServiceManagerFacts  # What its manager has to remember. [0.3.0]
    child_likes: list[str]  # As likes, of the processes from a wrapper down to the service itself. [0.6.0]
    fixed_ports: list[int]  # The ports of its own choice on which it listens, or else last did. [1.0.0]
    answering_ports: list[int]  # In a hold, those at which it has answered. [1.1.0]
    atlasdb_version: AtlasdbVersion  # Only in a hold: a container that is down shows no jars. [0.3.0]


class ProcessInfo(ProcessSnapshot, total=False):
    running: bool  # Whether it has any process.
    connected_others: list[str]  # The remote ends of the connections that the host's other processes have opened.
    older_than_file: bool  # Whether it began before the configuration was last changed.
    started_at: float | None  # When the newest main process began, by ``clock``. [0.2.0]
    main: int | None  # The pid of the first main process. [0.4.0]
    port_holders: list[OtherProcessOnPort]  # Who else has its ports. [0.5.0]
    lost_ports: list[int]  # Its ports on which only foreign processes listen. [0.5.0]


class RunIdAndLockEpoch(TypedDict, total=False):
    """The ID and the lock epoch of a run, as they are stored on a node."""

    service: str  # The service's name in that run.
    epoch: int  # The epoch at which it held the record's lock.
    run_id: str  # Its ID.
    playbook: str  # What to run again if it has died. [0.4.0 in the file of the epoch]


class HoldMarker(RunIdAndLockEpoch, total=False):
    """The marker file of a node that is held (kept from starting): by which run, and its original configuration.

    A workload has the fields of the hold in its saved state instead.
    """

    since: str  # When it was taken, in UTC.
    operator: str  # Who ran that run.
    kept: str  # The path of the original's copy.
    sha256: str  # That of the original.
    hold_sha256: str  # That of the text in its place.
    mode: int  # The original's permissions.
    uid: int  # Its owner.
    gid: int  # Its group.
    seen: ProcessSnapshot  # The service before the hold.
    was_running: bool  # Whether it ran then.


class StagedFileInfo(TypedDict, total=False):
    """The metadata that is stored beside a staged configuration file."""

    source_sha256: str  # That of the file from which it was made.
    sha256: str  # Its own.
    with_runtime: str | None  # That of the runtime file which belongs to it.
    epoch: int  # That of the run which staged it.
    run_id: str  # The ID of that run.
    mode: int  # The permissions of its source.
    uid: int  # The owner of its source.
    gid: int  # The group of its source.
    embedded: bool  # Whether it is for embedded timestamps.
    from_timelock: bool  # Whether its source is for TimeLock.


class ConfigHashes(TypedDict):
    install: str  # The SHA-256 of the install configuration.
    runtime: str | None  # That of the runtime configuration.


class ConfigRewrittenAtStart(TypedDict):
    """A configuration file that was rewritten while the service started. [0.3.0]"""

    path: str  # The file.
    how: str  # SAME, CHANGED or UNDONE of node/files/rewriting.py.


class SavedEnvironmentData(TypedDict):
    """The variables, resource limits and umask of a service's process, saved for its next start. [0.3.0]"""

    environment: dict[str, str]  # Its variables.
    limits: list[list[int]]  # Each with its resource, its soft value and its hard one.
    umask: int  # Its umask.
    own_pid_file: bool  # Whether its own user wrote its pid file.


class RecordedConfigChange(TypedDict):
    """The last change that runs have made to a host's files, from which a run's patch is built. [0.6.0]"""

    run_id: str  # The run that made it, or that first saw the node serve with it.
    before: ConfigHashes  # The files that configuration management is taken to have.
    runtime: str | None  # The SHA-256 of the runtime configuration that was written; None if none was.
    served: bool  # Whether the node has served with it.


class ChangedConfigFile(TypedDict):
    path: str  # The file.
    before_b64: str  # Its content before the change.
    after_b64: str  # Its content after it.


class LastConfigChange(TypedDict):
    run_id: str  # As in RecordedConfigChange.
    files: list[ChangedConfigFile]  # Those that differ, and whose former content is still kept.


class LastConfigSwitch(RunIdAndLockEpoch, total=False):
    """The record of the last time that a run gave a held (blocked from starting) node a configuration file.

    A workload has only ``how``, ``run_id`` and ``sha256``.
    """

    how: str  # Switched, rolled back or restored: a constant of node/files/switching.py.
    sha256: str  # That of the file that was put in place.
    hold_sha256: str  # That of the hold which it ended.
    boot_id: str  # The host's boot then.
    ticks: int  # When, in ticks after that boot.
    seen: ProcessSnapshot  # The service before the hold.
    was_running: bool  # Whether it ran then.
    embedded: ConfigHashes | None  # The files before the last switch to TimeLock.
    rewritten: list[ConfigRewrittenAtStart]  # What the last start did to the files. [0.3.0]
    heritage: SavedEnvironmentData | None  # The environment for a start, without secrets. It stays on the node. [0.3.0]
    held_ticks: int  # Since when the hold had lain there untouched. [0.4.0]
    log_marks: Any  # The log positions of node/failed_start/logs.py, as a list. It stays on the node. [0.4.0]
    change: RecordedConfigChange | None  # None if no switch has changed a file. It stays on the node. [0.6.0]
    was_migration: bool
    """Whether it has replaced an embedded file with one for TimeLock. It is computed, and not stored. Since 1.1.0."""


class FileWritability(TypedDict, total=False):
    ok: bool  # Whether another file can be renamed over it.
    detail: str  # Why not, as a part of a sentence.
    do: str  # The remedy. [0.4.0]


class ConfigFileInfo(TypedDict, total=False):
    """A configuration file's content and metadata, as they were read on the node."""

    path: str  # As the inventory names it.
    exists: bool  # Whether anything is there.
    error: str | None  # Why it was not read.
    refusal: FindingData  # The same, if its code is not config-missing. [0.3.0]
    content_b64: str | None  # Its bytes, with their secrets.
    sha256: str | None  # Their hash.
    mode: str | None  # Its permissions, as in 0640.
    uid: int | None  # Its owner.
    gid: int | None  # Its group.
    is_symlink: bool  # Whether it is a symbolic link.
    is_mount: bool  # Whether it is a mount point.
    is_in_config_map: bool  # Only of a workload: whether it is in a ConfigMap, and not in a Secret. [2.0.0]
    writable: FileWritability  # Whether it can be replaced.


class ConfigFiles(TypedDict):
    install: ConfigFileInfo  # The install configuration, or the hold in its place.
    runtime: ConfigFileInfo | None  # The runtime configuration, if that is a file of its own.


class PreMigrationFiles(TypedDict):
    install_b64: str | None  # The install configuration; None if it is not kept any more.
    runtime_b64: str | None  # The same for the runtime configuration.


class ConfigPathMismatch(TypedDict):
    """A mismatch between the inventory's configuration path and a similar one on the service's command line. [0.2.0]"""

    path: str  # A file of the inventory that no process names.
    named: str  # The file of a similar name that one does name.
    is_backup: bool  # Whether ``path`` ends as a backup does. Otherwise a script may make ``named`` from it.


class HealthCheckResult(TypedDict, total=False):
    ok: bool  # Whether the health URL answers with 200, or all pods are ready.
    detail: str  # The same in words, without secrets.
    status: int  # The status of HTTP, if there was one. [0.5.0]
    timeout: float  # The seconds that were waited, if no answer came in that time. [0.6.0]
    login_refused: bool  # True if a login or headers were sent, and the status is 401 or 403. [0.6.0]


class FailureCauseInfo(TypedDict):
    """The reason why a node does not serve, with log excerpts and without secrets. [0.4.0]"""

    kind: str  # One of node/failed_start/kinds.py. [0.6.0]
    line: str  # The most telling part.
    evidence: str  # What is wrong, and the end of each log.


class TimelockReachability(TypedDict, total=False):
    """The result of testing, from a node, whether its service could connect to TimeLock. [0.3.0]"""

    findings: list[FindingData]  # What is wrong with its stores, or was not checked.
    servers: dict[str, FindingData | None]  # The same for each URL that was tried.
    detours: list[str]  # The settings that may lead it by another route.
    unchecked: str | None  # Only in NodeSnapshot: the operator's reason for not trying the servers.


class InitContainerTemplate(TypedDict):
    """The template from which an init container renders a workload's configuration file. [0.6.0]"""

    key: str  # Where it is, as in "install.yml of configmap/orders".
    container: str  # The init container.
    pod: str | None  # The pod that was asked for its file.
    why_unread: str | None  # Why none has shown it, unless an earlier run has seen it.


class PodRenderedConfig(TypedDict):
    """The configuration files that a pod has rendered from its templates. [0.6.0]"""

    install: str  # The text of the install configuration.
    runtime: str | None  # That of the runtime configuration, if there is one.
    environment: dict[str, str]  # The service's variables that they name.


class PodsAfterConfigOverwrite(TypedDict):
    """A workload's pods, split by whether they began before or after others overwrote the run's config file. [0.6.0]"""

    earlier: list[str]  # Those in which the service has run since before the present file came.
    serving: int  # How many of them, and of the unknown ones, are ready.
    later: list[str]  # The others, which have the present file unless they are unknown.
    unknown: list[str]  # Those of the later pods that may have either file. [1.0.0]
    command: str  # What restores the run's file, and deletes the later pods.
    costs_outage: bool  # Whether it ends the earlier pod first, lest two embedded ones run at once.


class ConfigSharingWorkload(TypedDict):
    """Another workload of the same service that mounts the same configuration file as the target workload. [0.6.0]"""

    settings: dict[str, Any]  # Its ``settings``, as in WorkloadInfo.
    pods: list[ProcessOrPod]  # Those that the plan has seen.
    has_same_file: bool  # Whether its service reads that file too, and not another key of the same object.


class WorkloadInfo(TypedDict, total=False):
    """The facts that are read only for a Kubernetes workload, and not for a host. [0.4.0]"""

    name: str  # As KIND/NAME.
    replicas: int  # How many pods it has when it serves.
    addresses: list[list[str]]  # Those of each pod that lives.
    proxies: list[str]  # The sidecars of a service mesh.
    rollout: str | None  # What shows that a rollout is under way.
    ending: list[str]  # The pods that are deleted, and still live.
    lost: list[str]  # The pods whose end a stop has not seen.
    is_secret: bool  # Whether a configuration is in a Secret.
    ready: int  # How many pods are ready. [0.5.0]
    stop_seconds: int  # How long a pod serves on after it is told to end. [0.5.0]
    starts_in_turn: bool  # Whether each pod waits for the one before it. [0.5.0]
    can_surge: bool  # Whether a rollout starts a second pod beside its only one. [0.5.0]
    autoscalers: dict[str, int]  # The highest number of replicas that each may ask for. [0.6.0]
    uid: str  # What tells it from another workload of that name. [0.6.0]
    template: InitContainerTemplate | None  # None unless an init container makes its file. [0.6.0]
    replaced: PodsAfterConfigOverwrite | None  # None if its file is as a run has left it, or nothing tells. [0.6.0]
    shared_with: list[str]  # The other workloads that mount its file. [0.6.0]
    is_probed: bool  # Whether a readinessProbe asks the service, and does not only try its port. [1.0.0]
    unread_sources: list[str]  # The unreadable ConfigMaps and Secrets with variables for its files. [1.0.0]
    ready_beside: int  # How many of their pods are ready. [0.6.0]
    namespace_id: str  # Its context and namespace. [0.6.0]
    settings: dict[str, Any]  # What the call for a sibling needs to find it. [0.6.0]


class RenderedTemplate(TypedDict, total=False):
    """The fleet's configuration template as rendered for one node; empty without a template. [0.4.0]"""

    text: str  # What it gives.
    of: dict[str, Any]  # The template's name and the variables that the run gave it.


class ConfigContents(TypedDict, total=False):
    """The text of a node's configuration files, with their secrets. No plan needs it."""

    files: ConfigFiles  # The files as they are.
    kept_content_b64: str | None  # The original of a held node.
    embedded: PreMigrationFiles | None  # The files before the last switch to TimeLock; None without such a switch.
    last_change: LastConfigChange | None  # None until the node has served with one. A workload lacks it. [0.6.0]
    environment: dict[str, str]  # The variables of a workload that its files name. [0.4.0]
    in_pod: PodRenderedConfig | None  # None unless a workload has a template, and a pod has shown its file. [0.6.0]
    logins: list[dict[str, str]]  # Only in NodeSnapshot: those of start_trials that the controller tries. [1.0.0]
    rendering: RenderedTemplate  # Only in NodeSnapshot: kept, since a template may give another text each time. [0.4.0]


class StopConsequences(TypedDict, total=False):
    """The predicted consequences of stopping a node's service, such as that it could not be started again."""

    why_not_startable: FindingData | None  # Why the service could not be started again.
    stops_along: list[str]  # The services that its manager stops with it, and does not start with it.
    start_obstacles: list[FindingData]  # What its last start has used, and is gone. [1.0.0]
    not_carried: list[str]  # What it has now, and a start by a run would not give it. [0.3.0]


class JarAndKeyStoreInfo(TypedDict, total=False):
    atlasdb_version: AtlasdbVersion | None  # None for a workload.
    missing_files: list[str]  # The required files that do not exist.
    unreadable_files: list[str]  # Those that the service's user cannot read.
    overrides_tls_stores: bool  # Whether a Java option may replace one of those paths. [1.0.0]


class NodeInfo(ConfigContents, StopConsequences, JarAndKeyStoreInfo, total=False):
    """The result of node_info, for a host or a workload."""

    hold: HoldMarker | None  # None unless the node is held.
    hold_intact: bool  # The hold is in place, or was cut short while the old process still runs.
    hold_undone: bool  # The node is held, but has its original again.
    staged: StagedFileInfo | None  # None unless a file is staged.
    switched: LastConfigSwitch | None  # None if no run has replaced a hold.
    as_switched: bool  # The file is the one that a run switched in for TimeLock.
    epoch: RunIdAndLockEpoch | None  # The last run that the node has obeyed.
    process: ProcessInfo  # The service now.
    manager_state: str  # What its manager says, in words.
    health: HealthCheckResult | None  # None without a health URL.
    python: str  # The version that ran the module.
    same_file: str | None  # An ID of the install configuration, whatever the host is called. [0.2.0]
    clock: float  # The node's Unix time. [0.2.0]
    java_options: list[str]  # The names of those that may override the configuration. [0.2.0]
    named_instead: list[ConfigPathMismatch]  # What the service's command line names in place of its files. [0.2.0]
    same_runtime_file: str | None  # As ``same_file``, for the runtime configuration. [0.3.0]
    objections: list[FindingData]  # What speaks against a stop and a start. [0.3.0]
    start_command: str  # What a person types to start it. [0.3.0]
    reach: TimelockReachability | None  # None unless TimeLock was to be tried. [0.3.0]
    restarted_while_held: bool  # It is held, and runs with none of the processes that it had. [0.4.0]
    seen_before: bool  # It runs, or a run has seen it run. [0.4.0]
    cause: FailureCauseInfo | None  # None if it serves, or is held and down. [0.4.0]
    leads: bool  # Only if that was asked: whether it says that it is the leader. [0.4.0]
    workload: WorkloadInfo  # Only for a workload. [0.4.0]
    start_timeout: int  # How many seconds a start may take. [0.5.0]
    coming: bool  # Its manager is about to start it. [0.5.0]
    restarts: int | None  # How often it has been restarted at least, if that is known. [0.5.0]
    restarted_at: float | None  # When the process began that they have led to. [0.5.0]
    ended: str | None  # How its last process ended, if that is known. [0.5.0]
    answered: bool  # Whether its health URL says 200 or, without one, its process answers at a port. [1.1.0]
    timelock_addresses: list[str]  # Only if that was asked: TimeLock's servers as it resolves them. [1.2.0]
    obstacle: str | None  # Why its process does not serve, whatever its health URL and ports show. [1.0.0]


class SharedServiceSettings(TypedDict):
    """The settings on which all nodes of one service must agree; for a held node, from its saved original file."""

    namespace: str | None  # The effective one.
    store: str | None  # AtlasDB's type of the store.
    kvs: dict[str, Any] | None  # The option ``kvs``, without secrets and without what belongs to one node.
    mode: str | None  # Where the timestamps come from.
    leader_count: int  # How many leaders its leader block has; 0 without one, or if a placeholder hides them.
    remote_timestamp_servers: list[str]  # The servers of another service that gives it timestamps.
    timelock_servers: list[str]  # Those of TimeLock, sorted.
    timelock_client: str | None  # Its ``client`` in the block timelock.
    service_user: str | None  # Its login, apart from ``kvs``, since a fence changes that. [0.2.0]


class ConfiguredTimelockServers(TypedDict):
    servers: list[str]  # The list that counts.
    client: str | None  # The ``client`` in the block timelock.
    shape: str  # Which block has that list: ``install`` or ``runtime``.


class ServicePostgresSettings(TypedDict):
    """The servers, database and TLS settings with which the service itself connects to PostgreSQL. [0.3.0]

    What only the service can resolve is left out, or None.
    """

    hosts: list[str | None]  # The servers; empty if a port is unknown.
    ports: list[int]  # The port of each.
    database: str | None  # The database, or a pooler's name for it.
    application: str  # How the application name of its sessions begins.
    sslmode: str | None  # As its driver has it.
    names_sslmode: bool  # Whether that is set, and is not the default of a recent driver. [2.0.0]
    session_settings: dict[str, str]  # Those of its file with which the driver begins a session. [2.0.0]
    password_guards: list[str]  # The settings that verify the server, and that a trial lacks. [2.0.0]
    ca_path: str | None  # The authority that it trusts.
    shows_certificate: bool  # Whether it has a client certificate.
    takes_first_server: bool  # Whether it uses the first server that admits it, even a standby. [1.1.0]
    target_server_type: str | None  # The kind of server that it asks its driver for. [1.2.0]
    unreproduced: list[str]  # Its other settings that may bear on a connection. [1.1.0]


class NodeConfigSummary(TypedDict, total=False):
    """The settings that were parsed from a node's configuration files, without secrets."""

    mode: str | None  # Where the timestamps come from, or ``held``.
    namespace: str | None  # The one that the client would ask TimeLock for.
    namespace_explicit: bool  # Whether the file names it, and it is not the database's name.
    login: str | None  # The one in the file; None if it is encrypted.
    timelock: ConfiguredTimelockServers | None  # None unless the files are for TimeLock.
    shared: SharedServiceSettings  # What the nodes must agree on.
    version: str  # That of AtlasDB; empty if it is not known.
    former: bool  # Whether the files from before the last switch to TimeLock are kept.
    quorum: int  # How many nodes must be up before one gives out timestamps; 0 if a placeholder hides it.
    runtime_root: str | None  # The JSON pointer of the runtime block.
    punch_interval: str | None  # ``punchIntervalMillis`` as it is written. [0.2.0]
    harmless_keys: list[str]  # Those that would be problems without the operator's confirmation. [0.2.0]
    way: ServicePostgresSettings | None  # None for Cassandra. [0.3.0]
    remarks: list[str]  # Sentences on keys that are not followed, and cannot lead to another store. [0.3.0]
    leaders_back: int | None  # Only for a rollback: how many leaders the planned file has. [0.3.0]
    own_digest: str | None  # A hash of the files and the planned ones, without what others write. [0.3.0]
    from_template: bool  # Whether the planned file is the fleet's template. [0.4.0]
    local_server: str | None  # The ``localServer`` of the leader block. [0.4.0]
    leaderless: bool  # Whether its embedded file, the present or the former one, has no leader block. [0.6.0]
    leader_block: dict[str, Any] | None  # The fields of election.LeaderBlock, of that file. [1.0.0]
    differs_in_pod: list[str]  # The settings in which the file in a pod differs from its template. [0.6.0]


class PlannedConfigChange(TypedDict, total=False):
    """The change that a run would make to a node's configuration files."""

    diff: str  # A unified diff, without secrets.
    changed: bool  # Whether there is a difference.
    files: list[str]  # Only in ``planned``: which of ``install`` and ``runtime`` differ.
    problems: list[FindingData]  # They count only if a run would make this change. [0.3.0]
    side_effects: list[FindingData]  # The same, for what it would do to other settings and to secrets. [2.0.0]


class LoginTestSession(TypedDict):
    at: str  # The server's address.
    as_itself: bool  # Whether the session is the login's own. A pooler may use another.
    system_identifier: str  # That of the cluster.
    database_oid: int  # That of the database.
    is_read_only: bool  # Whether the driver would take the server for a standby. [1.1.0]
    uses_scram: bool  # Whether the server has asked for SCRAM, which old drivers lack. [1.2.0]


class LoginTestResult(TypedDict):
    """The result of kvs_login_info: which database servers accepted or denied a login from the node. [0.3.0]"""

    sessions: list[LoginTestSession]  # Where the login was let in.
    denied: list[str]  # Where it was turned down, and why.
    untried: list[str]  # Where nothing was learnt, and why.
    unreached: list[str]  # Those of them to which the service would get no connection either. [1.0.0]
    wrong_password: bool  # Whether a server has rejected the password itself. [1.0.0]


class StartTrial(TypedDict):
    """What a node would meet at a start with one configuration. [1.0.0]"""

    login: str | None  # The login for the store; None if only the service can resolve it.
    shows_password: bool  # Whether that login and its password can be read from the files.
    login_tried: LoginTestResult | None  # None if the node cannot try it, so that the controller does.
    findings: list[FindingData]  # What is wrong with the files that the configuration names.
    replication_factor: int | None  # The one that the client demands of its keyspace, if it does.


class StartTrials(TypedDict):
    present: StartTrial  # With the files that the node has.
    planned: StartTrial  # With those that the run would give it.


class NodeSnapshot(FindingData, total=False):
    """All that was read about one node, and the change that is planned for it: the result of client_config_info.

    If that task has failed, it has only Ansible's fields and those of a refusal.
    """

    config: NodeConfigSummary | None  # None if the files cannot be read as a configuration.
    digest: str | None  # A hash of the files.
    kvs: dict[str, Any] | None  # The option ``kvs``, with the password; None where ``problems`` say why.
    problems: list[FindingData]  # What keeps the node from being moved.
    planned: PlannedConfigChange  # What this run would change.
    probe: NodeInfo  # The result of node_info, without its ConfigContents.
    content: ConfigContents  # The rest of that result.
    ports: list[int]  # The inventory's ports of the service.
    unit: str  # The inventory's name for it at its manager.
    servers: list[str]  # The inventory's list of TimeLock's servers.
    unseen_tasks: list[str]  # The includes in its hooks that could not be checked. [0.2.0]
    anew: (
        PlannedConfigChange | None
    )  # What a node would get now to which a run has given its file for TimeLock. [0.3.0]
    reach: TimelockReachability | None  # For the settings that it would start with. [0.3.0]
    login_tried: LoginTestResult | None  # None unless it is to get a new login on PostgreSQL. [0.3.0]
    start_trials: StartTrials  # Only in a run's first look at a node that it would stop. [1.0.0]
    has_stop_hook: bool  # Whether a hook runs before its stop. [0.3.0]
    taken: Stamp  # The controller's stamp from before the node was read. [0.3.0]
    hook_warnings: list[str]  # The tasks in its hooks that may fail. [0.4.0]
    hook_faults: list[str]  # The tasks in its hooks that will fail. [0.6.0]
    hook_pair_faults: list[str]  # The after-start tasks that fail in a run without the before-stop hook. [2.0.0]
    unreadable_client_log: str  # timelock_client_log, if a run's first look could not read it; else empty. [2.0.0]
    changed: bool  # Ansible's: reading a node changes nothing.
    failed: bool  # Ansible's: the task has failed.
    unreachable: bool  # Ansible's: the host does not answer.
