# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls of a node survive a reset connection and a lost answer, unless the user has said otherwise."""

from __future__ import annotations

import json
import select
import socket
import socketserver
import subprocess
import threading
from collections import Counter

import pytest
import yaml

from bench import ssh
from lab import playbooks, ports
from support.faults.samples import some
from support.fleets.fleet import PATIENCE_SECONDS, Run, fleet, lab
from support.machine import mounts

__all__ = ["lab"]

AWAY = """\
#!/bin/sh
# ssh to a host that stays away
echo "$@" >> '{folder}/calls'
exit 255
"""
FAILING = """\
#!/bin/sh
# ssh to a host that is this one. The first attempts of each call fail.
for COMMAND; do :; done
MODULE=$(mktemp -p '{folder}')
cat > "$MODULE"
ATTEMPTS='{folder}'/$(sha256sum < "$MODULE" | cut -c 1-16).attempts
echo >> "$ATTEMPTS"
case "$* $(wc -l < "$ATTEMPTS")" in
    *late*' 1') /bin/sh -c "$COMMAND" < "$MODULE" > /dev/null 2>&1 ;;
    *early*' 1') ;;
    *early*' 2') /bin/sh -c "$COMMAND" < "$MODULE" > /dev/null 2>&1 & ;;
    *) exec /bin/sh -c "$COMMAND" < "$MODULE" ;;
esac
echo 'Connection reset by peer' >&2
exit 255
"""
SUDO = r"""#!/bin/sh
# ssh to a host whose sudo {does}
for COMMAND; do :; done
case "$COMMAND" in *sudo*) ;; *) exec /bin/sh -c "$COMMAND" ;; esac
echo "$@" >> '{{folder}}/calls'
{script}
"""
REFUSES = SUDO.format(
    does="refuses the password",
    script="""echo "$COMMAND" | grep -o '.sudo via ansible[^"]*password:' | tr -d '\\n'; read -r _
echo Sorry, try again.; read -r _""",
)
SILENT = SUDO.format(does="gives no prompt", script="read -r _")
DENIES = AWAY.replace("exit", "echo 'ops@node: Permission denied (password).' >&2\nexit")
TALKS = """\
#!/bin/sh
# ssh to a host that is this one, with a profile that prints
for COMMAND; do :; done
echo "$@" >> '{folder}/calls'
case "$*" in *full.invalid*) export TMPDIR='{folder}/tmp' ;; esac
printf 'Welcome\\n[ops] {{maintenance}} tonight\\nready> '
exec /bin/sh -c "$COMMAND"
"""
LOOK = {"path": "/install.yml", "service_name": "orders", "service": {"manager": "sls", "unit": "/orders"}}


def _behind(script, folder):
    program = folder / "ssh"
    program.write_text(script.format(folder=folder))
    program.chmod(0o755)
    return {"ansible_connection": "ssh", "ansible_ssh_executable": str(program)}


def _calls(folder, hosts, tasks, script=AWAY, **settings):
    """The arguments of each call of ssh, for ``tasks`` on ``hosts`` that stay away, or do as ``script`` says."""
    common = {**_behind(script, folder), "ansible_python_interpreter": "python3", "ansible_pipelining": True}
    (folder / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts, "vars": common}}))
    play = {"hosts": "all", "gather_facts": False, "ignore_unreachable": True, "tasks": tasks}
    (folder / "play.yml").write_text(yaml.safe_dump([play]))
    command = playbooks.command(folder / "hosts.yml", str(folder / "play.yml"))
    run = Run(folder / "run", command, (), settings).wait()
    assert run.ok, run.tail
    return (folder / "calls").read_text().splitlines()


def _attempts(calls):
    return Counter(
        word.removesuffix(".invalid") for call in calls for word in call.split() if word.endswith(".invalid")
    )


def test_a_host_that_stays_away_is_tried_four_times_or_as_its_variables_say(tmp_path):
    hosts = {
        "plain.invalid": {},
        "never.invalid": {"ansible_ssh_retries": 0, "ansible_ssh_common_args": "-o ServerAliveInterval=99"},
        "once.invalid": {"ansible_ssh_retries": "{{ 1 }}"},
        "password.invalid": {"ansible_password": "perhaps wrong"},
    }
    calls = _calls(tmp_path, hosts, [{"atlasdb.timelock.node_info": LOOK}])
    assert _attempts(calls) == {"plain": 4, "never": 1, "once": 2, "password": 1}
    assert all("ServerAliveInterval=10" in call for call in calls)
    (own,) = [call for call in calls if "never.invalid" in call]
    assert own.index("ServerAliveInterval=99") < own.index("ServerAliveInterval=10")


@pytest.mark.long("faults")
def test_each_delegate_has_its_own_setting_and_a_users_task_is_not_repeated(tmp_path):
    hosts = {"node.invalid": {"ansible_ssh_retries": 0}, "store.invalid": {}, "hook.invalid": {}}
    look = {"atlasdb.timelock.kvs_sockets_info": {}, "delegate_to": "{{ item }}.invalid", "loop": ["store", "node"]}
    hook = {"ansible.builtin.ping": {}, "delegate_to": "hook.invalid"}
    calls = _calls(tmp_path, hosts, [{"block": [look, hook], "when": "inventory_hostname == 'node.invalid'"}])
    assert _attempts(calls) == {"store": 4, "node": 1, "hook": 1}


@pytest.mark.parametrize("variable", ["ANSIBLE_SSH_RETRIES", "ANSIBLE_CONFIG"])
def test_no_retries_in_the_environment_or_in_ansible_cfg_are_obeyed(tmp_path, variable):
    (tmp_path / "ansible.cfg").write_text("[ssh_connection]\nretries = 0\n")
    setting = {variable: str(tmp_path / "ansible.cfg") if variable == "ANSIBLE_CONFIG" else "0"}
    calls = _calls(tmp_path, {"node.invalid": {}}, [{"atlasdb.timelock.node_offline": LOOK}], **setting)
    assert _attempts(calls) == {"node": 1}


WRONG_PASSWORDS = {
    "refuses": (REFUSES, "ansible_become_password", "--ask-become-pass"),
    "silent": (SILENT, "ansible_become_password", "ansible_ssh_timeout"),
    "denies": (DENIES, "ansible_password", "Permission denied"),
}


def test_a_password_that_may_be_wrong_is_sent_once_in_a_run_whatever_the_retries(tmp_path):
    """The hook makes it two tasks that call a node."""
    (tmp_path / "hook.yml").write_text("[]")
    services = {}
    for name, (ssh_does, password, _said) in WRONG_PASSWORDS.items():
        (tmp_path / name).mkdir()
        node = {
            **_behind(ssh_does, tmp_path / name), password: "wrong", "ansible_become": True, "ansible_ssh_retries": 3,
            "ansible_ssh_timeout": 1 if ssh_does is SILENT else PATIENCE_SECONDS,
            "ansible_python_interpreter": "python3", "atlasdb_service_name": name,
            "atlasdb_config_path": "/install.yml", "atlasdb_before_stop_tasks": str(tmp_path / "hook.yml"),
        }  # fmt: skip
        services[name] = {"hosts": {f"{name}.invalid": node}}
    everything = {
        "timelock_server_urls": [f"http://127.0.0.1:{ports.free_port()}"], "timelock_timeout": 0.1,
        "timelock_report_dir": str(tmp_path),
    }  # fmt: skip
    groups = {"atlasdb_services": {"children": services}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"all": {"children": groups, "vars": everything}}))
    run = Run(tmp_path / "run", playbooks.command(tmp_path / "hosts.yml", "migrate.yml"), (), {}).wait()
    for name, (_ssh_does, _password, said) in WRONG_PASSWORDS.items():
        assert _attempts((tmp_path / name / "calls").read_text().splitlines()) == {name: 1}, run.tail
        assert any(f"{name}.invalid" in reason and said in reason for reason in run.reasons), run.reasons


@pytest.mark.skipif(not mounts.MAY_MOUNT, reason="not permitted: a mount")
def test_a_profile_that_prints_is_no_obstacle_and_a_full_temporary_folder_is_named(tmp_path):
    (tmp_path / "tmp").mkdir()
    (tmp_path / "install.yml").touch()
    service = {"manager": "command", "unit": "o", "start_command": "true", "stop_command": "false", "pid_file": "/no"}
    look = {"path": str(tmp_path / "install.yml"), "service_name": "orders", "service": service}
    tasks = [
        {"atlasdb.timelock.client_config_info": look, "register": "look", "ignore_errors": True},
        {"ansible.builtin.assert": {"that": "look.code | default('read') == expected"}},
    ]
    hosts = {"talks.invalid": {"expected": "read"}, "full.invalid": {"expected": "config-not-writable"}}
    unmount = mounts.disk_of_its_own(tmp_path / "tmp")
    try:
        (tmp_path / "tmp/page").write_text("Python takes another folder if it cannot write to this one at all.")
        mounts.filled(tmp_path / "tmp")
        (tmp_path / "tmp/page").unlink()
        _calls(tmp_path, hosts, tasks, script=TALKS)
    finally:
        unmount()


class _FallsSilent(socketserver.BaseRequestHandler):
    """Relays to the sshd until so many bytes were sent to it. From then on, all connections stay open and silent."""

    def handle(self):
        relay = self.server
        with socket.create_connection(("127.0.0.1", relay.port)) as onward:
            while relay.bytes_left > 0 and not relay.ended.is_set():
                for end in select.select([self.request, onward], [], [], 1)[0]:
                    if not (data := end.recv(4096)):
                        return
                    (self.request if end is onward else onward).sendall(data)
                    relay.bytes_left -= len(data) * (end is self.request)
            relay.ended.wait()


@pytest.mark.long("hosts")
@pytest.mark.parametrize("sent", some([0, 50_000]))
def test_a_host_that_falls_silent_is_called_unreachable(tmp_path, sent):
    """Before the call, or in the middle of it."""
    if why := ssh.why_not():
        pytest.skip(why)
    with (
        ssh.server(tmp_path, ["127.0.0.1"]) as login,
        socketserver.ThreadingTCPServer(("127.0.0.1", 0), _FallsSilent) as relay,
    ):
        relay.port, relay.bytes_left, relay.ended = login["ansible_port"], sent, threading.Event()
        threading.Thread(target=relay.serve_forever).start()
        host = {**login, "ansible_host": "127.0.0.1", "ansible_port": relay.server_address[1]}
        host.update(ansible_ssh_extra_args=f"-o 'HostKeyAlias=[127.0.0.1]:{relay.port}'", ansible_pipelining=True)
        host.update(ansible_python_interpreter="python3")
        (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": {"node": host}}}))
        play = {"hosts": "all", "gather_facts": False, "tasks": [{"atlasdb.timelock.node_info": LOOK}]}
        (tmp_path / "play.yml").write_text(yaml.safe_dump([play]))
        command = playbooks.command(tmp_path / "hosts.yml", str(tmp_path / "play.yml"))
        try:
            run = subprocess.run(
                command, env=playbooks.environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                timeout=PATIENCE_SECONDS, check=False,
            )  # fmt: skip
        finally:
            relay.ended.set()
            relay.shutdown()
    assert "unreachable=1" in run.stdout and "timed out" in run.stdout and relay.bytes_left <= 0, run.stdout


@pytest.mark.long("faults")
def test_a_run_ends_well_although_every_call_is_reset_or_loses_its_answer(lab, tmp_path):
    """One node loses each answer when the module has ended, the other while it works."""
    with fleet(lab, tmp_path / "fleet", 2, rate=3) as services:
        (service,) = services.services

        def change(everything):
            group = everything["children"]["atlasdb_services"]["children"][service.name]
            for host, when in zip(group["hosts"].values(), ("late", "early"), strict=True):
                host.update(_behind(FAILING, tmp_path), ansible_ssh_common_args=f"-o SetEnv=LOST={when}")

        services.write(change)
        services.migrate()
        attempts = Counter(len(file.read_text()) for file in tmp_path.glob("*.attempts"))
        assert attempts.keys() == {2, 3} and min(attempts.values()) >= 5
        services.assert_migrated()
        (journal,) = services.reports.glob("*.jsonl")
        lines = [json.loads(line) for line in journal.read_text().splitlines()]
        of_nodes = [line for line in lines if line.get("effect") in ("configure", "stop", "start")]
        assert {line["came"] for line in of_nodes} == {"begun", "changed"}, of_nodes
