# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a whole run makes of a real log, and of a health URL that is slow or refuses a good login for a while."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from lab.dropwizard import read_logs
from support.faults import failed_starts
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")


@contextlib.contextmanager
def health_url(answer: Callable[[], int]) -> Iterator[str]:
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            status = answer()
            with contextlib.suppress(ConnectionError):  # the caller has given up
                self.send_response_only(status)
                self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/healthcheck"
        finally:
            server.shutdown()


def set_for_nodes(services, **variables) -> None:
    def change(everything):
        for service in everything["children"]["atlasdb_services"]["children"].values():
            for host in service["hosts"].values():
                host.update(variables)

    services.write(change)


def test_the_last_screen_has_the_cause_first_and_once_and_the_report_has_its_kind(lab, tmp_path):
    cause = "config.yml: Unrecognized field at: atlasdb.timelok"
    with fleet(lab, tmp_path, 3, managers=("sls",), rate=2) as services:
        (service,), log = services.services, tmp_path / "real.log"
        log.write_text(read_logs("2.1.2-text")["unknown key"])
        for node in services.nodes:
            failed_starts.fail_with_log(node, log)
        services.set(timelock_reverse_on_failure=False)

        run = services.play("migrate.yml")

        screen = [line.strip() for line in run.output.rpartition("PLAY RECAP")[2].splitlines()]
        assert [line for line in screen if "timelok" in line] == [
            f"Cause (node-unhealthy): {services.nodes[0].name}: {cause}"
        ], run.tail
        assert f"Not serving: {services.nodes[2].name}: Two nodes have failed in the same way" in " ".join(screen)
        failure = services.report()[0]["services"][service.name]["end"]["failure"]
        assert failure["cause_kind"] == "configuration" and "Did you mean" in failure["found"]


def test_a_good_login_that_is_refused_for_55_seconds_of_90_is_refused_twice_and_the_service_migrates(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=2) as services:
        (node,), refusals = services.nodes, []

        def answer() -> int:
            if node.health() is not None:
                return 503
            if node.mode() == "timelock" and (not refusals or time.monotonic() < refusals[0] + 55):
                refusals.append(time.monotonic())
                return 401
            return 200

        with health_url(answer) as url:
            login = {"username": "monitor", "password": "the-right-one"}
            set_for_nodes(services, atlasdb_health_url=url, atlasdb_health_login=login, atlasdb_start_timeout=90)
            services.migrate()
        assert len(refusals) == 2
        services.assert_migrated()


def test_a_health_url_that_takes_six_seconds_has_its_limit_named_and_passes_with_a_longer_one(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=2) as services, health_url(lambda: time.sleep(6) or 200) as url:
        set_for_nodes(services, atlasdb_health_url=url, atlasdb_start_timeout=1)
        status, refused = services.play("status.yml"), services.play("migrate.yml", "--check")
        assert "is slow or hung" in status.output and "within 5 s (atlasdb_health_timeout)" in status.output
        assert not refused.ok and "raise atlasdb_health_timeout" in " ".join(refused.last_screen), refused.tail
        accepted = services.play("migrate.yml", "--check", "-e", "atlasdb_health_timeout=60")
        assert accepted.ok, accepted.tail
