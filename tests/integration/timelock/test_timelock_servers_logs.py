# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits on a new server's logs, on the real Dropwizard, which is TimeLock's launcher."""

import functools
import subprocess
import urllib.error
import urllib.request
from contextlib import suppress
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


@pytest.mark.long("lab")
def test_the_logs_are_rotated_into_a_fixed_number_of_files_and_nothing_goes_to_standard_output(tmp_path):
    try:
        command = [java.find_default(), "-XX:TieredStopAtLevel=1", *SMALL_FILES, "-cp", ":".join(map(str, find_jars()))]
    except maven.NotAvailable as error:
        pytest.skip(str(error))
    port = ports.free_port()
    connectors = {
        "applicationConnectors": [{"type": "http", "bindHost": "127.0.0.1", "port": port}],
        "adminConnectors": [{"type": "http", "bindHost": "127.0.0.1", "port": 0}],
    }
    (tmp_path / "timelock.yml").write_text(yaml.safe_dump(add_log_limits({"server": connectors})))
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

    command += [Path(__file__).with_name("Chatter.java"), "server", "timelock.yml"]
    with console.open("w") as output, subprocess.Popen(command, cwd=tmp_path, stdout=output, stderr=output) as jvm:
        try:
            wait_for(have_dropped_their_oldest_files, "both logs have dropped their oldest file")
        finally:
            jvm.kill()

    assert max(int(path.name.split("-")[-1].split(".")[0]) for path in logs.glob("*.gz")) == 9
    assert "not the leader" not in console.read_text() and "GET /" not in console.read_text()
