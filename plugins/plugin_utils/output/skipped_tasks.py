# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the collection's skipped tasks, includes and ``ok`` lines out of the output of Ansible's default callback.

Most tasks of a run only read, or are for a failure or an option, and are skipped. Their lines would bury the steps, and
their names would alarm. A playbook cannot set display_skipped_hosts or display_ok_hosts, and these would hide the tasks
of hooks and of other plays too. So the callback's public methods are wrapped. Other callbacks, and the recap, get every
task.
"""

from __future__ import annotations

from contextlib import suppress
from functools import cache
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

from ansible import constants
from ansible.plugins.loader import callback_loader
from ansible.utils.display import Display

from ..ansible_insides.features import HIDDEN_SKIPS
from ..ansible_insides.names import PrivateApiMissing
from ..ansible_insides.objects import find_displayed_result

if TYPE_CHECKING:
    from ansible.playbook.task import Task

_DISPLAY_SKIPPED, _DISPLAY_OK = "display_skipped_hosts", "display_ok_hosts"
_COLLECTION_ROOT = Path(__file__).parents[3]
_ROOTS = (_COLLECTION_ROOT, _COLLECTION_ROOT.resolve())

_SHOWN_ONLY_WITH_OK = ("warnings", "deprecations")
"""The keys of a result that the callback drops together with its ``ok`` line."""


@cache
def hide_skipped_tasks() -> None:
    """Patch Ansible's default callback to hide the collection's skipped tasks, includes and ``ok`` lines.

    They stay visible with -v, or if the user sets the callback's display options. Call it in the main process.
    """
    callback = callback_loader.get(constants.DEFAULT_STDOUT_CALLBACK, class_only=True)
    if callback and vars(callback).get("CALLBACK_NAME") == "default" and not Display().verbosity:
        with suppress(PrivateApiMissing):
            _wrap_callback_methods(callback)


def _wrap_callback_methods(callback: Any) -> None:
    """Wrap the callback so that display_skipped_hosts and display_ok_hosts can be off for the collection's tasks.

    Ansible then shows a task's name with its first result.
    """
    original = SimpleNamespace(**{method.attribute: method.read_attribute_from(callback) for method in HIDDEN_SKIPS})
    switched_off: list[str] = []

    def on_task_start(self: Any, task: Task, is_conditional: bool) -> None:
        switched_off.clear()
        if is_task_in(task, "playbooks", "roles/timelock", "roles/atlasdb"):
            options = (_DISPLAY_SKIPPED, _DISPLAY_OK)
            switched_off.extend(name for name in options if original.get_option_and_origin(self, name)[1] == "default")
        original.v2_playbook_on_task_start(self, task, is_conditional)

    def on_handler_start(self: Any, task: Task) -> None:
        switched_off.clear()
        original.v2_playbook_on_handler_task_start(self, task)

    def on_include(self: Any, included_file: object) -> None:
        if _DISPLAY_SKIPPED not in switched_off:
            original.v2_playbook_on_include(self, included_file)

    def get_option_for_task(self: Any, name: str, *args: Any, **kwargs: Any) -> Any:
        if name in switched_off and not (name == _DISPLAY_OK and _has_warning_to_show()):
            return False
        return original.get_option(self, name, *args, **kwargs)

    callback.v2_playbook_on_task_start = on_task_start
    callback.v2_playbook_on_handler_task_start = on_handler_start
    callback.v2_playbook_on_include = on_include
    callback.get_option = get_option_for_task


def _has_warning_to_show() -> bool:
    result = find_displayed_result()
    return any(result.get(key) for key in _SHOWN_ONLY_WITH_OK)


def is_run_by_collection(task: Task) -> bool:
    """Return whether ``task`` uses a module of the collection, or is run by one of its roles, as a hook is."""
    if (task.resolved_action or task.action).startswith("atlasdb.timelock."):
        return True
    return any(Path(folder).is_relative_to(root / "roles") for folder in task.get_search_path() for root in _ROOTS)


def is_task_in(task: Task, *folders: str) -> bool:
    """Return whether the file of ``task`` is in one of these ``folders`` of the collection. That of a hook is not."""
    return bool(task.get_path().startswith(tuple(f"{root / folder}/" for root in _ROOTS for folder in folders)))
