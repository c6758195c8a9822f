#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_stage
short_description: Stage a node's new configuration beside the old one
version_added: 0.1.0
description:
  - Writes the new configuration as a dot file of mode 0600 beside the one in use, bound to the hash of its source
    configuration. The running service does not notice.
  - For O(service.manager=systemd) it also installs a drop-in, with which systemd does not start the unit while the
    node is held.
  - Refuses with C(config-changed), and writes nothing, if the node's configuration differs from the source of the new
    one.
options:
  content_b64:
    description: The new configuration, in Base64.
    type: str
    required: true
  source_sha256:
    description: The hexadecimal SHA-256 of the source of O(content_b64). For a held node, that is the kept file.
    type: str
    required: true
  runtime_content_b64:
    description: The new runtime configuration, in Base64. Without it the runtime configuration stays as it is.
    type: str
  runtime_source_sha256:
    description: SHA-256 of the runtime configuration that O(runtime_content_b64) was made from.
    type: str
  embedded:
    description: Whether the new configuration is for embedded timestamps, as in a rollback.
    type: bool
    default: false
  from_timelock:
    description: Whether the source configuration is for TimeLock. If so, the saved pre-migration files stay.
    type: bool
    default: false
  validate:
    description:
      - A command that must accept the new configuration before it is staged. Else the module refuses with
        C(config-invalid), and quotes the end of its output without secrets.
      - C(%s) stands for the new configuration, C(%r) for the runtime configuration as it will be, and C(%%) for a
        percent sign. The command runs without a shell, as the service's user, with its working directory and its
        environment, for at most O(service.start_timeout). It does not run in check mode.
    type: str
    version_added: 0.3.0
extends_documentation_fragment:
  - atlasdb.timelock.node
  - atlasdb.timelock.node.effects
attributes:
  check_mode:
    support: full
    description: Makes the checks except O(validate), reports whether anything would be staged, and writes nothing.
"""

EXAMPLES = r"""
- name: Stage the configuration for TimeLock
  atlasdb.timelock.node_stage:
    path: /opt/orders/var/conf/install.yml
    service_name: orders
    service:
      manager: systemd
      unit: orders
    epoch: 7
    run_id: 20260301-1
    operator: alice@ops-1
    content_b64: "{{ new_configuration | b64encode }}"
    source_sha256: "{{ node.files.install.sha256 }}"
  no_log: true
"""

RETURN = r"""
staged:
  description: The staged configuration. Contains C(source_sha256), C(sha256), C(with_runtime) (hash of the runtime file
    that belongs to it, or null), C(embedded), C(from_timelock), C(epoch), C(run_id), C(mode), C(uid), C(gid).
  returned: success
  type: dict
"""

from ..module_utils.node.module_base import run_operation
from ..module_utils.operations.node_stage import OPERATION


def main() -> None:
    run_operation(OPERATION)


if __name__ == "__main__":
    main()
