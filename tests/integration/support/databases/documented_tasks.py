# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The tasks that the runbook gives to paste into a playbook of one's own."""

from __future__ import annotations

import re

import yaml

from lab import playbooks


def read_runbook_tasks(heading: str) -> list[dict]:
    """Return the tasks between this ``heading`` and the next."""
    page = (playbooks.ROOT / "docs/runbook.md").read_text()
    text = re.search(rf"(?ms)^#+ `?{heading}`?\n(.*?)^#", page)[1]
    return yaml.safe_load("".join(re.findall(r"(?m)^    - atlasdb\..*\n(?:      .*\n)+", text)))
