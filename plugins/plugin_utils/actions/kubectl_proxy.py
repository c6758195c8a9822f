# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster's API at a socket of this user alone, through ``kubectl proxy``, and the ports that it forwards.

``kubectl port-forward`` would take a process for each pod, let every local user in, and end with the first connection
that is reset. Here each connection has a WebSocket of its own to the API's ``portforward``.
"""

from __future__ import annotations

import http.client
import json
import os
import select
import shutil
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress
from typing import IO
from urllib.parse import quote, urlencode, urlsplit
from urllib.request import getproxies, proxy_bypass

from ...module_utils.kubernetes.cluster_names import Obstacle, PodName
from ...module_utils.kubernetes.kubectl import Object
from ...module_utils.printable import brief
from ...module_utils.refusal import Refusal
from ..kubernetes_binding import Context, bind_context, choose_kubeconfig
from .forwarding import SILENCES, SILENT_SECONDS
from .node_action import run_on_controller

try:
    import websocket
except ImportError:
    websocket = None  # type: ignore[assignment]

ANSWER_SECONDS = 30
_SERVING = b"Starting to serve"
_KEEPER = 'folder=$1; shift; "$@" </dev/null & exec >&- 2>&-; read -r _; rm -rf "$folder"; kill -KILL 0'
"""Runs a command until its own input ends, which it does when this process ends, however that happens."""
_OPTIONS = ("--append-server-path", "--reject-methods=^(POST|PUT|PATCH|DELETE)$")
_LONGEST_FOLDER = 70
"""The whole path of a socket may have about 100 bytes."""
_GROUPS = {"endpointslices": "apis/discovery.k8s.io/v1"}
_DATA, _ERRORS = 0, 1
"""The channels of a forwarded port. A message begins with its channel, and the first of each has only the port."""
_MOST_BYTES = 1 << 15
_REACH_IT = "See that kubectl reaches the cluster from here, and check atlasdb_kubernetes_context."
_WITHOUT_PROXY = (
    "Use a controller that reaches the API directly, or a local tunnel to it as the kubeconfig's server. Or reach the"
    " stores and TimeLock through timelock_via."
)
_RIGHTS = (
    "In each namespace of timelock_via_kubernetes, let it list services, endpointslices and pods, and get and create"
    " pods/portforward."
)


class KubectlProxy:
    """That of a ``context``, which is kubectl's own if empty. It starts at its first use. Methods raise Obstacle."""

    def __init__(self, context: str) -> None:
        self._context = context
        self._starting = threading.Lock()
        self._keeper: subprocess.Popen[bytes] | None = None
        self._path = ""
        self._is_closed = False

    @property
    def context(self) -> Context:
        """The context to which the run is bound."""
        try:
            return bind_context(self._context, run_on_controller)
        except Refusal as refusal:
            raise Obstacle(refusal.found, refusal.do) from None

    @property
    def kubectl(self) -> tuple[str, ...]:
        """The command, with the options that lead to that context."""
        context = self.context
        named = [f"--context={context.name}"] if context.name else []
        return ("kubectl", *choose_kubeconfig(context, run_on_controller), *named)

    def close(self) -> None:
        with self._starting:
            self._is_closed = True
            self._stop()

    def list(self, resource: str, namespace: str, selector: str) -> Sequence[Object]:
        """See names.Lister."""
        path = f"/{_GROUPS.get(resource, 'api/v1')}/namespaces/{quote(namespace)}/{resource}"
        with closing(http.client.HTTPConnection("localhost")) as api:
            api.sock = self._connect()
            try:
                api.request("GET", f"{path}?{urlencode({'fieldSelector': selector})}")
                answer = api.getresponse()
                body = answer.read()
                if answer.status != http.client.OK:
                    raise _refused(f"list {resource} in {namespace}", answer.status, body)
                return list(json.loads(body)["items"])
            except (OSError, http.client.HTTPException, ValueError, KeyError) as error:
                raise _no_answer(error) from None

    def forward(self, pod: PodName, port: int) -> Forward:
        """A new connection to ``port`` of the pod's loopback network. It tells only later whether anything listens."""
        if websocket is None:
            raise Obstacle("The Python library websocket-client is missing.", "Run: pip install websocket-client.")
        url = f"ws://localhost/api/v1/namespaces/{pod.namespace}/pods/{pod.name}/portforward?ports={port}"
        try:
            wire = websocket.create_connection(
                url, socket=self._connect(), subprotocols=["v4.channel.k8s.io"], suppress_origin=True
            )
        except websocket.WebSocketBadStatusException as error:
            body = error.resp_body or b""
            # The API answers with JSON, and kubectl tells of its own failure in plain text.
            is_from_kubectl = error.status_code >= http.client.INTERNAL_SERVER_ERROR and not body.startswith(b"{")
            refused = _refused(f"use pods/portforward of {pod}", error.status_code, body)
            raise (self._blame_proxy(refused) if is_from_kubectl else refused) from None
        except (OSError, websocket.WebSocketException) as error:
            raise self._blame_proxy(_no_answer(error)) from None
        return Forward(wire)

    def _blame_proxy(self, obstacle: Obstacle) -> Obstacle:
        """Return the ``obstacle`` of a forward, with its cause if kubectl reaches the API through a proxy.

        kubectl proxy takes that for lists, and connects directly for a WebSocket. The proxy's URL may have a password.
        """
        command = [*self.kubectl, "config", "view", "--minify", "--output=json"]
        try:
            cluster = json.loads(run_on_controller(command, "", ANSWER_SECONDS).output)["clusters"][0]["cluster"]
            server = urlsplit(cluster["server"])
        except (OSError, ValueError, LookupError, TypeError):
            return obstacle
        by_variable = server.scheme in getproxies() and not proxy_bypass(server.netloc)
        if not (cluster.get("proxy-url") or by_variable):
            return obstacle
        setting = "proxy-url in the kubeconfig" if cluster.get("proxy-url") else f"{server.scheme.upper()}_PROXY"
        cause = f"kubectl reaches the API through a proxy ({setting}), which it does not use to forward a port."
        return Obstacle(f"{cause} {obstacle.found}", _WITHOUT_PROXY)

    def _connect(self) -> socket.socket:
        """Starts kubectl if it does not run, or runs no more."""
        with self._starting:
            try:
                with suppress(ConnectionRefusedError, FileNotFoundError):
                    if self._keeper:
                        return _connected(self._path)
                self._stop()
                self._start()
                return _connected(self._path)
            except OSError as error:
                raise _no_answer(error) from None

    def _start(self) -> None:
        if self._is_closed:
            raise ConnectionAbortedError("the task has ended")
        if not shutil.which("kubectl"):
            raise Obstacle("kubectl cannot be run on the controller.", "Install kubectl, in a folder of PATH.")
        kubectl = self.kubectl
        is_short = len(os.fsencode(tempfile.gettempdir())) <= _LONGEST_FOLDER
        folder = tempfile.mkdtemp(prefix="atlasdb-timelock-", dir=None if is_short else "/tmp")
        self._path = os.path.join(folder, "api")
        self._keeper = keeper = subprocess.Popen(
            ["sh", "-c", _KEEPER, "sh", folder, *kubectl, "proxy", f"--unix-socket={self._path}", *_OPTIONS],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0,
            env={**os.environ, "KUBERC": "off"}, start_new_session=True,
        )  # fmt: skip
        printed, output, deadline = b"", keeper.stdout, time.monotonic() + ANSWER_SECONDS
        while _SERVING not in printed:
            has_more = output and select.select([output], [], [], max(0.0, deadline - time.monotonic()))[0]
            if not (output and has_more and (more := output.read(_MOST_BYTES))):
                said = printed.decode(errors="replace").strip().rpartition("\n")[2] or "no reason given"
                raise Obstacle(f"kubectl proxy has not started: {brief(said).rstrip('.')}.", _REACH_IT)
            printed += more
        # It logs each connection that fails, and would block on a full pipe.
        threading.Thread(target=_drain, args=(output,), daemon=True).start()

    def _stop(self) -> None:
        keeper, self._keeper = self._keeper, None
        if keeper and keeper.stdin:
            keeper.stdin.close()
            keeper.wait()


class Forward:
    """One connection to a port of a pod. ``error`` is what the pod's machine has said of it."""

    def __init__(self, wire: websocket.WebSocket) -> None:
        self._wire = wire
        self._begun: set[int] = set()
        self.error = ""

    def carry(self, end: socket.socket) -> None:
        """Pass bytes between ``end`` and the pod, until either closes or the route falls silent."""
        silences, ready = 0, select.poll()
        for one in (end, self._wire):
            ready.register(one, select.POLLIN)
        with suppress(OSError, websocket.WebSocketException), ExitStack() as stack:
            stack.callback(self._wire.shutdown)
            while silences <= SILENCES:
                readable = dict(ready.poll(1000 * SILENT_SECONDS))
                if not readable:
                    silences += 1
                    self._wire.ping()
                if end.fileno() in readable:
                    if not (data := end.recv(_MOST_BYTES)):
                        return
                    self._wire.send_binary(bytes([_DATA]) + data)
                if self._wire.fileno() in readable:  # type: ignore[no-untyped-call]
                    silences = 0
                    if not self._deliver(end):
                        return

    def _deliver(self, end: socket.socket) -> bool:
        """Pass the next message on. Whether the connection is still open."""
        kind, message = self._wire.recv_data(control_frame=True)
        if kind != websocket.ABNF.OPCODE_BINARY or not message:
            return bool(kind != websocket.ABNF.OPCODE_CLOSE)
        channel, data = message[0], message[1:]
        if channel not in self._begun:
            self._begun.add(channel)
            data = data[2:]
        if channel == _ERRORS:
            self.error = data.decode(errors="replace")
        else:
            end.sendall(data)
        return not self.error


def _connected(path: str) -> socket.socket:
    wire = socket.socket(socket.AF_UNIX)
    try:
        wire.connect(path)
    except OSError:
        wire.close()
        raise
    wire.settimeout(ANSWER_SECONDS)
    return wire


def _drain(output: IO[bytes]) -> None:
    with output:
        while output.read(_MOST_BYTES):
            pass


def _refused(what: str, status: int, body: bytes) -> Obstacle:
    said = body.decode(errors="replace").strip()
    with suppress(ValueError, KeyError, TypeError):
        said = json.loads(said)["message"]
    if status == http.client.FORBIDDEN:
        return Obstacle(f"The login of kubectl may not {what}.", _RIGHTS)
    return Obstacle(f"kubectl cannot {what}: {brief(said).rstrip('.') or f'status {status}'}.", _REACH_IT)


def _no_answer(error: Exception) -> Obstacle:
    return Obstacle(f"The cluster's API does not answer through kubectl: {brief(str(error)).rstrip('.')}.", _REACH_IT)
