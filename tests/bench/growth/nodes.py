# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The work on what a single node, workload or store has much of. Each function prepares it for a size."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Any
from unittest import mock

from ansible_collections.atlasdb.timelock.plugins.module_utils import masking
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config import patch, transform
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes import workload
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start import entries, log_analysis
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.jars_and_stores import find_atlasdb_version
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes import sockets
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.tls import java_pem
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.sessions.pods import infer_pod_sockets

from bench.growth.controller import Work
from bench.growth.fleets import get_address
from support.tls.tls_parts import Authority
from unit.plugins.module_utils.kubernetes import cluster
from unit.plugins.module_utils.node import hosts
from unit.plugins.module_utils.planning import fleets as usual

_CONFIGURATION = """\
atlasdb:
  namespace: orders
  keyValueService:
    type: relational
    ddl: {type: postgres}
    connection: {type: postgres, host: db, port: 5432, dbName: orders, dbLogin: orders, dbPassword: of-the-bench}
  leader:
    quorumSize: 1
    localServer: https://orders-1:8080
    leaders: [https://orders-1:8080]
"""
_TIMELOCK = transform.TimelockBlock(usual.SERVERS, {"trust_store_path": "/srv/orders/trust.jks"})
_LOG = """\
INFO  [2026-11-22 18:05:00,000] org.eclipse.jetty.server.Server: Started @1234ms
10.0.0.9 - - [22/Nov/2026:18:05:01 +0000] "GET /orders HTTP/1.1" 500 2 "-" "curl" 3
ERROR [2026-11-22 18:05:02,000] com.example.Orders: The request has failed
! java.lang.IllegalStateException: No leader
! at com.example.Orders.list(Orders.java:7)
"""


def _edit_and_patch(text: str) -> Work:
    def work() -> str:
        read_config(text, version="0.905.0")
        edited = transform.to_timelock(text, version="0.905.0", timelock=_TIMELOCK).install_text
        return patch.build_patch([patch.FileChange("install.yml", "orders-1", text.encode(), edited.encode())])

    return work


def prepare_configuration_with_keys(lines: int, _folder: Path) -> Work:
    return _edit_and_patch("".join(f"setting{number}: {number}\n" for number in range(lines)) + _CONFIGURATION)


def prepare_configuration_with_block_scalar(lines: int, _folder: Path) -> Work:
    return _edit_and_patch("banner: |\n" + "".join(f"  line {number}\n" for number in range(lines)) + _CONFIGURATION)


def _start_service(folder: Path) -> hosts.Host:
    host = hosts.Host(folder)
    host.start(hosts.OWN, has=(hosts.LISTENING, hosts.CONNECTED))
    host.names(hosts.OWN)
    return host


def _probe(host: hosts.Host) -> object:
    probe = host.node().probe
    look = probe.look(probe.describe(probe.look(None)))
    return probe.doubt(look), probe.port_holders(look), probe.connected_others(look)


def prepare_processes(processes: int, folder: Path) -> Work:
    host = _start_service(folder)
    for number in range(processes):
        host.start(6_000_000 + number, "worker", str(number))
    return lambda: _probe(host)


def prepare_sockets(count: int, folder: Path) -> Work:
    """A tenth of the sockets listen, as on a host of containers. Half of the others are their clients."""
    host = _start_service(folder)
    listeners = count // 10
    with (host.root / "self/net/tcp").open("a") as table:
        for number in range(listeners):
            table.write(f"0: 0100007F:{10000 + number:04X} 00000000:0000 0A 0 0 0 0 0 {100 + number}\n")
        for number in range(listeners, count):
            port = 10000 + number % (2 * listeners)
            table.write(f"0: 0100007F:{port:04X} 0200007F:{number:04X} 01 0 0 0 0 0 {100 + number}\n")
    return lambda: (_probe(host), sockets.look(sockets.Sockets(str(host.root)), [], sockets.Waiting(0, [], [])))


def prepare_pods(pods: int, _folder: Path) -> Work:
    """The look at a workload, and the search for the sessions of its pods."""
    kubernetes: Any = cluster.Cluster(replicas=pods)
    kubernetes.settle = lambda: None  # Its controllers are no part of the product.
    addresses = [get_address(number) for number in range(pods)]
    node: Any = usual.node(1)
    node["look"]["probe"]["workload"] = {"addresses": [[address] for address in addresses]}
    sessions = [{"address": address, "port": port} for address in addresses for port in range(1024, 1044)]
    store: Any = {"sessions": sessions}

    def work() -> object:
        with mock.patch.object(workload, "Kubectl", kubernetes):
            return cluster.Run(1).info()["process"], infer_pod_sockets(store, [Node.of(node)])

    return work


def prepare_log(lines: int, _folder: Path) -> Work:
    text = _LOG * (lines // _LOG.count("\n"))

    def work() -> object:
        parsed = entries.parse_log(masking.redact(text))
        cause = log_analysis.find_cause_entry(parsed, is_running=False, is_restarted=True)
        return cause, log_analysis.count_crashes(float("inf"), parsed)

    return work


def prepare_jars(jars: int, folder: Path) -> Work:
    for name in ["atlasdb-client-0.905.0.jar", *(f"library{number}-1.0.jar" for number in range(jars))]:
        (folder / name).touch()
    return lambda: find_atlasdb_version([str(folder)])


def prepare_certificates(certificates: int, folder: Path) -> Work:
    bundle = b"".join(Path(Authority(folder, f"ca{number}").path).read_bytes() for number in range(certificates))
    return lambda: java_pem.parse_trusted_certificates(bundle)


def prepare_secrets(count: int, _folder: Path) -> Work:
    """The secrets of a service's environment are found, and masked in each of 100 messages."""
    environment = {f"TOKEN_{number}": base64.b64encode(b"secret %d" % number).decode() for number in range(count)}
    messages = [f"{line} {environment['TOKEN_0']}" for line in _LOG.splitlines() * 20]

    def work() -> object:
        secrets = masking.find_environment_secrets(environment)
        return [masking.mask_known_secrets(message, secrets) for message in messages]

    return work
