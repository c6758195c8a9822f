#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: handover_report
short_description: For the roles only. Write the report of a run
version_added: 0.1.0
description:
  - Writes the report of a run, as JSON in the format of C(docs/json.md), and as a self-contained HTML page. Both are
    readable by their owner alone, and are written atomically, always on the controller.
  - The report shows the run's plan and outcome. It also shows the actions, observations and proofs that were recorded
    in the run's journal, C(RUN.jsonl) in O(directory).
  - Also writes the missing reports of runs that were killed. Such a report comes entirely from the journal.
  - Writes the change of each host's configuration as a patch, from the run's last reading of that host.
  - The page has charts if the Python package pygal is installed. It always has the same data in tables.
  - Changes no service, so C(changed) is always false.
options:
  directory:
    description: The folder for the reports of all runs. If it is missing, it is created with access for its owner only.
    type: path
    required: true
  plan:
    description:
      - The result of M(atlasdb.timelock.fleet_plan), with C(run_id) added, which names the files.
      - If omitted, only the reports of killed runs are written.
    type: dict
  verdict:
    description: How the run ended, as P(atlasdb.timelock.run_verdict#filter) says it. Required with O(plan).
    type: dict
  playbook:
    description:
      - The playbook that ran, C(migrate.yml), C(repair.yml), C(reverse.yml) or C(rename_namespace.yml).
      - Required with O(plan).
    type: str
  server_version:
    description: The declared version of the TimeLock servers. If omitted, the report shows the version as unknown.
    type: str
  validate_certs:
    description: Whether the certificates of TimeLock's servers were checked.
    type: bool
    default: true
extends_documentation_fragment: [atlasdb.timelock.attributes, atlasdb.timelock.roles_only]
attributes:
  check_mode:
    description: Writes nothing.
    support: full
  diff_mode:
    description: A report is never compared with another.
    support: none
"""

EXAMPLES = r"""
- name: Write the report
  atlasdb.timelock.handover_report:
    directory: /var/log/timelock-reports
    plan: "{{ plan }}"
    playbook: migrate.yml
    verdict: "{{ plan | atlasdb.timelock.run_verdict(hostvars, journal, ansible_check_mode) }}"

- name: Write the missing reports of killed runs
  atlasdb.timelock.handover_report:
    directory: /var/log/timelock-reports
"""

RETURN = r"""
path:
  description: The path of the JSON report, or the path that it would have.
  returned: with O(plan)
  type: str
  sample: /var/log/timelock-reports/20261122T180454Z-1046d7.json
page:
  description: The path of the HTML report.
  returned: with O(plan)
  type: str
  sample: /var/log/timelock-reports/20261122T180454Z-1046d7.html
summary:
  description: A summary of the run and of each service's outcome, for programs that do not keep the controller's files.
  returned: success, with O(plan)
  type: dict
patches:
  description: The paths of the run's patches, C(RUN.HOST.patch), one for each host or workload whose files it changed.
    Hosts of a service that have the same change share one file, to which the other paths are symbolic links.
  returned: with O(plan)
  type: list
  elements: str
  version_added: 0.4.0
patch_lines:
  description: The lines that name the RV(patches) at the end of a run, and the nodes that lack theirs.
  returned: with O(plan)
  type: list
  elements: str
  version_added: 0.6.0
killed:
  description: The HTML reports that were written for killed runs.
  returned: success
  type: list
  elements: str
  sample: []
"""
