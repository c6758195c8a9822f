# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What can happen to the world between two runs, and inside one.

Each fault says when it is possible. What is left out there is what only the operator can prevent, and stands in
docs/limits.md.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from typing import NamedTuple

from .controller import MACHINE, Killed
from .product import Unsettled
from .servers import Cassandra
from .wording import sentences
from .world import (
    ACCEPTS_FAILOVER,
    BLOCK,
    CONFIG,
    FENCE,
    INVALIDATED,
    NEW_LOGIN,
    OLD_LOGIN,
    OPEN,
    OWN_MIGRATION,
    PORT,
    SERVICE,
    WRONG_PORT,
    Host,
    parse,
)

BETWEEN, INSIDE, ANY_TIME = (False,), (True,), (False, True)
DEFECTS = ("OutOfMemoryError", "NoClassDefFoundError", "KeyStoreException")


class Fault(NamedTuple):
    """``happen`` and ``is_possible`` take the world, the host that the ``words`` name, and the run at work."""

    words: str
    weight: float
    times: tuple
    is_possible: Callable
    happen: Callable

    @property
    def needs_host(self):
        return "{}" in self.words


FAULTS: dict[str, Fault] = {}
ONLY_HOSTILE = ("lose_permits", "lose_block", "deploy_without_restart")
"""After these the operator needs the runbook. So only histories have them in which the world alone is judged."""


def fault(words, weight, times=ANY_TIME, when=lambda *_: True):
    """Register the decorated function as a Fault."""

    def register(happen):
        FAULTS[happen.__name__] = Fault(words, weight, times, when, happen)
        return happen

    return register


def is_unfinished(world):
    """Return whether the status would show an unfinished run."""
    return bool(world.record and world.record.document.get("unfinished"))


def right_file(world, host, is_embedded=False):
    """Return the file that a chart has for ``host`` if it is kept in step with the runs."""
    is_embedded = is_embedded or world.store != INVALIDATED or not world.source
    return world.embedded_file(host, world.namespace) if is_embedded else world.chart[world.namespace]


def safe_number(world):
    """Return a number above every timestamp that TimeLock has issued, and above the store's backup."""
    return max(world.bound if world.store == INVALIDATED else 0, 0, *world.namespaces.values()) + BLOCK


def kept_file(host):
    """Return the file that the hold of ``host`` has replaced; None if it is not held."""
    return host.marker and host.files[json.loads(host.files[host.marker][0])["kept"]][0]


def start_from_outside(world, host, run, is_idle=False):
    """Start the node as a boot or a person does, unless the operator has to prevent that."""
    configuration = parse(host.content)
    namespace, is_at_rest = configuration and configuration.namespace, not (run or is_unfinished(world))
    if world.has_second_service or world.bound < world.lost_bound or (host.is_confirmed_down and not is_at_rest):
        return
    if namespace and _is_unknown(host) and not (_serves_on(world, namespace, run) or world.is_rolled_back):
        return
    others = [other for other in world.listed if (own := parse(other.content)) and not own.namespace]
    # A rollback may have started a clone in this node's place, or the later of two that each lead alone.
    clones = [one for one in others if configuration and parse(one.content).local_server == configuration.local_server]
    has_lost_seat = any(map(world.serves, clones)) or (world.size == 1 and host.marker)
    voters = [host, *others] if host.is_confirmed_down or host.replaces_confirmed or has_lost_seat else [host]
    is_further_leader = configuration and not namespace and not all(_fits_election(world, one) for one in voters)
    may_be_live = world.store != INVALIDATED or (world.late and "embedded" in world.sides.get("permitted", {}).values())
    if not (is_further_leader and _is_unknown(host) and may_be_live):
        world.start(host, is_idle)


def _fits_election(world, host):
    """Return whether the leader block in the file of ``host`` is the one that the service has for that host."""
    return host.number <= world.size and parse(host.content).leaders == parse(world.embedded_file(host)).leaders


def _serves_on(world, namespace, run):
    """Return whether the service serves on ``namespace`` of TimeLock, and no run is unfinished."""
    serving = {host.client.configuration.namespace for host in world.connected}
    return bool(namespace) and namespace in serving and world.has_timelock and not (run or is_unfinished(world))


def deploy(world, host, content, run):
    """Give ``host`` a file and restart it, as configuration management does."""
    world.write(host, CONFIG, content)
    host.client, host.has_foreign_file, host.is_in_doubt = None, True, True
    start_from_outside(world, host, run)


def _put_in_doubt(world):
    for host in world.hosts:
        host.is_in_doubt = True


# The controller, and its calls.


@fault("the run is killed", 30, INSIDE)
def kill(_world, _host, _run):
    raise Killed


@fault("the run is killed, with its call still under way", 6, INSIDE, lambda _w, _h, run: "info" not in run.module)
def kill_in_flight(world, _host, run):
    def delay(make):
        world.late.append(make)
        raise Killed

    run.fate = delay


@fault("the call is made, and its answer is lost", 5, INSIDE)
def lose_answer(_world, _host, run):
    run.fate = lambda make: make() and run.lost_answer()


@fault("the call times out, and is still under way", 4, INSIDE, lambda _w, _h, run: "info" not in run.module)
def time_out(world, _host, run):
    def delay(make):
        # On both stores a write of the record that has been sent applies only to the record that it had read.
        is_conditional, read = run.module == "handover_record", world.record
        world.late.append(lambda: (is_conditional and world.record is not read) or make())
        return run.lost_answer()

    run.fate = delay


@fault("the call that was under way arrives", 15, when=lambda world, *_: world.late)
def arrive(world, _host, _run):
    world.late.pop(0)()


@fault("the host loses its power in the middle of the call", 4, INSIDE, lambda _w, _h, run: run.target)
def cut_power(world, _host, _run):
    MACHINE.renames_until_power_cut = 1 + world.pids % 4


# The servers.


@fault("the store stops answering the run", 2, INSIDE)
def lose_store(world, _host, _run):
    world.store_answers = False


@fault("TimeLock stops answering the run", 2, INSIDE)
def lose_timelock(world, _host, _run):
    world.timelock_answers = False


@fault("TimeLock elects another leader", 1)
def elect(world, _host, _run):
    world.timelock_leader = (world.timelock_leader + 1) % 3
    world.namespaces = {name: counter + BLOCK for name, counter in world.namespaces.items()}


@fault("TimeLock's leader restarts, and is elected again", 0)
def restart_leader(world, _host, _run):
    world.timelock_restarts += 1
    world.namespaces = {name: counter + BLOCK for name, counter in world.namespaces.items()}


@fault("TimeLock is lost", 2, BETWEEN, lambda world, *_: world.has_timelock and world.store == INVALIDATED)
def destroy_timelock(world, _host, _run):
    world.has_timelock = False
    _put_in_doubt(world)


@fault("TimeLock is set up anew, above all that it had issued", 2, BETWEEN, lambda world, *_: not world.has_timelock)
def restore_timelock(world, _host, _run):
    world.has_timelock, world.namespaces = True, dict.fromkeys(world.namespaces, safe_number(world) + 1)


@fault("the store fails over to a synchronous standby", 2, BETWEEN, lambda world, *_: not world.is_on_cassandra)
def fail_over(world, _host, _run):
    world.timeline += 1
    _put_in_doubt(world)


@fault(
    "a zone fails: Ansible loses {}, and the store's new primary lacks the last run's permits", 30, BETWEEN,
    lambda world, *_: world.record_of_standby and is_unfinished(world) and not (world.is_on_cassandra or world.late),
)  # fmt: skip
def lose_permits(world, host, run):
    world.record = world.record_of_standby
    fail_over(world, host, run)
    lose_ssh(world, host, run)


def _is_at_final_bound(world, _host, _run):
    are_down = world.are_most_held and not (world.late or any(host.client for host in (*world.hosts, world.stray)))
    return are_down and world.store == OPEN and world.record.document["numbers"].get("bound") == str(world.bound)


@fault("somebody restores a backup of the timestamp table, which lacks the last block", 8, when=_is_at_final_bound)
def lose_block(world, _host, _run):
    world.bound, world.lost_bound = world.bound - BLOCK, world.bound


def _has_all_hosts(world, _host, _run):
    return world.store_hosts and all(host.serves and host.has_ssh for host in world.store_hosts)


def _has_all_replicas(world, host, run):
    return world.is_on_cassandra and _has_all_hosts(world, host, run)


@fault("a replica of Cassandra stops or hangs", 3, when=_has_all_replicas)
def stop_replica(world, _host, _run):
    world.store_hosts[-1].serves = False


@fault("the host of a replica dies", 3, when=_has_all_replicas)
def lose_replica(world, _host, _run):
    world.store_hosts[-1].serves = world.store_hosts[-1].has_ssh = False


@fault("Ansible loses a host of the store, which runs on", 3, when=_has_all_hosts)
def lose_store_ssh(world, _host, _run):
    world.store_hosts[-1].has_ssh = False


@fault("every host of the store is back", 8, when=lambda world, *_: world.store_hosts and not _has_all_hosts(world, *_))
def repair_store(world, _host, _run):
    world.store_hosts[-1].serves = world.store_hosts[-1].has_ssh = True


CONDITIONAL_WRITES = {
    "timestamp_invalidate": 0.25,
    "timestamp_restore": 0.3,
    "timestamp_open": 0.4,
    "handover_record": 0.01,
}
"""The modules that send Cassandra a conditional write, and the share of their calls in which it is delayed."""
DELAYS = ("delay_write", "delay_write_and_kill", "delay_write_and_lose_store")


def _writes_to_cassandra(world, _host, run):
    return world.is_on_cassandra and run.module in CONDITIONAL_WRITES


@fault("the conditional write times out, and is still under way", 0, INSIDE, _writes_to_cassandra)
def delay_write(world, host, run, then=lambda *_: None):
    """When it lands, Cassandra checks its condition, and nobody checks the lock."""

    def delay(write):
        world.late.append(write)
        then(world, host, run)
        raise Unsettled("kvs-unreachable", "No answer in time.")

    def call(make):
        cassandra = Cassandra.of(world)
        usual = cassandra.sending
        cassandra.next_write(delay)
        try:
            return make()
        finally:
            cassandra.sending = usual

    run.fate = call


@fault("the run is killed, with its conditional write still under way", 0, INSIDE, _writes_to_cassandra)
def delay_write_and_kill(world, host, run):
    delay_write(world, host, run, kill)


@fault("the store stops answering the run, with its write still under way", 0, INSIDE, _writes_to_cassandra)
def delay_write_and_lose_store(world, host, run):
    delay_write(world, host, run, lose_store)


@fault("ten minutes pass", 3)
def wait(world, _host, _run):
    world.pass_time(600)


@fault("a burst of load uses up the current block of timestamps", 5)
def use_up_block(world, _host, _run):
    for client in (host.client for host in world.connected if host.client.last_of_block is not None):
        client.last_of_block = client.end_of_block
    if world.source and any(map(world.serves, world.hosts)):
        world.namespaces[world.source] += BLOCK


# The hosts.


def _is_reachable(_world, host, _run):
    return host.is_reachable


@fault("Ansible loses {}, which runs on", 6, when=_is_reachable)
def lose_ssh(_world, host, _run):
    host.has_ssh = False


@fault(
    "{} is cut off from everything, and runs on",
    3,
    when=lambda _w, host, _r: host.is_reachable and not _is_unknown(host),
)
def isolate(_world, host, _run):
    host.has_network = False
    if host.client and host.client.configuration.quorum > 1:
        host.client.last_of_block = None


def _is_unknown(host):
    return host.has_foreign_file or host.is_confirmed_down


@fault("the host of {} dies", 9, when=lambda _w, host, _r: host.is_on)
def die(_world, host, _run):
    host.is_on, host.client, host.deaths = False, None, host.deaths + 1


@fault("the host of {} is back", 7, when=lambda _w, host, _r: not host.is_reachable)
def come_back(world, host, run):
    boots = not host.is_on
    host.is_on = host.has_ssh = host.has_network = True
    if boots:
        start_from_outside(world, host, run)


@fault("the host of {} reboots", 3, when=lambda _w, host, _r: host.is_on)
def reboot(world, host, run):
    host.client = None
    start_from_outside(world, host, run)


@fault("the process of {} crashes", 2, when=lambda _w, host, _r: host.client)
def crash(_world, host, _run):
    host.client = None


@fault("each start of {} fails from now on, of a cause of its own", 4, when=lambda _w, host, _r: not host.defect)
def break_start(_world, host, _run):
    host.defect = DEFECTS[host.number % len(DEFECTS)]


@fault("each start on TimeLock fails in this run", 3, INSIDE)
def break_new_file(world, _host, _run):
    world.works_only_on = (None, world.source)


@fault("the disk of {} is full", 2, when=lambda _w, host, _r: not host.has_full_disk)
def fill_disk(_world, host, _run):
    host.has_full_disk = True


@fault("{} is repaired", 5, when=lambda _w, host, _r: host.defect or host.has_full_disk)
def repair(_world, host, _run):
    host.defect, host.has_full_disk = None, False


def _build(world, name, number, content, is_confirmed_down=False, replaces_confirmed=False):
    host = Host(name, number, is_confirmed_down=is_confirmed_down, replaces_confirmed=replaces_confirmed)
    world.hosts.append(host)
    world.hosts.sort(key=lambda one: one.number)
    deploy(world, host, content, None)


def _new_name(world):
    world.pids += 1
    return f"{SERVICE}-{world.pids}"


def _is_listed(_world, host, _run):
    return host.is_listed


def _has_seat(world, host, _run):
    return host.is_listed and host.number <= world.size


@fault("the host of {} is rebuilt, with the right file", 2, BETWEEN, _has_seat)
def rebuild(world, host, _run):
    content = right_file(world, host)
    destroy(world, host, None)
    _build(world, host.name, host.number, content, host.is_confirmed_down)


@fault("the host of {} is rebuilt from the old image", 2, BETWEEN, _has_seat)
def reimage(world, host, _run):
    destroy(world, host, None)
    _build(world, host.name, host.number, world.embedded_file(host), host.is_confirmed_down)


@fault(
    "the host of {} is rebuilt from an image of the time when the service had fewer nodes", 2, BETWEEN,
    lambda world, host, run: host.is_listed and host.number < world.size - 1 and _serves_on(world, world.source, run),
)  # fmt: skip
def reimage_from_smaller(world, host, _run):
    destroy(world, host, None)
    _build(world, host.name, host.number, world.embedded_file(host, size=world.size - 2), host.is_confirmed_down)


@fault("the host of {} is replaced by one with another name, from the old image", 3, BETWEEN, _has_seat)
def replace(world, host, _run):
    destroy(world, host, None)
    _build(world, _new_name(world), host.number, world.embedded_file(host), replaces_confirmed=host.is_confirmed_down)


def _may_grow(world, _host, _run):
    """Return whether the service is on TimeLock. An embedded one would need a new leader block on every node."""
    return world.source and world.store == INVALIDATED and len(world.hosts) == world.size


def _add(world, content):
    _build(world, _new_name(world), max(world.size, *(host.number for host in world.hosts)) + 1, content)


@fault("a further node is added", 2, BETWEEN, _may_grow)
def add(world, _host, _run):
    _add(world, right_file(world, world.hosts[0]))


@fault("a further node is added, from the old image", 1, BETWEEN, _may_grow)
def add_embedded(world, _host, _run):
    _add(world, world.embedded_file(world.hosts[0]))


@fault("{} gets another name in the inventory", 2, BETWEEN, _is_listed)
def rename(world, host, _run):
    host.name, host.former_names = _new_name(world), host.names


def _may_leave(world, host, _run):
    return host.is_listed and len(world.listed) > 1


@fault("{} is left out of the inventory", 4, BETWEEN, _may_leave)
def drop(_world, host, _run):
    host.is_listed, host.was_unlisted = False, True


@fault("the host of {} dies, and is left out of the inventory", 9, BETWEEN, _may_leave)
def die_and_drop(world, host, run):
    die(world, host, run)
    drop(world, host, run)


@fault("the host of {} is destroyed, and left out of the inventory", 6, BETWEEN, _may_leave)
def destroy(world, host, run):
    die(world, host, run)
    world.hosts.remove(host)
    world.destroyed += host.names


@fault("{} is in the inventory again", 3, BETWEEN, lambda _w, host, _r: not host.is_listed)
def list_again(_world, host, _run):
    host.is_listed = True


@fault("the inventory gets a fence", 1, BETWEEN, lambda world, *_: FENCE not in world.options)
def add_fence(world, _host, _run):
    world.options.append(FENCE)


@fault("timelock_migration is changed in the inventory", 2, BETWEEN)
def change_migration(world, _host, _run):
    others = [option for option in world.options if option != OWN_MIGRATION]
    world.options = others if OWN_MIGRATION in world.options else [*others, OWN_MIGRATION]


# People, and their tools.

_BY_HAND = re.compile(r"\A(.*)\n#   mv (\S+) \S+ && rm (\S+)", re.DOTALL)


def _may_be_released(world, host, run):
    """Return whether each condition is true that the held file names."""
    offer = host.is_on and _BY_HAND.search(host.content.decode())
    if not offer or offer[3] not in host.files:
        return False
    kept, document = parse(host.files[offer[2]][0]), world.record.document
    is_at_rest = not (run or any(other.client for other in world.hosts))
    namespaces = [own.namespace for other in world.hosts if (own := parse(other.content))]
    conditions = {
        sentences.STORE_IS_ACTIVE: world.store != INVALIDATED,
        # Unless a client may migrate the store itself, running nodes are let pass, to search more.
        sentences.NO_CLIENT_RUNS: (is_at_rest or not document.get("own_migration")) and not world.has_second_service,
        sentences.ALL_NODES_ARE_KNOWN: all(other.is_reachable and other.is_listed for other in world.hosts),
        sentences.NO_FILE_IS_FOR_TIMELOCK: not (kept.namespace or any(namespaces)),
        # Only the held files of earlier releases have this line.
        "has its new namespace yet": is_unfinished(world) and document.get("rename_to") not in namespaces,
    }
    return all(is_true for words, is_true in conditions.items() if words in offer[1])


@fault("{} is released by hand as its held file allows, and idles", 10, when=_may_be_released)
def release(world, host, run):
    _condition, kept, marker = _BY_HAND.search(host.content.decode()).groups()
    world.write(host, CONFIG, host.files.pop(kept)[0])
    del host.files[marker]
    host.was_released = True
    host.is_in_doubt |= bool(run)
    start_from_outside(world, host, run, is_idle=True)


def _takes_file(world, host, _run):
    return host.is_on and not host.has_full_disk and host.number <= world.size


@fault("the embedded file is deployed to {} again", 2, when=_takes_file)
def deploy_embedded(world, host, run):
    deploy(world, host, world.embedded_file(host), run)


@fault(
    "the file for TimeLock is deployed to {} again", 8, ANY_TIME,
    lambda world, host, run: world.is_rolled_back and world.last_for_timelock and _takes_file(world, host, run),
)  # fmt: skip
def deploy_for_timelock(world, host, run):
    deploy(world, host, world.last_for_timelock, run)


@fault(
    "the current file for TimeLock is deployed to {}", 4, BETWEEN,
    lambda world, host, run: _serves_on(world, world.source, run) and _takes_file(world, host, run),
)  # fmt: skip
def deploy_current(world, host, run):
    deploy(world, host, right_file(world, host), run)
    # The record answers for a node that it knows, however that has come by the service's own file.
    host.has_foreign_file = host.name not in world.record.document["sides"]["nodes"]


@fault(
    "a file for TimeLock is deployed to {}, whose embedded process runs on", 6, BETWEEN,
    lambda world, host, _r: SERVICE in world.chart and host.client and host.client.last_of_block and not host.marker,
)  # fmt: skip
def deploy_without_restart(world, host, _run):
    world.write(host, CONFIG, world.chart[SERVICE])
    host.has_foreign_file = host.is_in_doubt = True


def _is_embedded_and_at_rest(world, _host, _run):
    are_plain = all(host.is_reachable and not host.marker for host in world.hosts)
    return world.store == OPEN and are_plain and not (is_unfinished(world) or world.stray.client or world.late)


@fault("somebody stops all nodes, and invalidates the store by hand", 2, BETWEEN, _is_embedded_and_at_rest)
def invalidate_by_hand(world, _host, _run):
    for host in world.hosts:
        host.client = None
    world.store = INVALIDATED
    _put_in_doubt(world)


@fault(
    "a job starts from a copy of the old file without the leader block, and stays", 2,
    when=lambda world, *_: not world.stray.client,
)  # fmt: skip
def start_stray(world, _host, _run):
    world.stray.counts = False
    world.stray_came_in_hold = world.are_most_held
    world.write(world.stray, CONFIG, world.embedded_file(world.stray))
    world.start(world.stray)


@fault(
    "a job starts from a copy of the current file for TimeLock, and idles", 3, BETWEEN,
    lambda world, _host, run: _serves_on(world, world.source, run) and not world.stray.client,
)  # fmt: skip
def start_stray_on_timelock(world, _host, _run):
    world.write(world.stray, CONFIG, world.chart[world.source])
    world.start(world.stray, is_idle=True)


@fault("a job starts from a copy of the file for TimeLock while the nodes are down, and idles", 0, INSIDE)
def start_stray_in_outage(world, host, run):
    start_stray_on_timelock(world, host, run)


@fault("that job ends", 5, when=lambda world, *_: world.stray.client)
def stop_stray(world, _host, _run):
    world.stray.client = None


@fault("a colleague goes on, from another machine", 0, BETWEEN)
def change_operator(world, _host, _run):
    world.controller = "controller-2" if world.controller == "controller-1" else "controller-1"


# What the operator does on advice. None of it is drawn.


@fault("{} is started by hand", 0, BETWEEN, lambda _w, host, _r: not (host.client or host.defect))
def start(world, host, _run):
    host.is_confirmed_down = False
    world.start(host)


@fault("atlasdb_service_ports gets one port too many", 0, BETWEEN)
def name_a_port_too_many(world, _host, _run):
    world.named_ports = [PORT, WRONG_PORT]


@fault("atlasdb_service_ports gets a wrong port in place of the right one", 0, BETWEEN)
def name_a_wrong_port(world, _host, _run):
    world.named_ports = [WRONG_PORT]


@fault("atlasdb_service_ports is corrected", 0, BETWEEN, lambda world, *_: WRONG_PORT in world.named_ports)
def correct_ports(world, _host, _run):
    world.named_ports = [PORT]


@fault("the fence is taken out of the inventory", 0, BETWEEN, lambda world, *_: FENCE in world.options)
def remove_fence(world, _host, _run):
    world.options.remove(FENCE)


@fault("{} is stopped for good, and taken out of the inventory", 0, BETWEEN, _may_leave)
def retire(world, host, run):
    destroy(world, host, run)


@fault("the operator accepts the failover", 0, BETWEEN, lambda world, *_: ACCEPTS_FAILOVER not in world.options)
def accept_failover(world, _host, _run):
    world.options.append(ACCEPTS_FAILOVER)


@fault("{} is given its kept file back", 0, BETWEEN, lambda _w, host, _r: host.marker)
def give_kept_file(world, host, _run):
    host.client = None
    world.write(host, CONFIG, kept_file(host))


@fault("{} is given the right file, and not started", 0, BETWEEN, lambda _w, host, _r: not host.has_full_disk)
def give_right_file(world, host, _run, is_embedded=False):
    host.files.pop(host.marker, None)
    world.write(host, CONFIG, right_file(world, host, is_embedded))
    host.client, host.has_foreign_file = None, True


@fault("{} is given an embedded file, and not started", 0, BETWEEN, lambda _w, host, _r: not host.has_full_disk)
def give_embedded_file(world, host, run):
    give_right_file(world, host, run, is_embedded=True)


@fault("{} is given the old login", 0, BETWEEN)
def give_old_login(world, host, _run):
    world.write(host, CONFIG, host.content.replace(NEW_LOGIN.encode(), OLD_LOGIN.encode()))
