# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists Kubernetes objects and forwards ports of pods, through ``kubectl proxy`` on a private Unix socket.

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

from ...module_utils.kubernetes.cluster_names import ClusterRouteError, PodName
from ...module_utils.kubernetes.kubectl import ApiObject
from ...module_utils.printable import brief
from ...module_utils.refusal import Refusal
from ..kubernetes_binding import KubeContext, build_kubeconfig_option, pin_kubectl_context
from .forwarding import KEEPALIVE_COUNT, KEEPALIVE_SECONDS
from .node_action import run_on_controller

try:
    import websocket
except ImportError:
    websocket = None  # type: ignore[assignment]

API_TIMEOUT_SECONDS = 30
_READY_MESSAGE = b"Starting to serve"
_SUPERVISOR_SCRIPT = 'folder=$1; shift; "$@" </dev/null & exec >&- 2>&-; read -r _; rm -rf "$folder"; kill -KILL 0'
"""A shell script that runs a command until the script's stdin closes, and then kills it and removes its folder.

The input closes when this process ends, however that happens.
"""
_PROXY_OPTIONS = ("--append-server-path", "--reject-methods=^(POST|PUT|PATCH|DELETE)$")
_MAX_FOLDER_PATH_BYTES = 70
"""The longest path of a temporary folder that can hold a Unix socket, whose whole path may have about 100 bytes."""
_API_PATHS_BY_RESOURCE = {"endpointslices": "apis/discovery.k8s.io/v1"}
_DATA_CHANNEL, _ERROR_CHANNEL = 0, 1
"""The channels of a forwarded port. A message begins with its channel, and the first of each has only the port."""
_MAX_READ_BYTES = 1 << 15
_UNREACHABLE_ADVICE = "Check that kubectl reaches the cluster from here, and check atlasdb_kubernetes_context."
_HTTP_PROXY_ADVICE = (
    "Use a controller that reaches the API directly, or a local tunnel to it as the kubeconfig's server. Or reach the"
    " stores and TimeLock through timelock_via."
)
_RBAC_ADVICE = (
    "In each namespace of timelock_via_kubernetes, let that login list services, endpointslices and pods, and get and"
    " create pods/portforward."
)


def check_websocket_library() -> Refusal | None:
    """Return a refusal if the library is missing without which no port of a pod can be forwarded."""
    if websocket is not None:
        return None
    found = "The Python library websocket-client is missing, and timelock_via_kubernetes needs it."
    return Refusal("controller-requirements", found, "Run: pip install 'websocket-client>=1.9.2'.")


class KubectlProxy:
    """A ``kubectl proxy`` process for one context, through which objects are listed and pod ports are forwarded.

    An empty ``context`` is kubectl's current one. The process starts at its first use. Methods raise ClusterRouteError.
    """

    def __init__(self, context: str) -> None:
        self._context = context
        self._start_lock = threading.Lock()
        self._supervisor: subprocess.Popen[bytes] | None = None
        self._socket_path = ""
        self._is_closed = False

    @property
    def pinned_context(self) -> KubeContext:
        """The kubectl context to which the run is pinned."""
        try:
            return pin_kubectl_context(self._context, run_on_controller)
        except Refusal as refusal:
            raise ClusterRouteError(refusal.found, refusal.do) from None

    @property
    def kubectl_command(self) -> tuple[str, ...]:
        """The start of a kubectl command line, with the options that select the run's pinned context."""
        context = self.pinned_context
        options = [f"--context={context.name}"] if context.name else []
        return ("kubectl", *build_kubeconfig_option(context, run_on_controller), *options)

    def close(self) -> None:
        with self._start_lock:
            self._is_closed = True
            self._stop_proxy()

    def list_objects(self, resource: str, namespace: str, selector: str) -> Sequence[ApiObject]:
        """Return the Kubernetes objects of a ``resource`` in ``namespace`` that match the field ``selector``."""
        path = f"/{_API_PATHS_BY_RESOURCE.get(resource, 'api/v1')}/namespaces/{quote(namespace)}/{resource}"
        with closing(http.client.HTTPConnection("localhost")) as api:
            api.sock = self._connect()
            try:
                api.request("GET", f"{path}?{urlencode({'fieldSelector': selector})}")
                response = api.getresponse()
                body = response.read()
                if response.status != http.client.OK:
                    raise _build_http_status_error(f"list {resource} in {namespace}", response.status, body)
                return list(json.loads(body)["items"])
            except (OSError, http.client.HTTPException, ValueError, KeyError) as error:
                raise _build_no_response_error(error) from None

    def open_port_forward(self, pod: PodName, port: int) -> PodPortForward:
        """Open a forwarded connection to ``port`` on the loopback address of ``pod``.

        Whether anything listens there shows only later.
        """
        url = f"ws://localhost/api/v1/namespaces/{pod.namespace}/pods/{pod.name}/portforward?ports={port}"
        try:
            tunnel = websocket.create_connection(
                url, socket=self._connect(), subprotocols=["v4.channel.k8s.io"], suppress_origin=True
            )
        except websocket.WebSocketBadStatusException as error:
            body = error.resp_body or b""
            # The API answers with JSON, and kubectl reports its own failure in plain text.
            is_from_kubectl = error.status_code >= http.client.INTERNAL_SERVER_ERROR and not body.startswith(b"{")
            refused = _build_http_status_error(f"use pods/portforward of {pod}", error.status_code, body)
            raise (self._blame_http_proxy_if_set(refused) if is_from_kubectl else refused) from None
        except (OSError, websocket.WebSocketException) as error:
            raise self._blame_http_proxy_if_set(_build_no_response_error(error)) from None
        return PodPortForward(tunnel)

    def _blame_http_proxy_if_set(self, failure: ClusterRouteError) -> ClusterRouteError:
        """Return the ``failure`` of a port forward, naming an HTTP proxy as the cause if kubectl is set to use one.

        kubectl uses it for lists, and connects directly for a WebSocket. The proxy's URL may have a password.
        """
        command = [*self.kubectl_command, "config", "view", "--minify", "--output=json"]
        try:
            cluster = json.loads(run_on_controller(command, "", API_TIMEOUT_SECONDS).output)["clusters"][0]["cluster"]
            server = urlsplit(cluster["server"])
        except (OSError, ValueError, LookupError, TypeError):
            return failure
        by_variable = server.scheme in getproxies() and not proxy_bypass(server.netloc)
        if not (cluster.get("proxy-url") or by_variable):
            return failure
        setting = "proxy-url in the kubeconfig" if cluster.get("proxy-url") else f"{server.scheme.upper()}_PROXY"
        cause = f"kubectl reaches the API through a proxy ({setting}), which it does not use to forward a port."
        return ClusterRouteError(f"{cause} {failure.found}", _HTTP_PROXY_ADVICE)

    def _connect(self) -> socket.socket:
        """Return a socket connected to ``kubectl proxy``, which is started first if it does not run."""
        with self._start_lock:
            try:
                with suppress(ConnectionRefusedError, FileNotFoundError):
                    if self._supervisor:
                        return _connect_unix_socket(self._socket_path)
                self._stop_proxy()
                self._start_proxy()
                return _connect_unix_socket(self._socket_path)
            except OSError as error:
                raise _build_no_response_error(error) from None

    def _start_proxy(self) -> None:
        if self._is_closed:
            raise ConnectionAbortedError("the task has ended")
        if not shutil.which("kubectl"):
            raise ClusterRouteError("kubectl cannot be run on the controller.", "Install kubectl, in a folder of PATH.")
        kubectl = self.kubectl_command
        is_short = len(os.fsencode(tempfile.gettempdir())) <= _MAX_FOLDER_PATH_BYTES
        folder = tempfile.mkdtemp(prefix="atlasdb-timelock-", dir=None if is_short else "/tmp")
        self._socket_path = os.path.join(folder, "api")
        proxy = [*kubectl, "proxy", f"--unix-socket={self._socket_path}", *_PROXY_OPTIONS]
        self._supervisor = supervisor = subprocess.Popen(
            ["sh", "-c", _SUPERVISOR_SCRIPT, "sh", folder, *proxy],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0,
            env={**os.environ, "KUBERC": "off"}, start_new_session=True,
        )  # fmt: skip
        printed, output, deadline = b"", supervisor.stdout, time.monotonic() + API_TIMEOUT_SECONDS
        while _READY_MESSAGE not in printed:
            has_more = output and select.select([output], [], [], max(0.0, deadline - time.monotonic()))[0]
            if not (output and has_more and (more := output.read(_MAX_READ_BYTES))):
                silence = "it has ended" if has_more else f"it has not answered in {API_TIMEOUT_SECONDS} s"
                last_line = printed.decode(errors="replace").strip().rpartition("\n")[2]
                reason = last_line or f"{silence}, and has printed nothing"
                raise ClusterRouteError(
                    f"kubectl proxy has not started: {brief(reason).rstrip('.')}.", _UNREACHABLE_ADVICE
                )
            printed += more
        # It logs each connection that fails, and would block on a full pipe.
        threading.Thread(target=_drain_pipe, args=(output,), daemon=True).start()

    def _stop_proxy(self) -> None:
        supervisor, self._supervisor = self._supervisor, None
        if supervisor and supervisor.stdin:
            supervisor.stdin.close()
            supervisor.wait()


class PodPortForward:
    """One forwarded connection to a port of a pod. ``error`` is the failure that the pod's machine has reported."""

    def __init__(self, tunnel: websocket.WebSocket) -> None:
        self._websocket = tunnel
        self._started_channels: set[int] = set()
        self.error = ""

    def relay_bytes(self, client: socket.socket) -> None:
        """Relay bytes between the ``client`` socket and the pod, until either closes or pings go unanswered."""
        missed_pings, poller = 0, select.poll()
        for connection in (client, self._websocket):
            poller.register(connection, select.POLLIN)
        with suppress(OSError, websocket.WebSocketException), ExitStack() as stack:
            stack.callback(self._websocket.shutdown)
            while missed_pings <= KEEPALIVE_COUNT:
                readable = dict(poller.poll(1000 * KEEPALIVE_SECONDS))
                if not readable:
                    missed_pings += 1
                    self._websocket.ping()
                if client.fileno() in readable:
                    if not (data := client.recv(_MAX_READ_BYTES)):
                        return
                    self._websocket.send_binary(bytes([_DATA_CHANNEL]) + data)
                if self._websocket.fileno() in readable:  # type: ignore[no-untyped-call]
                    missed_pings = 0
                    if not self._relay_next_message(client):
                        return

    def _relay_next_message(self, client: socket.socket) -> bool:
        """Relay the pod's next WebSocket message to ``client``, and return whether the connection is still open."""
        kind, message = self._websocket.recv_data(control_frame=True)
        if kind != websocket.ABNF.OPCODE_BINARY or not message:
            return bool(kind != websocket.ABNF.OPCODE_CLOSE)
        channel, data = message[0], message[1:]
        if channel not in self._started_channels:
            self._started_channels.add(channel)
            data = data[2:]
        if channel == _ERROR_CHANNEL:
            self.error = data.decode(errors="replace")
        else:
            client.sendall(data)
        return not self.error


def _connect_unix_socket(path: str) -> socket.socket:
    connection = socket.socket(socket.AF_UNIX)
    try:
        connection.connect(path)
    except OSError:
        connection.close()
        raise
    connection.settimeout(API_TIMEOUT_SECONDS)
    return connection


def _drain_pipe(output: IO[bytes]) -> None:
    with output:
        while output.read(_MAX_READ_BYTES):
            pass


def _build_http_status_error(action: str, status: int, body: bytes) -> ClusterRouteError:
    message = body.decode(errors="replace").strip()
    with suppress(ValueError, KeyError, TypeError):
        message = json.loads(message)["message"]
    if status == http.client.FORBIDDEN:
        return ClusterRouteError(f"The login of kubectl may not {action}.", _RBAC_ADVICE)
    return ClusterRouteError(
        f"kubectl cannot {action}: {brief(message).rstrip('.') or f'status {status}'}.", _UNREACHABLE_ADVICE
    )


def _build_no_response_error(error: Exception) -> ClusterRouteError:
    return ClusterRouteError(
        f"The cluster's API does not answer through kubectl: {brief(str(error)).rstrip('.')}.", _UNREACHABLE_ADVICE
    )
