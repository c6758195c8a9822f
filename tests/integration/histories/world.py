# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulated world: a store, TimeLock, hosts, AtlasDB's clients and a clock. It knows nothing of the product.

A client behaves as those of the lab do (lab/node). Every timestamp that one takes is judged at once.
"""

from __future__ import annotations

import functools
import json
import re
from dataclasses import dataclass, field
from typing import NamedTuple

import yaml

SERVICE, CONFIG = "orders", "/srv/orders/orders.yml"
OLD_LOGIN, NEW_LOGIN = "orders", "orders_new"
SERVERS = [f"https://127.0.9.{number}:8421" for number in (1, 2, 3)]
OPEN, CLOSED, INVALIDATED = "open", "closed", "invalidated"
BLOCK, PUNCH_SECONDS = 1_000_000, 60
WENT_BACK = "a timestamp went back"
STOPS_TWO = "a rolling restart stops two nodes that serve"
PORT, WRONG_PORT = 8080, 8081
"""Every client listens on the first, and none on the second."""
NO_NETWORK = "Network is unreachable"
FENCE, OWN_MIGRATION, OPENS_STORE = "a fence", "the client's own migration", "a rollback that opens the store"
ACCEPTS_FAILOVER = "leave to go on after a failover"
OPTIONS = {
    FENCE: {
        "atlasdb_kvs_new_login": {"username": NEW_LOGIN, "password": "of-the-simulator"},
        "atlasdb_kvs_overrides": {"user": "administrator", "password": "of-the-simulator"},
    },
    OWN_MIGRATION: {"timelock_migration": "automated"},
    "starts all together": {"timelock_start_together": True},
    "no rollback after a failed start": {"timelock_reverse_on_failure": False},
    OPENS_STORE: {"timelock_reverse_opens_store": True},
    ACCEPTS_FAILOVER: {"timelock_accept_identity": "the standby was synchronous"},
}
"""What the inventory may have besides the usual variables."""
POSTGRES, POOLED = "PostgreSQL", "PostgreSQL behind a pooler"
CASSANDRA, BLIND = "Cassandra", "Cassandra without cassandra_nodes"
"""The set-ups of the store."""
POSTGRES_SERVER, POOLER = "127.0.8.1:5432", "127.0.7.1:6432"
_REPLICAS = [f"127.0.8.{number}:9160" for number in (1, 2, 3)]
_FILE = """\
atlasdb:
  namespace: orders
  keyValueService:
    type: relational
    ddl: {type: postgres}
    connection:
      type: postgres
      host: 127.0.8.1
      port: 5432
      dbName: orders
      dbLogin: orders
      dbPassword: of-the-simulator
"""
_FOR_CASSANDRA = f"""\
atlasdb:
  namespace: orders
  keyValueService:
    type: cassandra
    servers: {json.dumps(_REPLICAS)}
    replicationFactor: 3
    credentials:
      username: orders
      password: of-the-simulator
"""
_FILES = {POSTGRES: _FILE, POOLED: _FILE.replace("127.0.8.1", "127.0.7.1").replace("5432", "6432")}
_LEADER = """\
  leader:
    quorumSize: {}
    leaders: {}
    localServer: {}
"""
_ITSELF = "http://localhost:8080"


def url_of(number):
    return f"http://127.0.1.{number}:8080"


def leader_block(number, size):
    """Return the leader block of the node with this ``number``, in a service of ``size`` nodes."""
    leaders = [url_of(other) for other in range(1, size + 1)] if size > 1 else [_ITSELF]
    return _LEADER.format(size // 2 + 1, json.dumps(leaders), url_of(number) if size > 1 else _ITSELF)


class Violation(BaseException):
    """What must never happen. Its ``kind`` is the same for all histories that show one fault.

    It is no Exception, so that the product cannot take it for a failed step.
    """

    def __init__(self, kind, detail=""):
        super().__init__(kind, detail)
        self.kind, self.detail = kind, detail


class Configuration(NamedTuple):
    """What AtlasDB takes from its file. Without a ``namespace`` of TimeLock, the timestamps are embedded."""

    namespace: str | None
    login: str
    waits: bool
    """Whether it has initializeAsync: it then stays up if its store turns it away, and tries again."""
    quorum: int
    leaders: tuple[str, ...]
    local_server: str | None


@functools.lru_cache(maxsize=1024)
def parse(content):
    """Return the Configuration in a file; None if AtlasDB would reject the file."""
    if b"\natlasdb:" not in b"\n" + content:
        return None
    block = yaml.load(content, yaml.CSafeLoader)["atlasdb"]
    namespace = block["timelock"].get("client", block["namespace"]) if "timelock" in block else None
    store = block["keyValueService"]
    login = store["connection"]["dbLogin"] if "connection" in store else store["credentials"]["username"]
    leader = block.get("leader", {})
    election = leader.get("quorumSize", 1), tuple(leader.get("leaders", ())), leader.get("localServer")
    return Configuration(namespace, login, block.get("initializeAsync", False), *election)


class StoreAsLeft(NamedTuple):
    """The store at a run's last write of the record, so as that run could know it."""

    state: str
    number: int
    table_oid: int


@dataclass(eq=False)
class Client:
    """A process of AtlasDB. An idle one takes a timestamp only once a minute, to write it into the store."""

    configuration: Configuration
    pid: int
    started: float
    is_idle: bool = False
    punched: float = 0.0
    last_of_block: int | None = None
    """The last timestamp that it has issued from its block, while it is the embedded timestamp service."""
    end_of_block: int = 0
    backers: tuple = ()
    """The clients whose votes have made it the leader."""
    is_waiting: bool = False
    """Whether it has a file for TimeLock, and has not yet been able to migrate the store."""
    is_of_run: bool = False
    """Whether a run has started it."""


@dataclass(eq=False)
class StoreHost:
    """A machine with a replica of Cassandra, or with the pooler."""

    name: str
    endpoint: str
    serves: bool = True
    has_ssh: bool = True

    @property
    def address(self):
        return self.endpoint.partition(":")[0]


@dataclass(eq=False)
class Host:
    """A machine. ``files`` has each file's content and the time of its last change."""

    name: str
    number: int
    files: dict = field(default_factory=dict)
    client: Client | None = None
    former_names: tuple = ()
    is_listed: bool = True
    is_in_doubt: bool = False
    """Whether something has happened to it, or to the record of it, that no run can know of."""
    was_unlisted: bool = False
    was_released: bool = False
    is_on: bool = True
    deaths: int = 0
    """How often it has lost its power. No call outlasts that, or reaches it while it is off."""
    has_ssh: bool = True
    has_network: bool = True
    has_full_disk: bool = False
    defect: str | None = None
    """Why each start fails."""
    log: str = ""
    has_foreign_file: bool = False
    """Whether its file has come from outside since a run last changed that."""
    is_confirmed_down: bool = False
    replaces_confirmed: bool = False
    """Whether it has come in place of a host that was confirmed down. A rollback may have given that place away."""
    epoch: int = 0
    """That of the latest run which has changed anything on it."""
    is_locked: bool = False
    """Whether a module is at work on it, and has the node's lock."""
    is_known: bool = False
    """Whether the inventory has had it when a run took the lock."""
    counts: bool = False
    """Whether its timestamps are judged even while it is a stray client. See ``World._can_run_know_of``."""

    @property
    def names(self):
        return (*self.former_names, self.name)

    @property
    def content(self):
        return self.files[CONFIG][0]

    @property
    def marker(self):
        """The path of its hold's marker; None if it has none."""
        return next((path for path in self.files if path.endswith("-held")), None)

    @property
    def has_newer_file(self):
        """Whether its process would not start as it has, with the file that is there now."""
        return parse(self.content) not in (None, self.client.configuration)

    @property
    def is_reachable(self):
        return self.is_on and self.has_ssh and self.has_network


class World:
    """One service with embedded timestamps, and all that it depends on."""

    def __init__(self, nodes, options, names_itself=False, waits=False, setup=POSTGRES):
        self.has_leader_block, self.setup, self.cassandra = nodes > 1 or names_itself, setup, None
        self.file = _FILES.get(setup, _FOR_CASSANDRA) + "  initializeAsync: true\n" * waits
        endpoints = {POSTGRES: [], POOLED: [POOLER]}.get(setup, _REPLICAS)
        self.store_hosts = [StoreHost(f"store-{number}", end) for number, end in enumerate(endpoints, 1)]
        self.record_of_standby, self.lost_bound, self.last_used = None, 0, 0.0
        self.stray_came_in_hold = self.has_met_stray = False
        """See ``_can_run_know_of``. Nodes have *met* a stray if they served beside one that did not count."""
        self.now, self.size, self.runs, self.pids = 1_800_000_000.0, nodes, 0, 100
        self.store, self.bound, self.record, self.punches = OPEN, 10_000, None, []
        self.store_answers = self.timelock_answers = self.old_login_works = True
        self.timeline, self.has_timelock, self.last_to_lock, self.locked_at = 1, True, None, 0.0
        self.namespaces, self.timelock_leader, self.timelock_restarts, self.servers = {}, 0, 0, SERVERS
        self.highest, self.issuer, self.source, self.last_for_timelock = 0, "nobody", None, None
        self.options, self.late, self.destroyed = list(options), [], []
        self.controller = "controller-1"
        self.named_ports = [PORT]
        """The inventory's atlasdb_service_ports."""
        self.stopped_in_turn = None
        """During a rolling restart, the hosts that it has stopped while they served, and not yet brought back."""
        self.failed_starts = set()
        """The number of the host and the cause, for each start that has failed since the last run began."""
        self.has_true_record = True
        """False once a hostile run may have put nonsense on record, such as another namespace. Runs may then crash."""
        self.last_namespace, self.was_restored = SERVICE, False
        self.table_oid = 1
        """PostgreSQL gives a table another when it restores a dump."""
        self.last_epoch_before_restore = 0
        self.store_left_by_run = None
        """The StoreAsLeft that belongs to the record."""
        self.is_rolled_back = False
        """Whether a run has said that it has rolled back and closed the store, and none has begun to migrate it."""
        self.chart = {}
        """The latest file that a run has staged, by its namespace of TimeLock."""
        self.works_only_on = ()
        """The sources with which a client can start; empty for all."""
        self.stray = Host("the stray client", 99, is_listed=False)
        self.hosts = [Host(f"{SERVICE}-{number}", number) for number in range(1, nodes + 1)]
        for host in self.hosts:
            self.write(host, CONFIG, self.embedded_file(host))
            self.start(host)
        self.pass_time(3600)

    def embedded_file(self, host, namespace=SERVICE, size=None):
        """Return the embedded file of ``host``. That of the stray client has no leader block."""
        text = self.file
        if namespace != SERVICE:
            text = re.sub(r"(?m)^  timelock:\n(    .*\n)*", "", self.chart[namespace].decode()).replace(
                NEW_LOGIN, OLD_LOGIN
            )
        has_block = self.has_leader_block and host is not self.stray
        return (text + leader_block(host.number, size or self.size) * has_block).encode()

    def host(self, name):
        return next((host for host in self.hosts if host.name == name), None)

    @property
    def listed(self):
        return [host for host in self.hosts if host.is_listed]

    @property
    def connected(self):
        """The hosts whose client has a session at the store."""
        return [
            host
            for host in (*self.hosts, self.stray)
            if host.client
            and host.has_network
            and (self.old_login_works or host.client.configuration.login != OLD_LOGIN)
        ]

    @property
    def namespace(self):
        """The service's namespace by its record, or else the one that was used last."""
        if not self.has_true_record:
            return self.last_namespace
        recorded = (self.record.document if self.record else {}).get("namespace", SERVICE)
        return recorded or self.last_namespace  # A raise empties that of a record which may be another installation's.

    @property
    def has_second_service(self):
        return bool(self.stray.client and not self.stray.client.configuration.namespace)

    @property
    def is_on_cassandra(self):
        return self.setup in (CASSANDRA, BLIND)

    def endpoints_of(self, host):
        """Return what the client of ``host`` is connected to. The stray one uses only the last replica."""
        endpoints = [one.endpoint for one in self.store_hosts if one.serves] or [POSTGRES_SERVER]
        return [] if host not in self.connected else endpoints[-1:] if host is self.stray else endpoints

    @property
    def sides(self):
        """The record's entry on the nodes."""
        return self.record.document.get("sides", {}) if self.record else {}

    @property
    def are_most_held(self):
        """Whether most nodes are held and down, and on record as such."""
        on_record = self.sides.get("nodes", {})
        held = [host for host in self.listed if not (host.client or parse(host.content))]
        return 2 * sum(on_record.get(host.name) == "held" for host in held) > len(on_record)

    def _is_stray(self, host):
        """Return whether ``host`` is the job, or a further node that no run has had: no leader block names either."""
        return host.number > self.size and not host.is_known

    def is_excused(self, host):
        """Return whether ``host`` runs a stray client that does not count. A process of a run always counts."""
        return bool(host.client) and self._is_stray(host) and not (host.counts or host.client.is_of_run)

    def _can_run_know_of(self, stray):
        """The one rule: a stray client counts if a run could know of it when it gave its first permit.

        A run can if the stray has a session where the run can look, or moves a counter that the run watches. That is
        a TimeLock that is not lost, or a live bound while the nodes are on record as held. One that waits for a block
        of an invalidated store must have had its session when the run began.
        """
        hidden = [host.endpoint for host in self.store_hosts if self.setup == BLIND or not host.has_ssh]
        is_seen = any(end not in hidden for end in self.endpoints_of(stray))
        if stray.client.configuration.namespace:
            return is_seen or self.has_timelock
        if self.store == INVALIDATED and stray.client.last_of_block is None:
            return is_seen and stray.client.started <= self.locked_at
        return is_seen or (stray is self.stray and self.stray_came_in_hold)

    def _decide_which_strays_count(self):
        """Apply the one rule at a run's first permit. An embedded client that has counted once goes on counting."""
        if self.has_met_stray:
            return
        for host in (*self.hosts, self.stray):
            if host.client and self._is_stray(host):
                has_counted = host.counts and not host.client.configuration.namespace
                host.counts = has_counted or self._can_run_know_of(host)

    def _make_listed_hosts_known(self):
        """Note whom a run has in its inventory. A stray that has served beside the nodes has done its harm before."""
        for host in self.listed:
            if not (self.has_met_stray and self.is_excused(host)):
                host.is_known = True

    def change_record(self, record):
        """Let a run write the ``record``. Raises Violation if it takes the lock, and says of a node what is not so."""
        takes_lock, sides = not self.record or record.epoch != self.record.epoch, record.document.get("sides", {})
        if takes_lock:
            self._make_listed_hosts_known()
        if sides.get("permitted") and not self.sides.get("permitted"):
            self.record_of_standby = self.record
            self._decide_which_strays_count()
            self._check_no_block_is_left(sides["permitted"].values())
        self.record = record
        self.store_left_by_run = StoreAsLeft(self.store, self.bound, self.table_oid)
        if takes_lock:
            self.last_to_lock, self.locked_at, self.record_of_standby = record.holder["run_id"], self.now, None
        for host in (host for host in self.hosts if takes_lock and host.client):
            source = sides["nodes"].get(host.name, "")
            if source == "held" and host.client.is_of_run:
                self.report_danger("a node that a run has started is held on record", host.name)
            if source.startswith("timelock") and host.client.last_of_block is not None and host.has_newer_file:
                self.report_danger("a node that has a block of the store is on TimeLock on record", host.name)

    def _check_no_block_is_left(self, permitted_sources):
        """Report the first permits if they are for TimeLock, while a node that the run can reach has a block."""
        clients = {host.name: host.client for host in self.connected if host.is_listed and host.is_reachable}
        leaders = [name for name, client in clients.items() if client.last_of_block is not None]
        if leaders and set(permitted_sources) != {"embedded"}:
            self.report_danger("a node is permitted on TimeLock while another has a block of the store", leaders[0])

    def report_danger(self, kind, detail=""):
        """Raise Violation for a step towards a timestamp that goes back. mutants.py lets such steps pass."""
        raise Violation(kind, detail)

    def change_store(self, state, number):
        """Let a run give the store this ``state``, with ``number`` as its bound or backup; or raise Violation."""
        counter = (
            self.namespaces.get(self.namespace, 0) if self.has_true_record else max([0, *self.namespaces.values()])
        )
        if state == INVALIDATED != self.store and counter <= number:
            self.report_danger("the store is invalidated, and TimeLock is not above it")
        if state != INVALIDATED == self.store and number <= max(self.bound, self.highest):
            self.report_danger("a bound is made live that is not above all that was issued")
        self.store, self.bound, self.record_of_standby = state, number, None
        self.is_rolled_back &= state != INVALIDATED

    def write(self, host, path, content):
        self.now += 0.01
        host.files[path] = (content, self.now)

    def start(self, host, is_idle=False):
        """Start the client of ``host``. One for TimeLock first migrates its store itself."""
        if host.client:
            return
        configuration = parse(host.content)
        host.log = host.defect or self._why_start_fails(host, configuration)
        if host.log:
            self.failed_starts.add((host.number, host.log))
            return
        if WRONG_PORT in self.named_ports:
            # The process comes up, but a run waits in vain for that port.
            self.failed_starts.add((host.number, "a port is missing"))
        self.now, self.pids = self.now + 0.1, self.pids + 1
        if configuration.namespace:
            self.last_for_timelock = host.content
            host.counts = True
        host.client = Client(configuration, self.pids, self.now, is_idle, is_waiting=bool(configuration.namespace))
        self.work()

    def stop_for_run(self, host):
        """Let a run stop the client of ``host``. Raises Violation if a rolling restart stops a second that serves."""
        if self.stopped_in_turn is not None and self.has_true_record and self.serves(host):
            if others := [other.name for other in self.stopped_in_turn if not self.serves(other)]:
                raise Violation(STOPS_TWO, f"{host.name} and {', '.join(others)}")
            self.stopped_in_turn = [host]
        host.client = None

    def start_for_run(self, host):
        """Let a run start the client of ``host``."""
        self.start(host)
        if host.client:
            host.client.is_of_run = True
        if host in (self.stopped_in_turn or ()) and self.serves(host):
            self.stopped_in_turn.remove(host)

    def _why_start_fails(self, host, configuration):
        if configuration is None:
            return "Unrecognized field"
        if not host.has_network:
            return NO_NETWORK
        if configuration.login == OLD_LOGIN and not self.old_login_works:
            return "Could not connect to the database"
        if configuration.namespace and not self.has_timelock:
            return "Could not connect to TimeLock"
        if self.works_only_on and configuration.namespace not in self.works_only_on:
            return "SSLHandshakeException"
        if configuration.waits:
            return ""
        if configuration.namespace:
            return "Timestamp table is poisoned" if self.store == CLOSED else ""
        return "No bound" if self.store == INVALIDATED and not configuration.leaders else ""

    def _list_voters(self, client, connected):
        """Return the ``client`` itself, and the embedded clients that answer at the other URLs of its leader block."""
        own = client.configuration
        others = [host for host in connected if own.local_server != url_of(host.number) in own.leaders]
        return [
            client,
            *(host.client for host in others if host.client.configuration.leaders and host.client is not client),
        ]

    def _elect(self, client, connected):
        """Return the leader that the embedded ``client`` reaches, after an election if need be; or None.

        A leader keeps as few votes as it needs. So two are elected whenever the leader blocks have room for that.
        """
        voters = self._list_voters(client, connected)
        leader = next((voter for voter in voters if voter.last_of_block is not None), client)
        others = [
            host.client for host in connected if host.client.last_of_block is not None and host.client is not leader
        ]
        given = [backer for other in others for backer in other.backers]
        free = [voter for voter in self._list_voters(leader, connected) if voter is leader or voter not in given]
        quorum = leader.configuration.quorum
        if len(free) < quorum:
            leader.last_of_block, leader.backers = None, ()
            return None
        leader.backers = tuple(sorted(free, key=lambda voter: voter not in leader.backers)[:quorum])
        return leader

    def _timestamp_service(self, client, connected):
        """Return the client whose block serves the embedded ``client``; or None.

        A new leader takes a block. One whose block has run out takes the next only if nobody has changed the bound.
        """
        leader = self._elect(client, connected)
        if leader and leader.last_of_block in (None, leader.end_of_block):
            if self.store == INVALIDATED or leader.last_of_block not in (None, self.bound):
                return None
            leader.last_of_block, self.bound = self.bound, self.bound + BLOCK
            leader.end_of_block = self.bound
        return leader

    def serves(self, host):
        connected = self.connected
        if host not in connected:
            return False
        if host.client.configuration.namespace:
            return self.has_timelock and not host.client.is_waiting
        return bool(self._timestamp_service(host.client, connected))

    def pass_time(self, seconds):
        self.now += seconds
        self.work()

    def work(self):
        """Let each client that serves take timestamps. Raises Violation if one is not above all earlier ones."""
        connected = self.connected
        self.stray_came_in_hold = self.stray_came_in_hold and self.are_most_held
        for host in connected:
            client, self.last_used = host.client, self.now
            punches, namespace = self.now - client.punched >= PUNCH_SECONDS, client.configuration.namespace
            if client.is_waiting and self.has_timelock and self.store != CLOSED:
                self.store, client.is_waiting = INVALIDATED, False
                self.namespaces[namespace] = max(self.namespaces.get(namespace, 0), self.bound)
            if ((client.is_idle or client.is_waiting) and not punches) or (namespace and not self.has_timelock):
                continue
            if namespace:
                taken = self.namespaces[namespace] = self.namespaces.get(namespace, 0) + 1
            elif leader := self._timestamp_service(client, connected):
                taken = leader.last_of_block = leader.last_of_block + 1
            else:
                continue
            if punches:
                client.punched = self.now
                # The table has one row for a millisecond.
                at = max([int(self.now * 1000), *(latest + 1 for latest, _taken in self.punches[:1])])
                self.punches = [(at, taken), *self.punches[:9]]
            if client.is_waiting:  # It gives its application no timestamp.
                continue
            if self.is_excused(host):
                others = [other for other in self.hosts if other is not host]
                self.has_met_stray |= taken <= self.highest or any(map(self.serves, others))
                continue
            if taken <= self.highest:
                detail = f"{host.name} got {taken} from {namespace or 'the store'}, after {self.issuer} had got"
                raise Violation(WENT_BACK, f"{detail} {self.highest} from {self.source or 'the store'}")
            self.highest, self.issuer, self.source = taken, host.name, namespace
            self.last_namespace = namespace or self.last_namespace
