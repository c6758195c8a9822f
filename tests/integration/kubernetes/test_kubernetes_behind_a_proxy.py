# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator whose kubectl reaches the API only through an HTTP proxy, and who asks for the route into the cluster."""

from __future__ import annotations

import contextlib
import json
import select
import socket
import socketserver
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.kubernetes.machine import ADDRESS, API_PORT
from lab.kubernetes.shape import Shape
from support.fleets.cluster_only import inside
from support.fleets.workloads import cluster, workloads

__all__ = ["cluster", "inside"]

pytestmark = pytest.mark.long("kubernetes")


class ToTheApi(socketserver.StreamRequestHandler):
    """Answers each CONNECT with a tunnel to the lab's API."""

    def handle(self) -> None:
        while self.rfile.readline().strip():
            pass
        self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
        with contextlib.suppress(OSError), socket.create_connection((ADDRESS, API_PORT)) as api:
            other = {api: self.connection, self.connection: api}
            while data := (ready := select.select(list(other), [], [])[0][0]).recv(1 << 16):
                other[ready].sendall(data)


@contextlib.contextmanager
def proxy_in(pod) -> Iterator[str]:
    """The URL of a proxy at the pod's loopback address."""
    with pod.inside():
        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), ToTheApi)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    with server:
        try:
            yield f"http://someone:hunter22@127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


def test_the_plan_names_the_proxy_that_kubectl_does_not_use_for_a_forward(inside, tmp_path):
    shape = Shape(replicas=1, hosts=((inside.timelock, inside.servers.address),))
    with workloads(inside.cluster, inside.lab, tmp_path, shape) as services, proxy_in(inside.controller) as proxy:
        services.network = inside.controller.inside
        services.set(timelock_via_kubernetes=[inside.namespace], timelock_store_timeout=0)
        login, path = json.loads(Path(inside.cluster.environment()["KUBECONFIG"]).read_text()), tmp_path / "kubeconfig"
        server = {**login["clusters"][0]["cluster"], "server": f"https://{ADDRESS}:{API_PORT + 1}"}
        ways = {
            "proxy-url": ({"proxy-url": proxy}, {}),
            "HTTPS_PROXY": ({}, {"HTTPS_PROXY": proxy, "https_proxy": proxy, "NO_PROXY": "", "no_proxy": ""}),
        }
        for setting, (in_the_file, variables) in ways.items():
            login["clusters"][0]["cluster"] = {**server, **in_the_file}
            path.write_text(json.dumps(login))

            run = services.play("plan.yml", KUBECONFIG=str(path), **variables)

            assert run.reasons and all(f"through a proxy ({setting}" in one for one in run.reasons), run.tail
            assert "hunter22" not in run.output
