# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Load plugins and compile templates once a run, and not once for each task and host.

Ansible imports a task's action in its own process, and then forks a worker for each host. What a worker loads is lost
when the task ends, and Ansible keeps no compiled code of a collection.
"""

from __future__ import annotations

import gc
from contextlib import suppress
from functools import cache
from importlib import import_module

from ansible import context
from ansible.plugins.loader import filter_loader, test_loader

from .. import ansible_insides as insides
from ..output.call_secrets import hide_on_screen
from ..output.skipped_tasks import hide_skipped_tasks
from .shared_code import SharedCode

_PLUGINS = "ansible_collections.atlasdb.timelock.plugins"


def preload(*plugins: str) -> None:
    """Load Ansible's filters and tests, and the collection's ``plugins``, such as ``filter.fleet``."""
    # Only a run has workers: a linter imports actions too.
    if not context.CLIARGS.get("forks"):
        return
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
    _spare_the_processor()
    # Otherwise each worker's garbage collector writes to the memory shared with the run, which copies it.
    gc.freeze()


@cache
def _spare_the_processor() -> None:
    insides.compile_through(SharedCode().code_of)
    insides.sleep_while_forks_are_busy()
