# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The Java options that are seen of a process, held against those that Java itself says it has."""

from __future__ import annotations

import os
import re
import shutil
import subprocess

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.java import list_config_override_options
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.procfs import Processes

from support.node_parts.host import wait_for

ORDINARY = {"password", "dw.server.adminConnectors[0].port", "dw.logging.level", "javax.net.ssl.trustStore"}
LAUNCHER_FILE = r"""
# -Ddw.comment=1
-Ddw.plain=1 -Ddw.beside=2
"-Ddw.quoted=a b" -Ddw."in"side='c # -Ddw.of.a.value=2'
"-Ddw.escaped=a\"b" '-Ddw.continued=a\
   b' -Dpassword=secret
"""


def test_what_is_seen_of_a_process_is_what_java_has(tmp_path):
    if not shutil.which("java"):
        pytest.skip("java is not installed")
    (tmp_path / "launcher.args").write_text(LAUNCHER_FILE)
    (tmp_path / "vm.options").write_text("-Ddw.vm=1\n'-DsocksProxyHost=a b'\n")
    variables = {
        "JAVA_TOOL_OPTIONS": f'-Ddw.tool=1 -D"dw.tool.quoted"="a \\" -XX:VMOptionsFile={tmp_path}/vm.options',
        "JDK_JAVA_OPTIONS": "-Ddw.jdk=1 @launcher.args",
        "_JAVA_OPTIONS": "'-Dorders.atlasdb.keyValueService.keyspace=x y'",
        "JAVA_OPTIONS": "-Ddw.of.no.variable=1",
    }
    options = [f"-D{name}=secret" for name in ORDINARY] + ["-Ddw.atlasdb.keyValueService.servers[0]=a:1", "-Ddw.bare"]
    pausing = ["-XX:+UnlockDiagnosticVMOptions", "-XX:+PauseAtStartup", f"-XX:PauseAtStartupFile={tmp_path}/paused"]
    process = subprocess.Popen(
        ["java", *pausing, *options, "-XshowSettings:properties", "-version"],
        cwd=tmp_path, env={**os.environ, **variables}, stderr=subprocess.PIPE, text=True,
    )  # fmt: skip
    try:
        assert wait_for((tmp_path / "paused").exists, 60)
        seen = list_config_override_options(Processes(), [process.pid])
        (tmp_path / "paused").unlink()
        told = set(re.findall(r"^    (\S+) = ", process.communicate(timeout=60)[1], re.MULTILINE))
    finally:
        process.kill()
        process.wait()
    assert told >= ORDINARY
    expected = {name for name in told - ORDINARY if re.match(r"dw\.|socks|orders\.", name)}
    assert len(expected) == 14
    assert seen == sorted(expected)
