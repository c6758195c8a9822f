# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The change that a run has made to a workload's configuration, as a patch for its chart or repository."""

from __future__ import annotations

import difflib

from ..client_config.redaction import mask
from ..masking import MASK
from .workload import Workload


def build_chart_patch(workload: Workload) -> str:
    """Return a unified diff from the deployed configuration to the one that the run wrote; empty if they are equal.

    It has only the changed lines, since the others may be a Secret's. Of several workloads with one file, only the
    first has a patch.
    """
    if any(sibling.name < workload.name for sibling in workload.siblings):
        return ""
    switch, lines = workload.saved.switch, []
    for key, deployed, new in zip(workload.config_keys, switch.deployed, switch.new) if switch else ():
        if deployed != new:
            before, after = (
                mask(workload.get_file_by_hash(digest).decode()).splitlines(keepends=True) for digest in (deployed, new)
            )
            lines += [f"# {key}\n", *difflib.unified_diff(before, after, f"a/{key.key}", f"b/{key.key}", n=0)]
    if any(MASK in line for line in lines):
        lines.insert(0, f"# Write the real value in the place of each {MASK}\n")
    return "".join(line if line.endswith("\n") else f"{line}\n\\ No newline at end of file\n" for line in lines)
