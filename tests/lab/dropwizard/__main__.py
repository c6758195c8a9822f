# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the files in logs/ anew: Orders.java fails in each way, under each layout, on each version of Dropwizard.

It needs a JDK and Maven. All connections stay on loopback, and no name is looked up.
"""

from __future__ import annotations

import contextlib
import functools
import json
import socket
import ssl
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

from lab import maven
from lab.dropwizard import LAYOUTS, LOGS, VERSIONS
from lab.timelock import certificates

HERE = Path(__file__).parent
QUICK = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto")
CONFIG = """\
server:
  applicationConnectors: [{{type: http, bindHost: 127.0.0.1, port: {port}}}]
  adminConnectors: [{{type: http, bindHost: 127.0.0.1, port: 0}}]
  requestLog: {{appenders: [{requests}]}}
{logging}
atlasdb:
{atlasdb}
"""
CONSOLE = "{type: console}"
LOGGING = {
    "text": {"requests": CONSOLE, "logging": f"logging: {{appenders: [{CONSOLE}]}}"},
    "json": {
        "requests": "{type: console, layout: {type: access-json}}",
        "logging": "logging: {appenders: [{type: console, layout: {type: json}}]}",
    },
    "logback": {"requests": CONSOLE, "logging": "logging: {type: external}\nplainLogback: true"},
}
REQUESTS = {
    "killed": ["/orders/1", "/healthcheck", "/healthcheck"],
    "killed after a request has failed": ["/orders/1", "/orders/x", "/ERROR/java.io.IOException", "/orders/2"],
}
OF_THE_JVM = {
    "removed option": ["-XX:+UseConcMarkSweepGC", "Orders"],
    "heap options": ["-Xms64m", "-Xmx32m", "Orders"],
    "no main class": ["Orders"],
    "no jar": ["-jar", "orders.jar"],
}
"""Arguments with which Java ends before there is any log."""


def list_failures(ports: dict[str, int]) -> dict[str, dict[str, object]]:
    """Return what each failure puts into CONFIG. Its ``file`` stands for the whole of that, and None for no file."""

    def block(*lines: str) -> dict[str, object]:
        return {"atlasdb": "\n".join(f"  {line}" for line in ("namespace: orders", *lines))}

    def timelock(*lines: str, **changes: str) -> dict[str, object]:
        right = {"server": f"https://127.0.0.1:{ports['tls']}", "trustStorePath": "authority.jks"}
        return block(f"timelock: {json.dumps({**right, 'trustStorePassword': 'changeit', **changes})}", *lines)

    closed = f"https://127.0.0.1:{ports['closed']}"
    return {
        "unknown key": block("timelok: {}"),
        "unknown key in a block": timelock(serversList="none"),
        "wrong type": block("poolSize: many"),
        "wrong shape": block("timelock: [one, two]"),
        "malformed": block(" poolSize: 3"),
        "value missing": {"atlasdb": "  poolSize: 3"},
        "two wrong values": {"atlasdb": "  poolSize: 0"},
        "blocks exclude each other": timelock("leader: here"),
        "unknown type": {**block(), "requests": "{type: konsole}"},
        "variable not set": block("driver: ${ORDERS_DRIVER}"),
        "file empty": {"file": ""},
        "file missing": {"file": None},
        "port taken": {**block(), "port": ports["silent"]},
        "trust store missing": timelock(trustStorePath="missing.jks"),
        "trust store empty": timelock(trustStorePath="empty"),
        "trust store password": timelock(trustStorePassword="another"),
        "other authority": timelock(trustStorePath="other-authority.jks"),
        "other name": timelock(server=f"https://timelock-1:{ports['tls']}"),
        "unknown host": timelock(server="https://timelock-9:8421"),
        "connection refused": timelock(server=closed),
        "connection refused in the lifecycle": timelock("connectInLifecycle: true", server=closed),
        "no answer": timelock(server=f"https://127.0.0.1:{ports['silent']}/silent"),
        "class missing": block("driver: org.postgresql.Driver"),
        "disk full": block("scratchFile: /dev/full"),
        "heap too small": block("cacheSize: 1000000000"),
        **dict.fromkeys(REQUESTS, block()),
    }


@contextlib.contextmanager
def open_ports(folder: Path) -> Iterator[dict[str, int]]:
    """Yield a port that shakes hands, one that never answers, and one that refuses. The authorities go to files."""
    own = certificates.make()
    (folder / "authority.pem").write_bytes(own["ca.pem"])
    (folder / "other-authority.pem").write_bytes(certificates.make()["ca.pem"])
    (folder / "server.pem").write_bytes(own["server.pem"] + own["server.key"])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.pem")
    with (
        context.wrap_socket(socket.create_server(("127.0.0.1", 0)), server_side=True) as tls,
        socket.create_server(("127.0.0.1", 0)) as silent,
        socket.socket() as closed,
    ):
        closed.bind(("127.0.0.1", 0))

        def shake_hands() -> None:
            while tls.fileno() >= 0:
                with contextlib.suppress(OSError):  # the client has refused the certificate
                    tls.accept()[0].close()

        threading.Thread(target=shake_hands, daemon=True).start()
        yield {name: one.getsockname()[1] for name, one in {"tls": tls, "silent": silent, "closed": closed}.items()}


def compile_service(version: str, folder: Path) -> str:
    """Compile Orders.java into ``folder``, and return its class path."""
    packages = tuple(f"io.dropwizard:dropwizard-{name}:{version}" for name in ("core", "json-logging"))
    download = functools.partial(maven.fetch, f"Dropwizard {version}", packages=packages)
    path = ":".join(map(str, [*maven.jars(f"dropwizard-{version}", HERE / f"{version}.sha256", download), folder]))
    source = (HERE / "Orders.java").read_text()
    if version.startswith("2."):
        source = source.replace("io.dropwizard.core.", "io.dropwizard.").replace("jakarta.", "javax.")
    (folder / "Orders.java").write_text(source)
    subprocess.run(["javac", *(f"-J{one}" for one in QUICK), "-cp", path, folder / "Orders.java"], check=True)
    return path


def record_version(version: str, folder: Path) -> None:
    """Record every failure under every layout, in one JVM."""
    (folder / "empty").touch()
    (folder / "hosts").write_text(f"127.0.0.1 localhost timelock-1 {socket.gethostname()}\n")
    with open_ports(folder) as ports:
        failures = list_failures(ports)
        starts = {(layout, name): f"{layout}/{at}" for layout in LAYOUTS for at, name in enumerate(failures)}
        for (layout, name), place in starts.items():
            (folder / place).mkdir(parents=True)
            (folder / place / "requests").write_text("\n".join(REQUESTS.get(name, ())))
            parts = {"port": 0, **LOGGING[layout], **failures[name]}
            if (text := parts["file"] if "file" in parts else CONFIG.format(**parts)) is not None:
                (folder / place / "config.yml").write_text(str(text))
        options = ("-Xmx256m", "-Djdk.net.hosts.file=hosts", "-Duser.timezone=UTC", "-Duser.language=en")
        command = ["java", *QUICK, *options, "-cp", compile_service(version, folder), "Orders", *starts.values()]
        subprocess.run(command, cwd=folder, check=True)
    for layout in LAYOUTS:
        consoles = {name: (folder / starts[layout, name] / "console").read_text() for name in failures}
        named = {name: text.replace(f"{starts[layout, name]}/", "var/conf/") for name, text in consoles.items()}
        write_logs(f"{version}-{layout}", named, folder)


def record_jvm(folder: Path) -> None:
    """Record the failures of Java itself."""
    consoles = {}
    for name, arguments in OF_THE_JVM.items():
        ended = subprocess.run(["java", *QUICK, *arguments], cwd=folder, capture_output=True, text=True, check=False)
        streams = {"err": ended.stderr, "out": ended.stdout}
        consoles[name] = "".join(f"{stream}|{line}\n" for stream, text in streams.items() for line in text.splitlines())
    write_logs("jvm", consoles, folder)


def write_logs(name: str, consoles: dict[str, str], folder: Path) -> None:
    """Write the ``consoles`` into one file, without the ``folder`` in which they were made."""
    text = "".join(f"== {failure}\n{console}" for failure, console in consoles.items())
    text = text.replace(str(folder), "/opt/orders")
    if str(Path.home()) in text or f"{socket.gethostname()}/" in text:
        raise SystemExit(f"The logs of {name} name this machine.")
    (LOGS / f"{name}.txt").write_text(text, encoding="utf-8")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        record_jvm(Path(temporary))
    for each in VERSIONS:
        with tempfile.TemporaryDirectory() as temporary:
            record_version(each, Path(temporary).resolve())
