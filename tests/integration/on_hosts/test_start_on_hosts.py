# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts on booted hosts whose logind kills what a login leaves behind.

`sls` needs the JAVA_HOME of /etc/profile.d, and has a limit of its own. `su` is started by su. `own` belongs to a login
that does not become root. `unit` renders its configuration at each start. The first run is killed while they are held,
and the host of `sls` is rebooted.
"""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from lab.hosts import image, programs
from support.fleets.fleet import wait_for
from support.fleets.host_fleet import host_fleet

pytestmark = pytest.mark.long("hosts")

MANAGERS = {"sls": "sls", "su": "command", "own": "sls", "unit": "systemd"}
SECRET = "only-in-the-environment"
LOGIND = "/etc/systemd/logind.conf.d/lab.conf"
NEEDS_JAVA = '[ "$JAVA_HOME" ] || { echo JAVA_HOME is not set; exit 1; }\ncase '
OF_ONE_START = ("OLDPWD=", "INVOCATION_ID=")
SUDOERS = "/etc/sudoers.d/terminal"


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    with host_fleet(tmp_path_factory.mktemp("hosts"), dict.fromkeys(MANAGERS, 1), rate=3, managers=MANAGERS) as fleet:
        sls, su, own, unit = fleet.nodes
        told = SimpleNamespace(fleet=fleet, sls=sls, su=su, own=own, unit=unit)
        su_start = f"su -s /bin/sh -c '{su.start_command}' {programs.USER}"
        _as_people_run_it(sls, f"runuser -u {programs.USER} -- {sls.start_command}")
        _as_people_run_it(su, f"runuser -u {programs.USER} -- {su.start_command}")
        _as_people_run_it(own, f"runuser -u {image.LOGIN} -- {own.start_command}", image.LOGIN)
        _add_to_unit(unit, "EnvironmentFile=/etc/gone.env\nEnvironmentFile=-/etc/optional.env")
        told.before = _process(sls)

        def settings(everything: dict) -> None:
            everything["vars"].update(timelock_waves=[len(MANAGERS)], timelock_max_failed_services=1)
            groups = everything["children"]["atlasdb_services"]["children"]
            groups["su"]["vars"]["atlasdb_start_command"] = su_start
            groups["own"]["vars"].update(ansible_become=False, ansible_python_interpreter="/usr/bin/python3")

        fleet.write(settings)
        su.on.write(SUDOERS, "Defaults requiretty\n", 0o440)
        _log_out(su)
        told.plan = fleet.play("plan.yml", "--limit", "su,own,unit")
        _render_at_start(unit)
        own.on.run("loginctl", "enable-linger", image.LOGIN)
        su.on.run("rm", SUDOERS)

        told.killed = fleet.begin("migrate.yml", breakpoints=("begin-fast_forward",))
        try:
            told.killed.wait_at("begin-fast_forward")
        finally:
            told.killed.kill_with_workers()
        _log_out(sls)
        sls.on.power_off()
        sls.on.boot()
        sls.on.wait_booted(all_well=False)
        told.run = fleet.play("migrate.yml")
        told.status = fleet.play("status.yml", "--limit", "unit")
        for node in (sls, su, own):
            _log_out(node)
        yield told


def _edit(node, old: str, new: str) -> None:
    script = node.on.root / node.script.lstrip("/")
    script.write_text(script.read_text().replace(old, new, 1))


def _as_people_run_it(node, start: str, user: str = programs.USER) -> None:
    host = node.on
    host.run("rm", "--force", f"/etc/cron.d/{node.service.name}")
    node.stop()
    host.write(LOGIND, "[Login]\nKillUserProcesses=yes\n")
    host.run("systemctl", "restart", "systemd-logind")
    host.write("/etc/profile.d/java.sh", f"export JAVA_HOME=/opt/jdk ORDERS_ID={SECRET}\n")
    _edit(node, "case ", NEEDS_JAVA)
    host.run("chown", "-R", f"{user}:", node.folder)
    host.run("chmod", "-R", "a+rwX", "/var/lab/journal", "/var/lab/services")
    host.write("/etc/security/limits.d/app.conf", f"{programs.USER} - nofile 4000\n")
    host.run("systemd-run", "--scope", "--quiet", "sh", "-lc", start)
    node.wait_healthy(120)


def _render_at_start(node) -> None:
    node.on.write("/etc/template.yml", node.config_path.read_text())
    _add_to_unit(node, f"ExecStartPre=/bin/sh -c 'echo rendering; cat /etc/template.yml >{node.install}'")


def _add_to_unit(node, settings: str) -> None:
    node.on.write(f"{programs.UNITS}/{node.service.name}.service.d/added.conf", f"[Service]\n{settings}\n")
    node.on.run("systemctl", "daemon-reload")


def _log_out(node) -> None:
    """Ansible's connection ends, and logind has done with its session."""
    sessions = ("loginctl", "list-sessions", "--no-legend")
    for line in node.on.run(*sessions).stdout.splitlines():
        leader = node.on.run("loginctl", "show-session", "--value", "-pLeader", line.split()[0], check=False).stdout
        if leader.strip("0\n"):
            node.on.run("sh", "-c", f"kill $(pgrep -P {leader.strip()}) {leader.strip()}", check=False)
    wait_for(lambda: image.LOGIN not in node.on.run(*sessions).stdout, "the logout", 120)


def _process(node) -> dict:
    def told(name: str) -> str:
        return node.on.run("cat", f"/proc/{node.process().pid}/{name}").stdout

    return {
        "ids": [line for line in told("status").splitlines() if line.startswith(("Uid", "Gid", "Groups", "Umask"))],
        # sudo lowers the hard limit of core files, and root cannot raise it again in every container.
        "limits": "\n".join(line for line in told("limits").splitlines() if "core" not in line),
        "environment": sorted(entry for entry in told("environ").split("\0") if not entry.startswith(OF_ONE_START)),
    }


def test_sudo_that_wants_a_terminal_is_named(story):
    said = [line for line in story.plan.said() if "node-unreachable" in line]
    assert said and "requiretty" in said[0] and "interpreter" not in said[0], story.plan.tail


def test_a_service_that_would_end_with_its_login_is_refused_with_what_to_do(story):
    assert any(f"loginctl enable-linger {image.LOGIN}" in line for line in story.plan.said()), story.plan.tail


def test_a_unit_whose_file_of_variables_is_gone_is_refused_before_its_stop(story):
    said = [reason for reason in story.plan.reasons if "node-would-not-start" in reason]
    assert len(said) == 1 and "unit.service" in said[0] and "/etc/gone.env" in said[0], story.plan.tail


@pytest.mark.parametrize("name", ["sls", "su", "own"])
def test_a_service_outlives_the_login_that_started_it(story, name):
    node = getattr(story, name)
    assert (node.mode(), node.health()) == ("timelock", None), story.run.tail
    assert f"/atlasdb-{name}-" in node.on.run("cat", f"/proc/{node.process().pid}/cgroup").stdout


def test_a_service_comes_back_as_it_was_after_a_killed_run_and_a_reboot(story):
    assert "JAVA_HOME=/opt/jdk" in story.before["environment"] and " 4000 " in story.before["limits"]
    assert _process(story.sls) == story.before


def test_a_secret_of_the_environment_is_in_no_output_and_is_left_nowhere(story):
    assert f"ORDERS_ID={SECRET}" in story.before["environment"]
    texts = [story.killed.output, story.run.output, *(path.read_text() for path in story.fleet.reports.glob("*.*"))]
    assert not [text for text in texts if SECRET in text]
    assert not story.sls.on.run("grep", "-rl", SECRET, story.sls.folder, "/home", "/var/log", check=False).stdout


def test_a_unit_that_renders_its_file_is_called_that_with_its_journal_by_the_run_and_by_status(story):
    said = " ".join(line for line in story.run.verdict if line.startswith("unit:"))
    assert "config-rewritten" in said and story.unit.install in said, story.run.tail
    assert "rendering" in said
    assert story.unit.install in " ".join(story.status.said()), story.status.tail


def test_no_timestamp_went_back(story):
    story.fleet.assert_clean()
