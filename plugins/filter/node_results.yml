# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: node_results
  version_added: 0.2.0
  short_description: For the roles only. The task results of each node of a service
  positional: hostvars
  options:
    _input:
      description: The role's C(timelock_settings).
      type: dict
      required: true
  extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.hostvars]
RETURN:
  _value:
    description:
      - C(staged), C(stopped) and C(configured) have a result for each node that has to stop. C(all) has the same for
        every node, with C(started), C(tried), C(put_back), and in C(sights) whether it served when last seen, and
        whether it could have been stopped without harm. The result of a task that has not run is empty.
      - C(started_first) has the latest start result of each node that starts first. C(started_later) has those of the
        other nodes.
      - C(host_looks) has the connections seen on the store's hosts. C(proof_age) is the age of the oldest stop, in
        seconds.
    type: dict
