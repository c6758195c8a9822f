# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A list of TimeLock's servers with a slip in it: told by the plan, and corrected on the nodes by server_list.yml. The
run that writes it is interrupted on its way."""

from __future__ import annotations

import os
import signal
import socket

from fleet import fleet, lab

__all__ = ["lab"]


def _named(services, urls: list[str]) -> list[list[str]]:
    """Which of the servers each node's file names."""
    texts = [node.config_path.read_text() for node in services.nodes]
    return [[url for url in urls if url in text] for text in texts]


def test_a_wrong_server_is_named_and_a_corrected_list_comes_to_one_node_after_the_other(lab, tmp_path):
    with fleet(lab, tmp_path, 2, rate=2) as services, socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))  # and nobody listens
        wrong = f"http://127.0.0.1:{silent.getsockname()[1]}"
        right = list(services.lab.settings.timelock_urls)
        services.set(timelock_server_urls=[*right, wrong])
        (service,) = services.services

        run = services.begin("migrate.yml", breakpoints=("begin-read",))
        run.wait_at("begin-read")
        os.kill(run.process.pid, signal.SIGINT)
        run.wait()
        *_others, down, how, again = run.output.splitlines()
        assert down.startswith(f"{service.name}: down, or held, since 20"), run.tail
        assert all(node.name in down for node in services.nodes)
        assert how.startswith("To go on, type") and again.startswith("ansible-playbook ") and "migrate" in again
        assert any("held, and down, since 20" in line for line in services.play("status.yml").said())
        report, page = services.report()
        end = report["services"][service.name]["end"]
        assert (end["outcome"], end["failure"]["step"]) == ("failed", "stop"), end
        assert all(node.name in end["left"] for node in services.nodes) and end["left"] in page

        migrated = services.migrate()
        assert f"TimeLock: 1 of 4 servers does not answer: {wrong}" in migrated.output
        assert _named(services, [*right, wrong]) == [[*right, wrong]] * 2

        services.set(timelock_server_urls=right)
        assert "run server_list.yml" in services.play("status.yml").output
        before = [node.process() for node in services.nodes]
        leave, join, joined = tmp_path / "leave.yml", tmp_path / "join.yml", tmp_path / "joined"
        leave.write_text("- ansible.builtin.fail: {msg: The node is half drained}\n")
        join.write_text(f"- ansible.builtin.file: {{path: {joined}, state: touch}}\n")
        hooks = f"atlasdb_before_stop_tasks={leave} atlasdb_after_start_tasks={join}"
        drained = services.play("server_list.yml", "-e", hooks)
        assert not drained.ok and joined.exists(), drained.tail
        assert [node.process() for node in services.nodes] == before

        brought = services.play("server_list.yml")
        assert brought.ok, brought.tail
        assert _named(services, [*right, wrong]) == [right] * 2
        assert not set(before) & {node.process() for node in services.nodes}
        services.assert_migrated()
        left_alone = services.play("server_list.yml")
        assert left_alone.ok and left_alone.changed == {}, left_alone.tail
