# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: last_reading
  version_added: 0.4.0
  short_description: For the roles only. Which nodes a run reads at its end, and when
  description:
    - The run reads the services that it was to move, and those that the plan found partly down.
    - It first waits until the nodes that it has started have served for C(timelock_steady_seconds).
  positional: hostvars
  extends_documentation_fragment:
    [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.plan, atlasdb.timelock.roles_only.hostvars]
RETURN:
  _value:
    description:
      - The C(nodes) to read, and the whole C(seconds) to wait.
      - C(is_urgent) says whether a failed service waits for the operator. The run then waits for nothing.
    type: dict
