# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: service_waves
  version_added: 0.1.0
  short_description: For the roles only. In which order the services move, and how many at a time
  description:
    - Turns a plan into the order of the hosts and the sizes of C(serial), in whole services. Services that have
      nothing to do, or are refused, are left out.
  positional: per_wave, side_by_side, forks
  options:
    per_wave:
      description: How many services move at once, wave by wave. The last number applies to all later waves.
      type: list
      elements: int
      required: true
    side_by_side:
      description:
        - How many services move at a time, each in its own play. V(0) is one for each processor.
        - With more than one, each service is represented by its first host. The last number of O(per_wave) is then
          ignored, and all remaining services form one batch.
      type: int
      default: 1
    forks:
      description: The maximum number of services that move side by side.
      type: int
  extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.services]
RETURN:
  _value:
    description:
      - C(order), a list of hosts, and C(sizes), the number of hosts in each batch.
      - C(at_once), how many services are side by side, and C(widest), how many nodes stop at once.
    type: dict
    sample: {order: [orders-1, orders-2, orders-3], sizes: [3], at_once: 1, widest: 3}
