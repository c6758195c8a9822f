# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Loads the file of timelock_cleanup_tasks before a run begins, which would otherwise miss it only at its end."""

from __future__ import annotations

import os

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from ...module_utils.planning.checks.task_files import CLEANUP_OPTION, advise_on_absent_files
from ...module_utils.refusal import Refusal
from .task_files import describe_load_error


def refuse_unloadable_clean_up(name: str, loader: DataLoader) -> Refusal | None:
    """Return a refusal if a task could not include the file ``name``."""
    path = os.path.abspath(os.path.expanduser(name))
    if not os.path.isfile(path):
        return _refuse(f"{name}, which is no file on this controller", advise_on_absent_files([CLEANUP_OPTION]))
    try:
        tasks = loader.load_from_file(path)
    except AnsibleError as error:
        return _refuse(f"{name}, which cannot be loaded: {describe_load_error(error)}", "Correct the file.")
    if tasks is not None and not isinstance(tasks, list):
        return _refuse(f"{name}, which is not a list of tasks", "Correct the file.")
    return None


def _refuse(what: str, do: str) -> Refusal:
    # The role reads what the refusal concerns, and then does not try the clean-up of the refused run.
    return Refusal("inventory-vars-invalid", f"{CLEANUP_OPTION} names {what}.", do, concerns=CLEANUP_OPTION)
