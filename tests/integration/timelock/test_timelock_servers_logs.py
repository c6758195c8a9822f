# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits on a new server's logs, on the real Dropwizard, which is TimeLock's launcher."""

import functools
import http.client
import os
import socket
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.server.logs import add_log_limits

from lab import dropwizard, java, maven, ports
from support.fleets.fleet import wait_for

VERSION = "2.1.2"
SMALL_FILES = "-Ddw.logging.appenders[0].maxFileSize=10KB", "-Ddw.server.requestLog.appenders[0].maxFileSize=10KB"


def find_jars():
    packages = tuple(f"io.dropwizard:dropwizard-{name}:{VERSION}" for name in ("core", "json-logging"))
    download = functools.partial(maven.fetch, f"Dropwizard {VERSION}", packages=packages)
    return maven.jars(f"dropwizard-{VERSION}", Path(dropwizard.__file__).with_name(f"{VERSION}.sha256"), download)


@contextmanager
def running_server(folder: Path, *options: str) -> Iterator[int]:
    """The port of a Dropwizard that runs in ``folder`` with the role's logs. Its output goes to ``console`` there."""
    try:
        command = [java.find_default(), "-XX:TieredStopAtLevel=1", *options, "-cp", ":".join(map(str, find_jars()))]
    except maven.NotAvailable as error:
        pytest.skip(str(error))
    port = ports.free_port()
    connectors = {
        "applicationConnectors": [{"type": "http", "bindHost": "127.0.0.1", "port": port}],
        "adminConnectors": [{"type": "http", "bindHost": "127.0.0.1", "port": 0}],
    }
    (folder / "timelock.yml").write_text(yaml.safe_dump(add_log_limits({"server": connectors})))
    command += [Path(__file__).with_name("Chatter.java"), "server", "timelock.yml"]
    with (
        (folder / "console").open("w") as output,
        subprocess.Popen(command, cwd=folder, stdout=output, stderr=output) as jvm,
    ):
        try:
            yield port
        finally:
            jvm.kill()


@pytest.mark.long("lab")
def test_the_logs_are_rotated_into_a_fixed_number_of_files_and_nothing_goes_to_standard_output(tmp_path):
    logs = tmp_path / "var/log"
    console = tmp_path / "console"
    oldest_files = [logs / "timelock-9.log.gz", logs / "timelock-requests-9.log.gz"]
    seen = set()

    def have_dropped_their_oldest_files():
        with suppress(urllib.error.URLError):
            urllib.request.urlopen(f"http://127.0.0.1:{port}/{'x' * 6000}", timeout=30)
        for path in oldest_files:
            with suppress(FileNotFoundError):
                seen.add((path, path.stat().st_mtime_ns))
        return all(sum(path == other for other, _time in seen) > 1 for path in oldest_files)

    with running_server(tmp_path, *SMALL_FILES) as port:
        wait_for(have_dropped_their_oldest_files, "both logs have dropped their oldest file")

    assert max(int(path.name.split("-")[-1].split(".")[0]) for path in logs.glob("*.gz")) == 9
    assert "not the leader" not in console.read_text() and "GET /" not in console.read_text()


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.mark.long("lab")
def test_requests_are_answered_while_the_request_log_is_stalled(tmp_path: Path) -> None:
    """A pipe that nobody reads stalls the log as the compression of a full file does. Its queue has 256 places."""
    log = tmp_path / "var/log/timelock-requests.log"
    log.parent.mkdir(parents=True)
    os.mkfifo(log)
    with log.open("r+b", buffering=0), running_server(tmp_path) as port:
        wait_for(lambda: is_listening(port), "the server listens")
        with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as client:
            for _request in range(400):
                client.request("GET", f"/{'x' * 6000}")
                response = client.getresponse()
                assert response.read() and response.status == 404
