# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The change that a run has made to a workload's configuration, for the patch of its chart or repository."""

from __future__ import annotations

from ..client_config.patch import FileChange
from .workload import Workload


def list_chart_changes(workload: Workload) -> list[FileChange]:
    """Return the files that differ between the deployed configuration and the one that the run wrote.

    Of several workloads with one file, only the first has any.
    """
    switch = workload.saved.switch
    if not switch or any(sibling.name < workload.name for sibling in workload.siblings):
        return []
    read = workload.get_file_by_hash
    return [
        FileChange(key.key, str(key), read(deployed), read(new), key.is_secret)
        for key, deployed, new in zip(workload.config_keys, switch.deployed, switch.new)
        if deployed != new
    ]
