# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a whole run makes of a health URL that is slow or refuses a good login for a while."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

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
            services.set_for(node, atlasdb_health_url=url, atlasdb_health_login=login, atlasdb_start_timeout=90)
            services.migrate()
        assert len(refusals) == 2
        services.assert_migrated()


def test_a_health_url_that_takes_six_seconds_has_its_limit_named_and_passes_with_a_longer_one(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=2) as services, health_url(lambda: time.sleep(6) or 200) as url:
        services.set_for(services.nodes[0], atlasdb_health_url=url, atlasdb_start_timeout=1)
        status, refused = services.play("status.yml"), services.play("migrate.yml", "--check")
        assert "is slow or hung" in status.output and "within 5 s (atlasdb_health_timeout)" in status.output
        assert not refused.ok and "raise atlasdb_health_timeout" in " ".join(refused.last_screen), refused.tail
        accepted = services.play("migrate.yml", "--check", "-e", "atlasdb_health_timeout=60")
        assert accepted.ok, accepted.tail
