# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a whole run makes of a health URL that is slow."""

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


def test_a_health_url_that_takes_six_seconds_has_its_limit_named_and_passes_with_a_longer_one(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=2) as services, health_url(lambda: time.sleep(6) or 200) as url:
        services.set_for(services.nodes[0], atlasdb_health_url=url, atlasdb_start_timeout=1)
        status, refused = services.play("status.yml"), services.play("migrate.yml", "--check")
        assert "atlasdb_health_timeout" in status.output, status.tail
        assert not refused.ok and "atlasdb_health_timeout" in " ".join(refused.last_screen), refused.tail
        accepted = services.play("migrate.yml", "--check", "-e", "atlasdb_health_timeout=60")
        assert accepted.ok, accepted.tail
