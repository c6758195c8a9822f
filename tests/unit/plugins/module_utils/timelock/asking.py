# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the tests of TimeLock's client ask with, and are answered."""

from __future__ import annotations

FRESH = "/timestamp/fresh-timestamp"
FORWARD = "/timestamp-management/fast-forward"


def number(value):
    return 200, {"Content-Type": "application/json"}, str(value)


def common_options(cluster):
    """The options that both modules have, as by default."""
    unset = ("ca_path", "client_cert", "client_key", "service", "run_id", "epoch", "kvs_identity")
    return {"servers": cluster.urls, "validate_certs": True, "timeout": 10.0, **dict.fromkeys(unset)}
