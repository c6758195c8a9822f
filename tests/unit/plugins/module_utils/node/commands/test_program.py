# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import pwd
import signal
import time
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands import program


def shell(script, seconds=120):
    return program.ask(["/bin/sh", "-c", script], seconds)


def test_an_answer_is_whole_and_told_from_the_words_beside_it():
    answer = shell("i=0; while [ $i -lt 20000 ]; do echo 0123456789; i=$((i+1)); done; echo sorry >&2; exit 3")
    assert answer == program.ProgramResult(3, "0123456789\n" * 20000, "sorry\n")


def test_a_program_that_a_signal_ended_has_its_negative_number_as_status():
    assert shell("kill -TERM $$").status == -signal.SIGTERM


@pytest.mark.parametrize(
    ("name", "folder", "error", "filename"),
    [
        ("no-such-program", "/", FileNotFoundError, "no-such-program"),
        ("/no/such/program", "/", FileNotFoundError, "/no/such/program"),
        ("/", "/", PermissionError, "/"),
        ("true", "/no/such/folder", FileNotFoundError, "/no/such/folder"),
    ],
)
def test_what_cannot_be_run_is_named_and_leaves_no_process(name, folder, error, filename):
    null, of_other_tests = os.open(os.devnull, os.O_RDWR), _zombies()
    try:
        with pytest.raises(error) as raised:
            program.begin([name], folder, null, null)
    finally:
        os.close(null)
    assert raised.value.filename == filename
    assert _zombies() <= of_other_tests


def _zombies():
    return {pid for pid in os.listdir("/proc") if pid.isdigit() and _state_and_parent(pid) == ["Z", str(os.getpid())]}


def _state_and_parent(pid):
    try:
        with open(f"/proc/{pid}/stat") as file:
            return file.read().rsplit(")", 1)[1].split()[:2]
    except OSError:
        return ["X", "0"]


def test_a_program_that_does_not_answer_in_time_is_ended_with_what_it_began(tmp_path, monkeypatch):
    """The time is up once the program has said its first word."""
    readings = iter([0.0, 0.0])
    monkeypatch.setattr(program, "time", SimpleNamespace(monotonic=lambda: next(readings, 600.0)))
    with pytest.raises(TimeoutError):
        shell(f"sleep 900 & echo $! >{tmp_path}/child; echo begun; wait", 600)
    child = (tmp_path / "child").read_text().strip()
    deadline = time.monotonic() + 120
    while _state_and_parent(child)[0] not in "ZX":
        assert time.monotonic() < deadline
        time.sleep(0.02)


def test_a_program_has_its_own_session_and_inherits_no_descriptor_and_no_ignored_signal():
    with open(os.devnull) as file:
        os.set_inheritable(file.fileno(), True)
        script = f"[ -e /proc/$$/fd/{file.fileno()} ] && echo inherited; cut -d' ' -f1,6 /proc/$$/stat"
        pid, session, _name, ignored = shell(f"{script}; grep SigIgn: /proc/self/status").output.split()
    assert pid == session
    assert not any(int(ignored, 16) & 1 << (number - 1) for number in (signal.SIGPIPE, signal.SIGXFSZ))


@pytest.mark.skipif(os.geteuid() != 0, reason="not permitted: to run as another user")
def test_a_program_of_another_user_has_that_users_groups_home_and_name(tmp_path):
    daemon = pwd.getpwnam("daemon")
    with open(tmp_path / "said", "w+") as said:
        script = "id -u; id -g; id -G; echo $HOME $USER $LOGNAME"
        user = {"uid": daemon.pw_uid, "gid": daemon.pw_gid, "groups": [12345]}
        program.wait(program.begin(["/bin/sh", "-c", script], "/", said.fileno(), said.fileno(), user))
        said.seek(0)
        assert said.read().splitlines() == [
            str(daemon.pw_uid), str(daemon.pw_gid), f"{daemon.pw_gid} 12345", f"{daemon.pw_dir} daemon daemon"
        ]  # fmt: skip


def test_a_program_reads_nothing_of_what_is_said_to_its_parent(tmp_path):
    (tmp_path / "said").write_text("to the parent\n")
    said = os.open(tmp_path / "said", os.O_RDONLY)
    own = os.dup(0)
    try:
        os.dup2(said, 0)
        assert shell("cat").output == ""
    finally:
        os.dup2(own, 0)
        os.close(own)
        os.close(said)
