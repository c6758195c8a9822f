# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a service on the real Dropwizard has printed when it failed. ``python -m lab.dropwizard`` records it anew."""

from __future__ import annotations

import re
from pathlib import Path

VERSIONS = ("2.1.2", "4.0.16")
LAYOUTS = ("text", "json", "logback")
LOGS = Path(__file__).with_name("logs")


def read_logs(name: str, streams: tuple[str, ...] = ("out", "err")) -> dict[str, str]:
    """Return what each failure in ``logs/NAME.txt`` has printed to these ``streams``. The log itself is "out"."""
    _before, *parts = re.split(r"^== (.*)\n", (LOGS / f"{name}.txt").read_text(encoding="utf-8"), flags=re.MULTILINE)
    return {
        failure: "".join(line[len("out|") :] for line in text.splitlines(keepends=True) if line.startswith(streams))
        for failure, text in zip(parts[::2], parts[1::2], strict=True)
    }
