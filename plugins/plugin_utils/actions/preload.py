# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Load plugins and compile templates once a run, and not once for each task and host.

Ansible imports a task's action in its own process, and then forks a worker for each host. What a worker loads is lost
when the task ends, and Ansible keeps no compiled code of a collection.
"""

from __future__ import annotations

import gc
import mmap
import os
from contextlib import suppress
from functools import cache
from importlib import import_module

from ansible import context
from ansible.plugins.loader import filter_loader, test_loader

from ..ansible_insides.patches import install_template_cache
from ..output.call_secrets import install_display_masking
from ..output.failed_tasks import shorten_failures
from ..output.skipped_tasks import hide_skipped_tasks
from ..output.wait_lines import print_long_waits
from .template_cache import SharedTemplateCache

_PLUGINS_PACKAGE = "ansible_collections.atlasdb.timelock.plugins"
_USES_CASSANDRA = mmap.mmap(-1, 1)
"""A byte that the workers share with the run's own process."""


def note_cassandra_in_use() -> None:
    """Have Cassandra's store and driver loaded before the first step. Else each step would load them, in the outage."""
    _USES_CASSANDRA[0] = 1


def preload_plugins(*plugins: str) -> None:
    """Load Ansible's filters and tests, and the collection's ``plugins``, before the workers are forked.

    A plugin is named like ``filter.fleet``. This also installs the masking of secrets, the patches of the default
    callback, the lines of long waits and the template cache.
    """
    # Only a run has workers: a linter imports actions too.
    if not context.CLIARGS.get("forks"):
        return
    # What is imported stays, so the garbage collector would look through it again and again for nothing.
    was_collecting = gc.isenabled()
    gc.disable()
    try:
        _import_plugins(plugins)
    finally:
        gc.freeze()
        if was_collecting:
            gc.enable()
    _install_worker_speedups()


def _import_plugins(plugins: tuple[str, ...]) -> None:
    stores = ["module_utils.stores.cassandra.store"] if _USES_CASSANDRA[0] else []
    for plugin in (*plugins, *stores):
        import_module(f"{_PLUGINS_PACKAGE}.{plugin}")
    install_display_masking()
    hide_skipped_tasks()
    shorten_failures()
    print_long_waits()
    # One of Ansible, one of Jinja and one of ours: for each, Ansible loads all that are beside it.
    for name in ("default", "list", "atlasdb.timelock.server_urls"):
        filter_loader.get(name)
    for name in ("defined", "none"):
        test_loader.get(name)
    for profile in ("c2m", "m2c"):
        with suppress(ImportError):  # Ansible may move these.
            import_module(f"ansible.module_utils._internal._json._profiles._module_legacy_{profile}")


@cache
def _install_worker_speedups() -> None:
    install_template_cache(SharedTemplateCache().get_or_compile)
    # Otherwise each worker's garbage collector writes to the memory shared with the run, which copies it.
    os.register_at_fork(after_in_child=gc.freeze)
