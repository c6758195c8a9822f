# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""node_call does the work of a node's modules from a zip of sources, as Ansible sends it."""

from __future__ import annotations

import json
import subprocess
import sys
import zipfile
from collections import Counter
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
PACKAGE = Path("ansible_collections/atlasdb/timelock")
RUNNER = """\
import runpy, sys
sys.path.insert(0, sys.argv.pop())
sys.addaudithook(lambda event, told: event == "compile" and print(told[1], file=sys.stderr))
runpy.run_module("ansible_collections.atlasdb.timelock.plugins.modules.node_call", run_name="__main__")
"""
WATCHED_PYTHON = """\
#!{python}
import sys
log = open("{log}", "w", buffering=1)
sys.addaudithook(lambda event, told: event == "compile" and print(told[1], file=log))
exec(sys.stdin.read())
"""


@pytest.fixture(scope="module")
def call(tmp_path_factory):
    payload = tmp_path_factory.mktemp("node") / "payload.zip"
    sources = [ROOT / "plugins/modules/node_call.py", *ROOT.glob("plugins/module_utils/**/*.py")]
    packed = {PACKAGE / source.relative_to(ROOT): source.read_text() for source in sources}
    packages = {folder / "__init__.py": "" for name in packed for folder in name.parents[:-1]}
    with zipfile.ZipFile(payload, "w") as archive:
        for name, text in (packages | packed).items():
            archive.writestr(str(name), text)

    def result_and_compiled(**arguments):
        given = json.dumps({"ANSIBLE_MODULE_ARGS": arguments})
        command = [sys.executable, "-c", RUNNER, payload]
        done = subprocess.run(command, input=given, capture_output=True, text=True, check=False)
        return json.loads(done.stdout), Counter(line.rpartition("module_utils/")[2] for line in done.stderr.split())

    return result_and_compiled


def test_a_call_compiles_only_what_its_module_needs_and_that_once(call, tmp_path):
    commands = {"start_command": "true", "stop_command": "true", "pid_file": str(tmp_path / "pid")}
    service = {"manager": "command", "unit": "a", **commands}
    result, compiled = call(module="node_info", path=str(tmp_path / "a.yml"), service_name="a", service=service)
    assert result["files"]["install"]["exists"] is False
    assert [compiled[f"node/{name}.py"] for name in ("processes/probe", "online", "offline")] == [1, 0, 0]
    result, compiled = call(module="kvs_login_info", servers=[], database="a", username="a", password="secret")
    assert (result["sessions"], compiled["node/postgres/client.py"], compiled["node/processes/probe.py"]) == ([], 1, 0)


def test_a_piped_call_compiles_ansibles_own_code_once_too(tmp_path):
    python, log = tmp_path / "python", tmp_path / "compiled"
    python.write_text(WATCHED_PYTHON.format(python=sys.executable, log=log))
    python.chmod(0o755)
    options = ["-e", f"ansible_python_interpreter={python}", "-e", "ansible_pipelining=true", "-c", "local"]
    command = ["ansible", "node", "-i", "node,", *options, "-m", "atlasdb.timelock.kvs_sockets_info", "-a", "ports=1"]
    subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, check=True)
    assert log.read_text().count("/ansible/module_utils/basic.py\n") == 1


def test_a_run_on_postgresql_does_not_load_the_driver_of_cassandra():
    actions = ", ".join(f"{'.'.join(PACKAGE.parts)}.plugins.action.{name}" for name in ("fleet_plan", "handover_step"))
    code = f"import sys, {actions}; print(sorted({{'psycopg', 'cassandra'}} & set(sys.modules)))"
    assert subprocess.check_output([sys.executable, "-c", code], text=True) == "['psycopg']\n"


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        ({}, "missing required arguments: module"),
        ({"module": "ping"}, "must be one of: node_info, node_stage, node_offline, node_online"),
        ({"module": "node_online"}, "missing required arguments: epoch"),
    ],
)
def test_the_arguments_are_checked_as_by_the_module_that_is_named(call, arguments, said):
    result, _compiled = call(**arguments)
    assert result["failed"] and said in result["msg"]
