# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes the effects and checks of a task into the journal of its run."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ...module_utils.printable import printable
from ...module_utils.run import journal
from ...module_utils.run.journal_line import JournalLine, JournalLineOrigin
from ...module_utils.run.liveness_lock import LivenessLockKeeper
from ...module_utils.run.operation import Result
from ...module_utils.stores.record import JournalEntrySummary, RunLivenessLockFile
from ..output.call_secrets import mask_secrets_in_result
from ..output.last_screen import save_journal_line_for_exit

_KEEPER = LivenessLockKeeper()
"""Ansible loads this file in its main process, together with the plan's action."""


@dataclass(frozen=True)
class TaskJournal:
    """The journal at ``path``, for one task.

    A failed write only warns: the handover depends on the record in the store, not on the journal.
    """

    path: str
    who: JournalLineOrigin
    playbook: str

    @classmethod
    def of(cls, task_vars: Mapping, value_of: Callable, check_mode: bool) -> TaskJournal | None:
        """None in check mode, and outside a run of the roles. ``value_of`` evaluates a variable's template."""
        names = ("timelock_run_id", "atlasdb_service_name", "timelock_step", "timelock_report_dir")
        if check_mode or not all(name in task_vars for name in names):
            return None
        # Before a run exists, the inventory may set one of these variables. The plan refuses that.
        with contextlib.suppress(AnsibleError):
            run_id, service, step, folder = (value_of(task_vars[name]) for name in names)
            who: JournalLineOrigin = {
                "run": run_id,
                "service": service,
                "node": task_vars["inventory_hostname"],
                "step": step,
            }
            playbook = value_of(task_vars.get("timelock_playbook", "migrate.yml"))
            return cls(os.path.join(folder, f"{run_id}.jsonl"), who, playbook)
        return None

    def around(self, module: str, arguments: Mapping, perform: Callable[[], Result], step: str | None = None) -> Result:
        """The result of ``perform``, which does the work of ``module``, as part of this task's or another ``step``."""
        who: JournalLineOrigin = {**self.who, "step": step or self.who["step"]}
        began = time.monotonic()
        if module in journal.EFFECTS:
            return self._around_effect(journal.EFFECTS[module], who, perform)
        result = perform()
        if module in journal.LOOKS:
            line = journal.look_entry(journal.LOOKS[module], who, result, time.monotonic() - began)
            if "services" in result:
                line = journal.with_plan(line, result, {**arguments, "playbook": self.playbook})
            self._write(line)
        return result

    def _around_effect(self, effect: str, who: JournalLineOrigin, perform: Callable[[], Result]) -> Result:
        self._write(journal.entry(effect, who))
        # After an exception, such as a lost connection, it is unknown whether the effect happened.
        result = {"failed": True}
        try:
            result = perform()
        finally:
            # The call that waits for an effect in the background writes its end.
            if not result.get("under_way"):
                self._write(journal.entry(effect, who, result))
        return result

    def _write(self, line: JournalLine) -> None:
        line = mask_secrets_in_result(line)
        save_journal_line_for_exit(self.path, self.playbook, line)
        try:
            journal.append(self.path, line)
        except OSError as error:
            Display().warning(printable(f"The journal {self.path} cannot be written: {error.strerror}"))

    def life_sign(self) -> RunLivenessLockFile | None:
        """The run's life sign, which is kept beside its journal."""
        return _KEEPER.create_lock(f"{os.path.splitext(self.path)[0]}.lock")

    def summary(self) -> list[JournalEntrySummary] | None:
        """The service's effects until now, for its record; None if the journal cannot be read."""
        try:
            told = journal.short(journal.read(self.path, self.who["service"]), self.who["service"])
        except OSError:
            return None
        return [one for one in told if (one["effect"], one["came"]) != ("record", journal.BEGUN)]


class Journalled:
    """Journals an effect on a node. List this mixin before the action's base class."""

    def run(self, tmp=None, task_vars=None):
        perform = partial(super().run, tmp, task_vars)
        of_task = TaskJournal.of(task_vars, self._templar.template, self._task.check_mode)
        return of_task.around(self.ansible_name.rpartition(".")[2], self._task.args, perform) if of_task else perform()
