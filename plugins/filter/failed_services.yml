# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: failed_services
  version_added: 0.1.0
  short_description: For the roles only. The services that this run has tried and not migrated
  description:
    - Finds the failed services from the facts that a failed step or an unfinished hook leaves on localhost, and from
      the hosts that dropped out of the play.
  positional: services, lost, wave
  options:
    _input:
      description: The variables of localhost.
      type: dict
      required: true
    services:
      description: RV(atlasdb.timelock.fleet_plan#module:services).
      type: dict
      required: true
    lost:
      description: >-
        The hosts that Ansible has dropped from the play. A service whose coordinator is one of them has failed.
      type: list
      elements: str
      required: true
    wave:
      description: The hosts of the present wave, whose services do not count.
      type: list
      elements: str
      default: []
      version_added: 0.3.0
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The name of the fact that marks each failed service.
    type: list
    elements: str
