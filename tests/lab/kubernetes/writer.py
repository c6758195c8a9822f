# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stand-ins for the controllers that react to a change of a workload's configuration."""

from __future__ import annotations

import json
import os
import queue
import subprocess
import threading
import time

from lab.kubernetes.cluster import PATIENCE_SECONDS, as_list
from lab.kubernetes.pod import CONTAINER
from lab.kubernetes.shape import Manifest, Restarts
from lab.kubernetes.workload import Workload, digest


class Writer:
    """The `writer` of a workload's shape, at work from now until `close`. `writes` counts what it has done.

    It writes nothing while somebody else holds `gate`, and catches up afterwards.
    """

    def __init__(self, workload: Workload):
        assert workload.shape.writer
        self.writes = 0
        self.gate = threading.Lock()
        self._workload, self._how = workload, workload.shape.writer
        self._changes: queue.Queue[tuple[float, str] | None] = queue.Queue()
        self._closed = threading.Event()
        self._failure: RuntimeError | None = None
        command = ["kubectl", "--namespace", workload.namespace, "get", workload.source, "--watch"]
        with workload.cluster.inside():
            self._watch = subprocess.Popen(
                [*command, '--output=jsonpath={.data}{"\\n"}'], env=os.environ | workload.cluster.environment(),
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
            )  # fmt: skip
        assert self._watch.stdout
        self._lines = self._watch.stdout
        self._data = self._lines.readline()
        self._threads = [threading.Thread(target=work, daemon=True) for work in (self._listen, self._react)]
        for thread in self._threads:
            thread.start()

    def settle(self) -> None:
        """Until it has reacted to each change, and its rollouts have ended. Raises RuntimeError if it has failed."""
        self._changes.join()
        if self._failure:
            raise self._failure
        if isinstance(self._how, Restarts):
            self._workload.kubectl("rollout", "status", self._workload.unit, f"--timeout={PATIENCE_SECONDS}s")

    def close(self) -> None:
        self._closed.set()
        self._watch.kill()
        for thread in self._threads:
            thread.join()
        self._watch.communicate()

    def _listen(self) -> None:
        for data in self._lines:
            if data != self._data:
                self._data = data
                self._changes.put((time.monotonic() + self._how.seconds, data))
        if not self._closed.is_set():
            self._failure = RuntimeError(f"The watch of {self._workload.source} has ended.")
        self._changes.put(None)

    def _react(self) -> None:
        react = self._restart if isinstance(self._how, Restarts) else self._write_back
        for due, data in iter(self._changes.get, None):
            try:
                if not self._closed.wait(max(0, due - time.monotonic())):
                    with self.gate:
                        react(data)
            except RuntimeError as error:
                self._failure = error
            finally:
                self._changes.task_done()
        self._changes.task_done()

    def _restart(self, data: str) -> None:
        container = {"name": CONTAINER, "env": [{"name": "CONFIGURATION_HASH", "value": digest(data)}]}
        patch = {"spec": {"template": {"spec": {"containers": [container]}}}}
        self._write("patch", self._workload.unit, "--patch-file=/dev/stdin", given=patch)

    def _write_back(self, data: str) -> None:
        assert not isinstance(self._how, Restarts)
        if self._workload.decoded(json.loads(data)) == self._workload.files:
            return
        configuration, *_others, workload = self._workload.manifests()
        if self._how.everything:
            self._write("replace", "--filename=-", given=as_list(configuration, workload))
        else:
            self._write("apply", "--server-side", "--force-conflicts", "--filename=-", given=configuration)

    def _write(self, *arguments: str, given: Manifest) -> None:
        while True:
            try:
                self._workload.kubectl(*arguments, f"--field-manager={self._how.manager}", given=json.dumps(given))
                break
            except RuntimeError as error:
                if "the object has been modified" not in str(error):
                    raise
        self.writes += 1
