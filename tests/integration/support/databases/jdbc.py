# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""PostgreSQL's own JDBC driver, in one JVM that tries any number of URLs."""

import subprocess
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest

from lab import java, maven

NEWEST = "42.7.8"
PARTS = Path(__file__).with_name("jdbc_parts")


@pytest.fixture(scope="module")
def jdbc(tmp_path_factory):
    with start_driver(NEWEST, tmp_path_factory.mktemp("java")) as driver:
        yield driver


@contextmanager
def start_driver(version, home, wrapper=()):
    """The driver's ``properties``, each with its choices or its default, and whether it ``connects`` with a URL.

    ``wrapper`` is a command that starts the JVM, and has its ``pid``.
    """
    library = f"org.postgresql:postgresql:{version}"
    try:
        program = java.find_default()
        jars = maven.jars("pgjdbc", PARTS / f"pgjdbc-{version}.sha256", lambda to: maven.fetch(library, to, (library,)))
    except maven.NotAvailable as error:
        pytest.skip(str(error))
    options = ["-XX:TieredStopAtLevel=1", "-Xmx128m", f"-Duser.home={home}", "-cp", ":".join(map(str, jars))]
    command, pipe = [*wrapper, program, *options, PARTS / "Connect.java"], subprocess.PIPE
    with subprocess.Popen(command, cwd=home, stdin=pipe, stdout=pipe, text=True) as jvm:

        def connects(url: str) -> bool:
            print(url, file=jvm.stdin, flush=True)
            return {"yes\n": True, "no\n": False}[jvm.stdout.readline()]

        rows = [line.split("\t") for line in iter(lambda: jvm.stdout.readline().rstrip("\n"), "")]
        yield SimpleNamespace(properties={name: values for name, *values in rows}, connects=connects, pid=jvm.pid)
