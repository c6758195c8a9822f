# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: expected_times
  version_added: 0.2.0
  short_description: For the roles only. The estimated downtime of services and duration of a run
  description:
    - Estimates the downtime of each service and the duration of the run from the reports of earlier runs, and from
      C(atlasdb_restart_seconds).
    - Services that share an outage get no estimate.
  positional: batches, folder, hostvars
  options:
    batches:
      description: The result of P(atlasdb.timelock.service_waves#filter).
      type: dict
      required: true
    folder:
      description: The folder with the reports of all runs.
      type: path
      required: true
  extends_documentation_fragment:
    [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.services, atlasdb.timelock.roles_only.hostvars]
RETURN:
  _value:
    description: C(outage_seconds) by service, C(run_seconds), and both in words as C(lines).
    type: dict
    sample: {outage_seconds: {orders: 4.2}, run_seconds: 11.5, lines: []}
