# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All that the simulator knows of the product by name. When a name moves, only its line here changes.

Playbooks, task files, actions, modules and filters are found as Ansible finds them, and need no line.
"""

# The other files of the simulator import these names from here, so some look unused.
# ruff: noqa: F401

from __future__ import annotations

import contextlib
import functools
import importlib
import inspect
from collections.abc import Iterator, Mapping
from pathlib import Path
from types import ModuleType
from unittest import mock

from ansible_collections.atlasdb.timelock import plugins
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal

# isort: split
# The store.
from ansible_collections.atlasdb.timelock.plugins.module_utils import bound
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate import bound_rules
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.epochs import require_guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.readings import PUNCH_TABLE
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores import interface, lock
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import row
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.connection import (
    CassandraConnection,
    Unsettled,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.store import CassandraStore
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.pgbouncer import (
    read_pgbouncer_connections,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import PunchTimeAndTimestamp
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.record import HandoverRecord

# isort: split
# TimeLock.
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.cluster import create_timelock_client

# isort: split
# A node's system.
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.as_service import resolve_hosts_as_service
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.command import Command
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.cause import (
    StartDiagnoser,
    StartDiagnosis,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.kinds import LOGGED_ERROR, FailureCause
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.restarts import estimate_restarts
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files import disk
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.lock import node_lock
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import Beside
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.plain_file import require_plain
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.installation import inspect_installation
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.interface import Manager, State
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.node import LocalNode
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.procfs import Process
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.service import Service

# isort: split
# The controller.
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import format_command
from ansible_collections.atlasdb.timelock.plugins.module_utils.run import journal
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_gone, holder_of_worker
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.task_caller import JournalingOperationCaller
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.call_environment import find_ansible_environment
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.command_line import build_playbook_command

# isort: split
# Pure functions whose results are kept.
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.renaming import to_namespace
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reversal import to_embedded
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import to_timelock

_FOLDER = Path(plugins.__path__[0])


@functools.cache
def import_plugins(folder: str = "") -> dict[str, ModuleType]:
    """Return each file below this ``folder`` of plugins/, by its dotted name there."""
    files = sorted(path for path in (_FOLDER / folder).rglob("*.py") if path.stem != "__init__")
    names = (".".join(path.relative_to(_FOLDER / folder).with_suffix("").parts) for path in files)
    package = ".".join((plugins.__name__, *Path(folder).parts))
    return {name: importlib.import_module(f"{package}.{name}") for name in names}


@contextlib.contextmanager
def replacing(stand_ins: Mapping[object, object], folder: str = "") -> Iterator[None]:
    """Within this block, the files below ``folder`` have each value of ``stand_ins`` wherever they had its key.

    A key is a function, a class, a class method or a module.
    """
    by_identity = {id(real): stand_in for real, stand_in in stand_ins.items()}
    with contextlib.ExitStack() as stack:
        for module in import_plugins(folder).values():
            for name in [name for name, value in vars(module).items() if id(value) in by_identity]:
                stack.enter_context(mock.patch.object(module, name, by_identity[id(vars(module)[name])]))
        for method in filter(inspect.ismethod, stand_ins):
            stack.enter_context(mock.patch.object(method.__self__, method.__name__, stand_ins[method]))
        yield
