# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Mixins that record an action's effect or look in the run's journal."""

from __future__ import annotations

import contextlib
import os
import time

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ...module_utils.printable import printable
from ...module_utils.run.journal import EFFECTS, LOOKS, append, entry, look_entry, with_plan
from ...module_utils.run.life_sign import Keeper
from ..output.last_screen import note

_KEEPER = Keeper()
"""Ansible loads this file in its main process, together with the plan's action."""


class _Writing:
    """Writes the journal, except in check mode or outside a run of the roles.

    A failed write only warns: the handover depends on the record in the key-value service, not on the journal.
    """

    @property
    def _module(self) -> str:
        # Use the action's resolved name: a step runs the actions of several modules in one task.
        return self.ansible_name.rpartition(".")[2]

    def _journal(self, task_vars: dict) -> tuple:
        names = ("timelock_run_id", "atlasdb_service_name", "timelock_step", "timelock_report_dir")
        if self._task.check_mode or not all(name in task_vars for name in names):
            return None, {}
        run_id, service, step, folder = (self._templar.template(task_vars[name]) for name in names)
        who = {"run": run_id, "service": service, "node": task_vars["inventory_hostname"], "step": step}
        return os.path.join(folder, f"{run_id}.jsonl"), who

    def _playbook(self, task_vars: dict) -> str:
        return self._templar.template(task_vars.get("timelock_playbook", "migrate.yml"))

    @staticmethod
    def _write(path: str | None, line: dict) -> None:
        if path is None:
            return
        try:
            append(path, line)
        except OSError as error:
            Display().warning(printable(f"The journal {path} cannot be written: {error.strerror}"))


class Journalled(_Writing):
    """Journals an effect. List this mixin before the action's base class."""

    def run(self, tmp=None, task_vars=None):
        path, who = self._journal(task_vars)
        if path is not None:
            note(path, self._playbook(task_vars))
        effect = EFFECTS[self._module]
        self._write(path, entry(effect, who))
        # After an exception, such as a lost connection, it is unknown whether the effect happened.
        result = {"failed": True}
        try:
            result = super().run(tmp, task_vars)
        finally:
            self._write(path, entry(effect, who, result))
        return result

    def _life_sign(self, task_vars: dict) -> dict | None:
        """The run's life sign, which is kept beside its journal."""
        path, _who = self._journal(task_vars)
        return path and _KEEPER.sign(f"{os.path.splitext(path)[0]}.lock")


class JournalledLook(_Writing):
    """Journals a look. List this mixin before the action's base class."""

    def run(self, tmp=None, task_vars=None):
        began = time.monotonic()
        result = super().run(tmp, task_vars)
        path = None
        # Before a run exists, the inventory may set one of the journal's variables. The plan refuses that.
        with contextlib.suppress(AnsibleError):
            path, who = self._journal(task_vars)
        if path is not None:
            line = look_entry(LOOKS[self._module], who, result, time.monotonic() - began)
            if "services" in result:
                settings = {key: self._task.args.get(key) for key in ("server_version", "validate_certs")}
                line = with_plan(line, result, {"playbook": self._playbook(task_vars), **settings})
            self._write(path, line)
        return result
