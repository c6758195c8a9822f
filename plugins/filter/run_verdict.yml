# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: run_verdict
  version_added: 0.1.0
  short_description: For the roles only. How a run ended for each service
  description:
    - Returns the outcome of each service in a plan, with its numbers and times. The numbers come from the service's
      coordinator, and the times from the run's journal. The last reading decides the outcome, and the next command.
  positional: hostvars, journal_path, check_mode, playbook, called_with
  options:
    journal_path:
      description: The path of the run's journal. If the file is missing, the result has no times.
      type: path
      required: true
    check_mode:
      description: Whether the run was in check mode.
      type: bool
      required: true
    playbook:
      description: The run's own playbook, with its options.
      type: str
      default: migrate.yml
      version_added: 0.4.0
    called_with:
      description: The variables that a command needs to repeat the run. One that is null is left out.
      type: dict
      version_added: 1.2.0
  extends_documentation_fragment:
    [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.plan, atlasdb.timelock.roles_only.hostvars]
RETURN:
  _value:
    description:
      - C(services) by name, C(lines) of text, C(not_migrated) (names) and C(run_id).
      - C(failures) has the short lines on each failed service, and C(last_screen) those on the whole run.
    type: dict
