# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Load plugins and compile templates once a run, and not once for each task and host.

Ansible imports a task's action in its own process, and then forks a worker for each host. What a worker loads is lost
when the task ends, and Ansible keeps no compiled code of a collection.
"""

from __future__ import annotations

import gc
import os
from contextlib import suppress
from functools import cache
from importlib import import_module

from ansible import context
from ansible.plugins.loader import filter_loader, test_loader

from ..ansible_insides.patches import compile_through
from ..output.call_secrets import hide_on_screen
from ..output.skipped_tasks import hide_skipped_tasks
from .shared_code import SharedCode

_PLUGINS = "ansible_collections.atlasdb.timelock.plugins"


def preload(*plugins: str) -> None:
    """Load Ansible's filters and tests, and the collection's ``plugins``, such as ``filter.fleet``."""
    # Only a run has workers: a linter imports actions too.
    if not context.CLIARGS.get("forks"):
        return
    # What is imported stays, so the garbage collector would look through it again and again for nothing.
    was_collecting = gc.isenabled()
    gc.disable()
    try:
        _load(plugins)
    finally:
        gc.freeze()
        if was_collecting:
            gc.enable()
    _prepare_workers()


def _load(plugins: tuple[str, ...]) -> None:
    for plugin in plugins:
        import_module(f"{_PLUGINS}.{plugin}")
    # From here on, a signal gives the run a last screen.
    import_module(f"{_PLUGINS}.plugin_utils.output.last_screen")
    hide_on_screen()
    hide_skipped_tasks()
    # One of Ansible, one of Jinja and one of ours: for each, Ansible loads all that are beside it.
    for name in ("default", "list", "atlasdb.timelock.server_urls"):
        filter_loader.get(name)
    for name in ("defined", "none"):
        test_loader.get(name)
    for profile in ("c2m", "m2c"):
        with suppress(ImportError):  # Ansible may move these.
            import_module(f"ansible.module_utils._internal._json._profiles._module_legacy_{profile}")


@cache
def _prepare_workers() -> None:
    compile_through(SharedCode().code_of)
    # Otherwise each worker's garbage collector writes to the memory shared with the run, which copies it.
    os.register_at_fork(after_in_child=gc.freeze)
