# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who has only kubectl: PostgreSQL and TimeLock have names and addresses inside the cluster alone."""

from __future__ import annotations

import contextlib
import json
import os
import select
import signal
import socket
import socketserver
import stat
import struct
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.route import KubernetesDnsViewpoint
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.kubernetes_route import KubernetesRoute

from lab import processes
from lab.kubernetes.cluster import OPERATOR
from lab.kubernetes.machine import ADDRESS, API_PORT
from lab.kubernetes.shape import RECREATE, Shape
from support.faults.samples import some
from support.fleets.cluster_only import WaitingPod, inside
from support.fleets.fleet import wait_for
from support.fleets.workloads import cluster, workloads

__all__ = ["cluster", "inside"]

pytestmark = pytest.mark.long("kubernetes")

OPEN_A_ROUTE = """
import sys
from ansible_collections.atlasdb.timelock.plugins.module_utils.route import KubernetesDnsViewpoint
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.kubernetes_route import KubernetesRoute
route = KubernetesRoute([sys.argv[1]], KubernetesDnsViewpoint("", sys.argv[1]))
print(route.resolve_host("timelock"), flush=True)
input()
"""


@pytest.fixture(scope="module")
def postgres(inside):
    """The ClusterIP of the Service `postgres`, which has PostgreSQL's own port and 5432."""
    port = inside.lab.postgres.port
    ports = [{"name": "own", "port": port}, {"name": "usual", "port": 5432, "targetPort": port}]
    return inside.add_service("postgres", selector={"app": "timelock"}, ports=ports)["spec"]["clusterIP"]


@pytest.fixture
def route(inside, monkeypatch, tmp_path):
    for name, value in {**inside.cluster.environment(), "LAB_ROUTE": str(tmp_path)}.items():
        monkeypatch.setenv(name, value)
    made = KubernetesRoute([inside.namespace], KubernetesDnsViewpoint("", inside.namespace))
    with inside.controller.inside(), contextlib.closing(made):
        yield made
    wait_for(lambda: not _proxies(f"LAB_ROUTE={tmp_path}"), "kubectl ends with the route")


def _proxies(variable: str) -> dict[processes.Process, Path]:
    """The processes with this variable in their environment that serve the API, each with its socket."""
    found = {}
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            words = (folder / "cmdline").read_bytes().decode(errors="replace").split("\0")
            sockets = [word.partition("=")[2] for word in words if word.startswith("--unix-socket=")]
            if sockets and variable.encode() in (folder / "environ").read_bytes().split(b"\0"):
                found[processes.identify(int(folder.name))] = Path(sockets[0])
    return {process: path for process, path in found.items() if process}


def _session(inside, route, host: str, port: int) -> psycopg.Connection:
    address, port = route.get_connect_address(host, port)
    password = inside.lab.postgres.settings["password"]
    return psycopg.connect(host=address, port=port, user="postgres", password=password, autocommit=True)


def test_each_name_and_address_of_a_server_leads_to_it_and_none_does_without_the_route(inside, postgres, route):
    namespace, own = inside.namespace, inside.lab.postgres.port
    of_service = ("postgres", f"postgres.{namespace}", f"postgres.{namespace}.svc.cluster.local.", postgres)
    of_pod = ("timelock", "timelock-0.timelock", inside.timelock, inside.servers.address)
    for host, port in [(host, 5432) for host in of_service] + [(host, own) for host in of_pod]:
        with _session(inside, route, host, port) as session:
            seen = session.execute("SELECT inet_server_port(), host(inet_client_addr())").fetchone()
        assert (host, seen) in [(host, (own, loopback)) for loopback in ("127.0.0.1", "::1")]
    for address in (postgres, inside.servers.address):
        with pytest.raises(OSError, match="unreachable"):
            socket.create_connection((address, own))


def test_a_named_target_port_is_that_of_the_pod_and_what_does_not_listen_on_loopback_is_told(inside, route):
    pod = WaitingPod(inside.cluster, inside.namespace, "echo-0", "echo", talk=7001, apart=7002).wait()
    ports = [{"name": "a", "port": 80, "targetPort": "talk"}, {"name": "b", "port": 81, "targetPort": "apart"}]
    inside.add_service("echo", selector={"app": "echo"}, ports=ports)
    with pod.inside(), socket.create_server(("", 7001)) as server, socket.create_server((pod.address, 7002)):
        server.settimeout(120)
        with inside.controller.inside():
            first = socket.create_connection(route.get_connect_address("echo", 80), 120)
            first_there = server.accept()[0]
            with socket.create_connection(route.get_connect_address("echo", 80), 120) as second:
                with server.accept()[0] as reset:
                    reset.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                assert second.recv(1) == b""
            with first, first_there, first.makefile("rb") as received:
                sent = os.urandom(100_000)
                first_there.sendall(sent)
                assert received.read(len(sent)) == sent, "a connection outlives the reset of another"
            assert route.diagnose_unreachable("echo", 80) is None
            obstacle = route.diagnose_unreachable("echo", 81)
    assert all(fact in obstacle.found for fact in ("7002", "echo-0", inside.namespace))
    assert "127.0.0.1" in obstacle.do


def test_no_other_user_gets_in_and_a_kubectl_that_hangs_or_dies_is_a_lost_answer(inside, postgres, route, tmp_path):
    with _session(inside, route, "postgres", 5432) as session:
        proxies = _proxies(f"LAB_ROUTE={tmp_path}")
        assert {stat.S_IMODE(path.parent.stat().st_mode) for path in proxies.values()} == {0o700}
        (kubectl,) = (one for one in proxies if Path(f"/proc/{one.pid}/comm").read_text() == "kubectl\n")
        processes.send(kubectl, signal.SIGSTOP)
        with pytest.raises(psycopg.OperationalError):
            session.execute("SELECT 1")
    processes.end([kubectl], 0)
    with _session(inside, route, "postgres", 5432) as session:
        assert session.execute("SELECT 1").fetchone() == (1,)


def test_a_killed_process_leaves_neither_kubectl_nor_its_socket(inside, tmp_path):
    environment = {**os.environ, **inside.cluster.environment(), "LAB_ROUTE": str(tmp_path)}
    command = [sys.executable, "-c", OPEN_A_ROUTE, inside.namespace]
    with subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as worker:
        assert inside.servers.address in worker.stdout.readline()
        (path,) = set(_proxies(f"LAB_ROUTE={tmp_path}").values())
        worker.kill()
    wait_for(lambda: not _proxies(f"LAB_ROUTE={tmp_path}"), "kubectl ends")
    assert not path.parent.exists()


def test_the_plan_leads_to_the_route_and_its_rights_and_a_migration_survives_its_loss(inside, postgres, tmp_path):
    address = inside.servers.address
    shape = Shape(replicas=1, strategy=RECREATE, hosts=(("db", address), (inside.timelock, address)))
    with workloads(inside.cluster, inside.lab, tmp_path, shape, start=False) as services:
        (workload,) = services.workloads
        workload.files = {key: text.replace(address, "db") for key, text in workload.files.items()}
        alias = f"postgres.{inside.namespace}.svc.cluster.local"
        inside.add_service("db", workload.namespace, type="ExternalName", externalName=alias)
        inside.grant(workload, workload.namespace)
        services.user, services.network = OPERATOR, inside.controller.inside
        services.start()

        reasons = services.play("plan.yml").reasons

        for code in ("kvs-unreachable", "timelock-unreachable"):
            assert any(code in one and "timelock_via_kubernetes" in one for one in reasons), reasons

        services.set(timelock_via_kubernetes=[workload.namespace, inside.namespace])
        reasons = services.play("plan.yml").reasons

        assert any("services" in one and inside.namespace in one for one in reasons), reasons

        inside.grant(workload, inside.namespace)
        before = services.look()
        login = {"user": workload.name, "password": workload.settings.password, "application_name": "psql"}
        with inside.servers.inside():
            colleague = psycopg.connect(host="127.0.0.1", port=inside.lab.postgres.port, **login)
        with colleague:
            said = " ".join(services.succeed("plan.yml").said())

        assert "(psql)" in said and "(atlasdb.timelock)" not in said, said
        assert services.look() | {"reports": True} == before | {"reports": True}

        with services.paused("begin-invalidate") as run:
            inside.cluster.run("kubectl", "label", "pod", "timelock-0", "--namespace", inside.namespace, "app-")
            wait_for(lambda: address not in _slices(inside), "the Services have no pod")

        assert not run.ok, run.tail
        assert not workload.processes(), "nothing starts while it is unknown whether the store is invalidated"

        inside.cluster.run("kubectl", "label", "pod", "timelock-0", "--namespace", inside.namespace, "app=timelock")
        wait_for(lambda: _slices(inside).count(address) == 2, "the Services have their pod")
        run = services.migrate()

        services.assert_migrated()
        assert not _proxies(f"LAB_RUN={run.folder}")


def _slices(inside) -> list[str]:
    slices = inside.cluster.get("endpointslices", "--namespace", inside.namespace)["items"]
    return [one["addresses"][0] for part in slices for one in part["endpoints"] or []]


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
        for setting, (in_the_file, variables) in some(list(ways.items())):
            login["clusters"][0]["cluster"] = {**server, **in_the_file}
            path.write_text(json.dumps(login))

            run = services.play("plan.yml", KUBECONFIG=str(path), **variables)

            assert run.reasons and all(setting in one for one in run.reasons), run.tail
            assert "hunter22" not in run.output
