# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each kind of restore does to the world, and the rule that says whether anything can show it."""

from __future__ import annotations

import copy
from collections.abc import Mapping

from .servers import Cassandra
from .world import CONFIG, INVALIDATED, OPEN, World

STORE = "the store"
"""A snapshot of the database's disks. It has the record, the logins and the tables' identity of its time."""
DUMP = "a dump of the whole database"
"""The service's tables and the record. PostgreSQL makes the tables anew, and the logins stay as they are."""
TABLES = "the service's tables beside the present record"
"""As pg_restore --clean does with a dump that lacks the record, or a snapshot of the service's tables on Cassandra."""
TABLES_ALONE = "the service's tables into a database without a record"
TABLE = "the timestamp table"
"""Only its rows, so _punch stays."""
TIMELOCK = "TimeLock"
FILES = "the files"
"""The nodes' configuration, from a repository."""
HOSTS = "the whole hosts"
"""Their disks, with all that runs have left there."""

OF_THE_STORE = (STORE, DUMP, TABLES, TABLES_ALONE, TABLE)


def restore_part(world: World, part: str, backup: World) -> None:
    """Give the ``world`` this ``part`` as it is in ``backup``, an earlier copy of it."""
    backup = copy.deepcopy(backup)
    if part in OF_THE_STORE:
        _restore_store(world, part, backup)
    if part == TIMELOCK:
        world.namespaces = backup.namespaces
    for host, old in zip(world.hosts, backup.hosts, strict=True):
        if part == HOSTS:
            host.files = old.files
            host.epoch = old.epoch
        if part in (FILES, HOSTS):
            world.write(host, CONFIG, old.content)


def _restore_store(world: World, part: str, backup: World) -> None:
    world.store = backup.store
    world.bound = backup.bound
    if part != TABLE:
        world.punches = backup.punches
    if part in (STORE, DUMP):
        world.record = backup.record
        world.store_left_by_run = backup.store_left_by_run
    if part == TABLES_ALONE:
        world.record = None
    if part == STORE:
        world.old_login_works = backup.old_login_works
        world.table_oid = backup.table_oid
    elif part != TABLE:
        world.table_oid += 1
    if world.is_on_cassandra:
        _restore_rows(world, part, backup)


def _restore_rows(world: World, part: str, backup: World) -> None:
    """Do the same to Cassandra's rows. AtlasDB derives a table's id from its name, so no restore changes that."""
    old = Cassandra.of(backup)
    if part == STORE:
        world.cassandra = old.moved_to(world)
        return
    present = Cassandra.of(world)
    present.cells = old.cells
    if part == DUMP:
        present.record = old.record
    if part == TABLES_ALONE:
        present.record = None
        present.has_record_table = False


def get_counter(world: World) -> int:
    """Return the counter of the source that the store names: its own bound, or that of the service's namespace."""
    if world.store != INVALIDATED:
        return world.bound
    is_on_record = world.record and "namespace" in world.record.document
    namespace = world.namespace if is_on_record else world.last_namespace
    return world.namespaces.get(namespace, 0)


def get_highest_punch(world: World) -> int:
    return max(number for _at, number in world.punches)


def can_be_seen(world: World, backups: Mapping[str, World]) -> bool:
    """Return whether anything shows that the ``world`` has been restored from these ``backups``.

    This is the rule of "A restored backup" in docs/limits.md. It asks the world, and not the product.
    """
    if get_highest_punch(world) > get_counter(world):
        return True
    stores = [backup for part, backup in backups.items() if part in OF_THE_STORE]
    if not stores:
        return False
    epoch_of_backup = _get_epoch(stores[0])
    if any(host.epoch > max(epoch_of_backup, _get_epoch(world)) for host in world.hosts):
        return True
    if not world.record:
        return False
    left = world.store_left_by_run
    has_later_run = world.record.epoch > epoch_of_backup
    lacks_closing_or_invalidation = left.state not in (OPEN, world.store)
    if has_later_run and (lacks_closing_or_invalidation or left.number > world.bound):
        return True
    if "identity" not in world.record.document:
        return False  # The only run has died between its lock and its note of the store.
    has_new_table = left.table_oid != world.table_oid and not world.is_on_cassandra
    return has_new_table and world.store != INVALIDATED


def _get_epoch(world: World) -> int:
    return world.record.epoch if world.record else 0


def enable_old_login(world: World) -> None:
    """Undo a fence by hand."""
    world.old_login_works = True
    if world.cassandra:
        world.cassandra.may_log_in = True
        world.cassandra.rights = {"SELECT", "MODIFY"}
