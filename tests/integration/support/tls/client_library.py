# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The library with which an AtlasDB client reads its stores, in one JVM that answers any number of questions."""

from __future__ import annotations

import base64
import contextlib
import json
import subprocess
from pathlib import Path
from typing import NamedTuple

import pytest

from lab import java, maven

LIBRARY = "com.palantir.conjure.java.runtime:keystores:7.45.0"
PARTS = Path(__file__).with_name("client_library_parts")
OPTIONS = (
    "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m", "-Dkeystore.pkcs12.keyPbeIterationCount=1",
    "-Dfile.encoding=UTF-8", "--add-opens=java.base/sun.security.ssl=ALL-UNNAMED",
)  # fmt: skip


class Loaded(NamedTuple):
    """The certificates that it trusts besides the public ones, and the number of keys; or the ``error``."""

    trusted: frozenset[bytes]
    keys: int
    error: str | None


@contextlib.contextmanager
def client_library(folder: Path):
    """A function from an sslConfiguration to what is Loaded. With ``host`` and ``port`` it also makes a handshake.

    Without Java or Maven the test is skipped.
    """
    try:
        program = java.find_older()
        jars = maven.jars("keystores", PARTS / "keystores.sha256", lambda to: maven.fetch(LIBRARY, to, (LIBRARY,)))
    except maven.NotAvailable as error:
        pytest.skip(str(error))
    nothing = folder / "nothing.pem"
    nothing.touch()
    # Java compiles the one source file itself, also where only its runtime is installed.
    command = [program, *OPTIONS, "-cp", ":".join(map(str, jars)), PARTS / "Judge.java", nothing]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8") as jvm:

        def ask(settings: dict) -> Loaded:
            print(json.dumps({"trustStorePath": str(nothing), **settings}), file=jvm.stdin, flush=True)
            said = json.loads(jvm.stdout.readline())
            trusted = frozenset(map(base64.b64decode, said.get("trusted", ())))
            return Loaded(trusted, said.get("keys", 0), said.get("error"))

        yield ask
