# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each failure of become is named, and a password that has not worked is sent once.

Ansible's connections and every become plugin are real. The programs are stand-ins that print what the real ones do.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import ansible.plugins.become
import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.ansible_errors import (
    refuse_failed_or_unreachable_host,
)

from lab import controller_python, playbooks
from support.machine import awx_here

PASSWORD = "n0t-the-password"
GIVEN_PROMPT = None
"""The program takes its prompt from Ansible's option -p."""
METHODS = {
    "sudo": (GIVEN_PROMPT, "Sorry, try again."),
    "su": ("Password: ", "su: Authentication failure"),
    "doas": ("doas (ops@node) password: ", "doas: Authentication failed"),
    "dzdo": (GIVEN_PROMPT, "Sorry, try again."),
    "ksu": ("Kerberos password for ops@EXAMPLE.ORG: ", "ksu: Password incorrect"),
    "machinectl": ("Password: ", "\x1b[1;31m==== AUTHENTICATION FAILED ====\x1b[0m"),
    "pbrun": ("Password:", "Words that nobody knows"),
    "pmrun": ("Enter UPM user password:", ""),
    "sesu": ("Please enter your password:", "Sorry, try again with sesu."),
    "sudosu": (GIVEN_PROMPT, "Sorry, try again."),
}
"""The prompt of each method, and its answer to a wrong password."""
NEED_TERMINAL = ("machinectl", "run0")
WITHOUT_PASSWORD = ("pfexec", "run0", "runas")
"""These send none. runas is for Windows, and does nothing elsewhere."""
NOT_LOCAL = (*NEED_TERMINAL, "sudosu")
"""sudosu ignores ansible_become_exe, and would call this machine's sudo."""
SSH = """\
#!/bin/sh
for COMMAND; do :; done
PATH="$(dirname "$0"):$PATH" exec /bin/sh -c "$COMMAND"
"""
PROGRAM = """\
#!/bin/sh
for ARGUMENT; do [ "$BEFORE" = -p ] && PROMPT=$ARGUMENT; BEFORE=$ARGUMENT; done
ask() {{ printf %s "${{1:-$PROMPT}}" >&2; read -r ANSWER && echo "$ANSWER" >> '{folder}/passwords'; }}
{script}
"""
SERVICE = {"manager": "command", "unit": "o", "start_command": "true", "stop_command": "false", "pid_file": "/no"}


class Case(NamedTuple):
    """The ``script`` of a ``method``'s program, and how often it must be ``sent`` the password."""

    method: str
    script: str | None
    sent: int = 0
    has_password: bool = True
    connection: str = "ssh"


def refusing(method: str, then: str, connection: str = "ssh") -> Case:
    prompt, answer = METHODS[method]
    script = f"ask '{prompt or ''}'; printf '\\n%s\\n' '{answer}' >&2; {then.format(prompt or '')}"
    return Case(method, script, 1, True, connection)


def saying(method: str, words: str, has_password: bool = False, connection: str = "ssh") -> Case:
    return Case(method, f'echo "{words}" >&2; exit 1', 0, has_password, connection)


CASES = {
    **{f"{method}-ends": refusing(method, "exit 1") for method in METHODS},
    "sudo-not-listed": Case("sudo", "ask; echo 'ops is not in the sudoers file.' >&2; exit 1", 1),
    "sudo-rs": saying("sudo", "sudo-rs: interactive authentication is required"),
}
RARER_CASES = {
    **{f"{method}-asks-again": refusing(method, "ask '{}'; exit 1") for method in METHODS},
    **{f"{method}-local": refusing(method, "exit 1", "local") for method in METHODS if method not in NOT_LOCAL},
    "pbrun-like-ssh": refusing("pbrun", "exit 255"),
    "machinectl-ends-well": refusing("machinectl", "exit 0"),
    "echoed": Case("pmrun", "ask 'Enter UPM user password:'; echo $ANSWER; exit 1", 1),
    "sudo-rs-denies": saying("sudo", "sudo-rs: I'm sorry ops. I'm afraid I can't do that"),
    "sudo-rs-local": saying("sudo", "interactive authentication is required", connection="local"),
    "sudo-rs-asks": Case("sudo", 'ask "[sudo: $PROMPT] Password: "', 1),
    "sudo-asks": Case("sudo", "ask 'Token: '"),
    "sudo-no-password": saying("sudo", "sudo: a password is required"),
    "sudo-no-terminal": saying("sudo", "sudo: sorry, you must have a tty to run sudo"),
    "sudo-no-user": saying("sudo", "sudo: unknown user orders"),
    "sudo-locked": saying("sudo", "sudo: account validation failure, is your account locked?"),
    "su-asks": Case("su", "ask 'Password: '", has_password=False),
    "doas-no-password": saying("doas", "doas: Authentication required"),
    "doas-denies": saying("doas", "doas: Operation not permitted", has_password=True),
    "run0-asks": Case("run0", "ask 'Password: '"),
    "dzdo-missing": Case("dzdo", None),
    "pfexec-fails": saying("pfexec", "Words that nobody knows"),
}


def call_twice(tmp_path: Path, cases: dict[str, Case], ssh_args: str = "") -> dict[str, list[dict]]:
    """Return the results of two tasks on one host for each case."""
    hosts = {}
    for name, case in cases.items():
        folder = tmp_path / name
        folder.mkdir()
        program = folder / ("sudo" if case.method == "sudosu" else case.method)
        scripts = {folder / "ssh": SSH, program: case.script and PROGRAM.format(folder=folder, script=case.script)}
        for path, script in scripts.items():
            if script:
                path.write_text(script)
                path.chmod(0o755)
        (folder / "passwords").touch()
        is_builtin = case.method in ("sudo", "su", "runas")
        hosts[name] = {
            "ansible_connection": case.connection, "ansible_ssh_executable": str(folder / "ssh"),
            "ansible_become_method": case.method if is_builtin else f"community.general.{case.method}",
            "ansible_become_exe": str(program), "ansible_ssh_timeout": 3 if name.endswith("asks") else 120,
            **({"ansible_become_password": PASSWORD} if case.has_password else {}),
        }  # fmt: skip
    common = {
        "ansible_become": True, "ansible_become_user": "root", "ansible_python_interpreter": sys.executable,
        "ansible_ssh_retries": 3, "ansible_pipelining": True, "ansible_ssh_transfer_method": "piped",
        "ansible_remote_tmp": str(tmp_path),
    }  # fmt: skip
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts, "vars": common}}))
    look = {"atlasdb.timelock.node_info": {"path": "/install.yml", "service_name": "orders", "service": SERVICE}}
    keep = {"content": "{{ dict(ansible_play_hosts_all | zip(results)) | to_json }}", "dest": str(tmp_path / "results")}
    results = "{{ ansible_play_hosts_all | map('extract', hostvars, 'both') }}"
    tasks = [
        {**look, "register": "first"}, {**look, "register": "second"},
        {"ansible.builtin.set_fact": {"both": ["{{ first }}", "{{ second }}"]}},
        {"ansible.builtin.copy": keep, "delegate_to": "localhost", "run_once": True,
         "vars": {"results": results, "ansible_become": False}},
    ]  # fmt: skip
    play = {"hosts": "all", "gather_facts": False, "ignore_unreachable": True, "ignore_errors": True, "tasks": tasks}
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]))
    path = f"{os.environ['ANSIBLE_COLLECTIONS_PATH']}:{awx_here.collections_path()}"
    command = playbooks.command(tmp_path / "hosts.yml", str(tmp_path / "play.yml"))
    settings = {"ANSIBLE_COLLECTIONS_PATH": path, "ANSIBLE_SSH_ARGS": ssh_args, "ANSIBLE_BECOME_ALLOW_SAME_USER": "1"}
    environment = playbooks.environment(**settings, **controller_python.environment())
    subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, check=True)
    return json.loads((tmp_path / "results").read_text())


def test_every_method_of_ansible_core_and_community_general_is_tried():
    general = awx_here.collections_path() / "ansible_collections/community/general/plugins/become"
    files = [*Path(ansible.plugins.become.__file__).parent.glob("[a-z]*.py"), *general.glob("[a-z]*.py")]
    assert {file.stem for file in files} == {*METHODS, *WITHOUT_PASSWORD}


@pytest.mark.parametrize("has_terminal", [False, pytest.param(True, marks=pytest.mark.long("faults"))])
@pytest.mark.parametrize(
    "cases", [CASES, pytest.param(RARER_CASES, marks=pytest.mark.long("faults"))], ids=["usual", "rarer"]
)
def test_a_failure_of_become_is_named_and_no_password_is_sent_twice(tmp_path, snapshot, cases, has_terminal):
    """Ansible reads the option for a terminal only from its settings, and it turns pipelining off."""
    told, ssh_args = {}, "-tt" if has_terminal else ""
    cases = {name: case for name, case in cases.items() if (case.method in NEED_TERMINAL) == has_terminal}
    for name, results in call_twice(tmp_path, cases, ssh_args).items():
        assert (tmp_path / name / "passwords").read_text().count(PASSWORD) == cases[name].sent, name
        (told[name],) = {str(refuse_failed_or_unreachable_host(name, result)) for result in results}
        assert PASSWORD not in told[name]
        if words := re.match(r'echo "(.*)" >&2', cases[name].script or ""):
            assert words[1] in told[name]
    # How much of a dialogue is quoted depends on when its parts arrive.
    assert [re.sub(r': ".*"', "", text) for text in told.values()] == snapshot


def test_a_password_that_has_worked_is_sent_again_after_a_lost_connection(tmp_path):
    lose_second = f"[ $(wc -l < {tmp_path}/node/passwords) = 2 ] && exit 255"
    script = f'ask; {lose_second}; while [ "$1" != /bin/sh ]; do shift; done; exec "$@"'
    results = call_twice(tmp_path, {"node": Case("sudo", script)})["node"]
    assert all("process" in result for result in results), results
    assert (tmp_path / "node/passwords").read_text().count(PASSWORD) == 3
