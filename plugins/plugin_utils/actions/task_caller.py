# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs and journals the operations that a task calls on the controller, for a module or for a handover step."""

from __future__ import annotations

from collections.abc import Callable

from ansible.utils.display import Display

from ...module_utils.operations.handover_record import handover_record
from ...module_utils.printable import printable
from ...module_utils.refusal import Refusal
from ...module_utils.run.holder import holder_gone, holder_of_worker
from ...module_utils.run.operation import Call, Caller, Result
from ...module_utils.stores.record import RecordedRunState, RunLockHolder
from .journalled import TaskJournal


class JournalingOperationCaller(Caller):
    """Runs the operations that an Ansible task calls, logs each in the run's journal if any, and shows warnings.

    ``run`` runs a call where the task is delegated to.
    """

    def __init__(self, check_mode: bool, journal: TaskJournal | None, run: Callable[[Call], Result]) -> None:
        super().__init__(check_mode)
        self._journal = journal
        self._run = run

    def perform(self, call: Call) -> Result:
        run = self._call_handover_record if call.module == handover_record.__name__ else self._run
        journal = self._journal
        result = journal.around(call.module, call.arguments, lambda: run(call), call.step) if journal else run(call)
        for caution in result.get("cautions", []):
            Display().warning(printable(caution))
        return result

    def _call_handover_record(self, call: Call) -> Result:
        """Call the module handover_record, adding this run's identity as lock holder and its journal's summary.

        Only the controller knows these. Take the lock over from a dead run of this machine.
        """
        arguments, journal = dict(call.arguments), self._journal
        if not arguments.get("holder"):
            try:
                holder = holder_of_worker(str(arguments.get("run_id")))
            except Refusal as refusal:
                return refusal.result()
            holder["life_sign"] = journal.life_sign() if journal else None
            arguments["holder"] = holder
        # The summary is for readers who can reach the store, but not this machine.
        has_news = arguments.get("changes") or (arguments.get("observations") and arguments["state"] != "taken")
        if journal and has_news and (summary := journal.summary()) is not None:
            arguments["changes"] = {**arguments["changes"], **RecordedRunState(journal=summary)}
        result = self._run(call._replace(arguments=arguments))
        other: RunLockHolder | None = result.get("holder") if result.get("code") == "operator-locked" else None
        if other and holder_gone(other):
            return self._run(call._replace(arguments={**arguments, "take_over": other["run_id"]}))
        return result
