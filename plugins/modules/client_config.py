#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: client_config
short_description: Switch a node's AtlasDB configuration to TimeLock, or restore the old one
version_added: 0.1.0
description:
  - With O(state=timelock) and O(stage), computes the node's configuration for TimeLock on the controller, and writes it
    beside the one in use. The running service does not notice.
  - With O(state=timelock) and without O(stage), puts the staged file in place. The node must be held and proved
    stopped, and O(handover) must come from this run.
  - With O(state=embedded), restores the file that was kept when the node was held.
  - Neither starts nor stops the service.
  - Changes only the blocks of the migration. Every other line stays as it was, byte for byte, with comments and
    encrypted values. The file keeps its mode and owner. The old file is kept beside the new one, named after its hash,
    and is never overwritten.
options:
  state:
    description:
      - V(timelock) stages, or switches in, the configuration for TimeLock.
      - V(embedded) restores the kept configuration. With O(stage), it stages the configuration for a rollback. That
        configuration is built from the current file and the file that the node had before its switch to TimeLock.
        Switch it in with O(state=timelock), like any staged file.
      - V(held) replaces the configuration with the hold, a file that AtlasDB refuses. A running service keeps running,
        but cannot start again.
    type: str
    choices: [timelock, embedded, held]
    required: true
  stage:
    description: Whether to stage only. Needs O(timelock).
    type: bool
    default: false
  rename_to:
    description: Stages the node's configuration for TimeLock with this namespace in it.
    type: str
  new_list:
    description: Stages the node's configuration for TimeLock with the servers of O(timelock) in it.
    type: bool
    default: false
  anew:
    description: If a run has given the node its file for TimeLock, computes that file again from the pre-migration
      file, and stages it. Use it only if the node has not served on TimeLock, because a later change of its namespace
      would be lost.
    type: bool
    default: false
    version_added: 0.3.0
  validate:
    description: A command that must accept what is staged. See O(atlasdb.timelock.node_stage#module:validate).
    type: str
    version_added: 0.3.0
  looked:
    description:
      - The result of M(atlasdb.timelock.client_config_info) for this node, used as the source for staging. Files that
        have changed since are refused. By default the module reads the node's files itself.
    type: dict
  handover:
    description:
      - A dictionary with the C(epoch) and C(run_id) of this run. Required to switch the staged file in. Any other value
        is refused with C(proof-missing). Give RV(atlasdb.timelock.timelock_fast_forward#module:timelock_proof), and
        only after M(atlasdb.timelock.timestamp_invalidate) has succeeded.
    type: dict
extends_documentation_fragment:
  - atlasdb.timelock.client_config
  - atlasdb.timelock.node.names
  - atlasdb.timelock.node.run
attributes:
  action:
    description: Has an action plugin. The controller computes the file, and modules on the node put it in place.
    support: full
  check_mode:
    description: Makes the same checks, reports whether anything would change, and writes nothing.
    support: full
  diff_mode:
    description: Staging shows what would change, without secrets. The other states show nothing.
    support: partial
seealso:
  - module: atlasdb.timelock.client_config_info
  - module: atlasdb.timelock.node_stage
  - module: atlasdb.timelock.node_online
"""

EXAMPLES = r"""
- name: Stage the new configuration beside the old one
  atlasdb.timelock.client_config:
    state: timelock
    stage: true
    path: /opt/orders/var/conf/install.yml
    service_name: orders
    service:
      manager: systemd
      unit: orders
    atlasdb_version: 0.905.0
    timelock:
      servers: [https://tl-1.example.com:8421, https://tl-2.example.com:8421, https://tl-3.example.com:8421]
      ssl:
        trustStorePath: /etc/pki/timelock-trust.jks
    epoch: "{{ lock.epoch }}"
    run_id: "{{ run_id }}"
    operator: alice@ops-1

- name: Restore the old configuration, without a start
  atlasdb.timelock.client_config:
    state: embedded
    path: /opt/orders/var/conf/install.yml
    service_name: orders
    service:
      manager: systemd
      unit: orders
    epoch: "{{ lock.epoch }}"
    run_id: "{{ run_id }}"
    operator: alice@ops-1
"""

RETURN = r"""
diff:
  description: What would change in the files, as a unified diff without secrets, in C(prepared).
  returned: when staged
  type: dict
before:
  description: The C(mode) and C(namespace) of the configuration that is in use.
  returned: when staged
  type: dict
after:
  description: The C(mode) and C(namespace) of the staged configuration.
  returned: when staged
  type: dict
sha256:
  description: The SHA-256 of the staged install configuration.
  returned: when staged
  type: str
  version_added: 1.0.0
switched:
  description: Whether the configuration file was changed, or would be in check mode.
  returned: when switched in or restored
  type: bool
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: config-changed
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""
