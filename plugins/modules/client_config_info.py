#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: client_config_info
short_description: Read the AtlasDB configuration of a node, and inspect the node
version_added: 0.1.0
description:
  - Reads a node's configuration files, and returns the namespace, the address of the store, and the node's timestamp
    source. If the node is held, the kept file is read.
  - Also inspects the node. Returns the service's running processes, their ports, the node's health, and what earlier
    runs left.
  - With O(timelock), computes the configuration for TimeLock, and returns it as a diff without secrets.
  - Writes nothing. The node runs M(atlasdb.timelock.node_info). Reading and computing happen on the controller.
  - Does not fail if something is wrong with a file. See RV(problems).
options:
  log_path:
    description: As O(atlasdb.timelock.node_info#module:log_path).
    type: path
    version_added: 0.4.0
  library_paths:
    description:
      - Folders with the service's libraries, from whose names the version of AtlasDB is read.
      - By default C(service/lib) of a service in the SLS layout, and none for the others.
    type: list
    elements: path
    default: []
  reverse:
    description: Whether to compute RV(planned) for a rollback from O(timelock) to embedded timestamps.
    type: bool
    default: false
  rename_to:
    description: The new namespace to use in RV(planned), for a node that is already on TimeLock with another namespace.
    type: str
  new_list:
    description: Whether a node on TimeLock gets the servers of O(timelock), and keeps its own C(sslConfiguration).
    type: bool
    default: false
    version_added: 0.3.0
  ask_leader:
    description: Whether to query a node with a leader block for its leadership. The answer is C(leads) in RV(probe).
    type: bool
    default: false
    version_added: 0.4.0
  reach:
    description:
      - Whether the node tests its connection to TimeLock with the settings that it would start with. See RV(reach).
      - It has no effect with O(reverse) or O(rename_to), or without O(timelock).
    type: bool
    default: false
    version_added: 0.3.0
  looked:
    description: An earlier result of this module for the node. Its rendering of O(template) is reused.
    type: dict
    version_added: 0.4.0
  reach_unchecked:
    description: Why the node cannot reach TimeLock or its store now. O(reach) then only reads its TLS files.
    type: str
    version_added: 0.3.0
extends_documentation_fragment:
  - atlasdb.timelock.client_config
  - atlasdb.timelock.node.names
  - atlasdb.timelock.attributes.read_only
attributes:
  action:
    description: Has an action plugin. One module runs on the node, and the controller parses the files.
    support: full
  diff_mode:
    description: Nothing is changed. RV(planned.diff) is in the result in any mode.
    support: none
notes:
  - The result holds the password of the store. Use C(no_log) on the task.
seealso:
  - module: atlasdb.timelock.client_config
  - module: atlasdb.timelock.node_info
  - module: atlasdb.timelock.fleet_plan
"""

EXAMPLES = r"""
- name: Inspect a node
  atlasdb.timelock.client_config_info:
    path: /opt/orders/var/conf/install.yml
    service_name: orders
    service:
      manager: systemd
      unit: orders
      ports: [8080]
      health_url: http://localhost:8080/health
    atlasdb_version: 0.905.0
    timelock:
      servers: [https://tl-1.example.com:8421, https://tl-2.example.com:8421, https://tl-3.example.com:8421]
      ssl:
        trustStorePath: /etc/pki/timelock-trust.jks
  register: look
  no_log: true

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ look.config.mode }}, namespace {{ look.config.namespace }}"
"""

RETURN = r"""
config:
  description: The settings in the files. Null if the files cannot be read as a configuration.
  returned: success
  type: dict
  contains:
    mode:
      description:
        - V(embedded) or V(leader) (embedded, with a leader block), V(timelock), V(remote) (timestamps of another
          service), or V(held).
      type: str
    namespace:
      description: The namespace that the client will ask TimeLock for.
      type: str
    namespace_explicit:
      description: Whether the configuration sets the namespace explicitly, rather than taking the database's name.
      type: bool
    login:
      description: The login that the file itself names; null where it is encrypted.
      type: str
    timelock:
      description: The servers, client name and shape of a configuration that names TimeLock already; else null.
      type: dict
    shared:
      description: What the nodes of one service must agree on, without secrets.
      type: dict
    version:
      description: The version of the AtlasDB client; empty where unknown.
      type: str
    from_template:
      description: Whether the planned file comes from O(template).
      type: bool
      version_added: 0.4.0
    former:
      description: Whether the node still has the file from before its last switch to TimeLock.
      type: bool
    quorum:
      description:
        - The number of nodes that must be up before the service issues timestamps, according to the leader block. With
          O(reverse), the planned leader block is used. The value is 1 without a leader block, and 0 if placeholders
          hide it.
      type: int
    leader_block:
      description:
        - The C(local_server), C(leaders) and C(quorum) of the node's embedded file, or of the one that a rollback would
          give it; null without a leader block. A value that is not known is empty, or 0.
      type: dict
      version_added: 1.0.0
    local_server:
      description: The C(localServer) of the leader block. Null without one, or if it has a placeholder.
      type: str
      version_added: 0.4.0
    punch_interval:
      description: The value of C(punchIntervalMillis), as written in the file. Null if it is not set.
      type: str
    remarks:
      description: Notes on keys that the collection ignores, because they cannot select another store.
      type: list
      elements: str
    harmless_keys:
      description: Which of O(harmless_keys) the files have.
      type: list
      elements: str
    runtime_root:
      description: Where the block of runtime settings is, as a JSON pointer; null where there is none.
      type: str
digest:
  description:
    - A digest of the files' content. For a held node, the kept file is used. Null if the files cannot be read.
  returned: success
  type: str
kvs:
  description:
    - The store in the format that the other modules take, B(with the password). If it is null, RV(problems)
      says why.
  returned: success
  type: dict
content:
  description: The text of the files, B(including their secrets), for O(atlasdb.timelock.client_config#module:looked).
  returned: success
  type: dict
problems:
  description: The problems that prevent moving the node. Each has C(code) and C(found). It also has C(do) if the remedy
    differs from the code's usual one.
  returned: success
  type: list
  elements: dict
unseen_tasks:
  description: Messages about includes in the hooks that were not checked, because their names are dynamic.
  returned: success
  type: list
  elements: str
hook_warnings:
  description: Messages about tasks in those files that may fail. Tasks that will fail are among RV(problems).
  returned: success
  type: list
  elements: str
  version_added: 0.4.0
anew:
  description: The file that a run would compute now, for a node that already has its file for TimeLock. Contains a
    C(diff) without secrets, C(changed), and C(problems). Else null.
  returned: success
  type: dict
  version_added: 0.3.0
hook_faults:
  description: Messages about tasks in the node's hooks that will fail, even if the node is down and therefore not
    refused.
  returned: success
  type: list
  elements: str
  version_added: 0.6.0
hook_pair_faults:
  description: Messages about tasks in C(atlasdb_after_start_tasks) that need what C(atlasdb_before_stop_tasks) has set,
    and so would fail in a run that only starts the node.
  returned: if a task in the node's hooks would fail
  type: list
  elements: str
  version_added: 2.0.0
unreadable_client_log:
  description: The path in C(timelock_client_log), if C(timelock_migration) is V(automated) and the node has no readable
    file there. Otherwise empty.
  returned: when a playbook of the collection reads a host for its plan
  type: str
  version_added: 2.0.0
has_stop_hook:
  description: Whether C(atlasdb_before_stop_tasks) is set for the node. Such a hook may end the sessions of others.
  returned: success
  type: bool
  version_added: 0.3.0
login_tried:
  description: The result of M(atlasdb.timelock.kvs_login_info) for O(new_login), if the node is to get that login on
    PostgreSQL. Otherwise null.
  returned: success
  type: dict
  version_added: 0.3.0
start_trials:
  description: The results of the start checks with the C(present) and the C(planned) files, for the plan.
  returned: when a playbook of the collection first reads a node that it would stop
  type: dict
  version_added: 1.0.0
taken:
  description: When the check began, by the controller's clocks.
  returned: success
  type: dict
  version_added: 0.3.0
planned:
  description: The planned configuration for TimeLock, or for embedded timestamps with O(reverse). Contains a C(diff)
    without secrets, and C(changed).
  returned: success
  type: dict
  contains:
    diff:
      description: A unified diff.
      type: str
    changed:
      description: Whether there is a difference.
      type: bool
    files:
      description: Which files differ, V(install) and V(runtime).
      type: list
      elements: str
    problems:
      description: A refusal for each Java option of the service that would undo the edit, or that of O(new_list).
      type: list
      elements: dict
      version_added: 1.2.0
probe:
  description: What M(atlasdb.timelock.node_info) returned, without the content of files.
  returned: success
  type: dict
reach:
  description:
    - RV(atlasdb.timelock.node_info#module:reach) for the configuration that the node would start with, and as
      C(unchecked) the value of O(reach_unchecked).
    - Null without O(reach), if there are RV(problems), and for a node that serves on TimeLock with other settings.
  returned: success
  type: dict
  version_added: 0.3.0
ports:
  description: As given in O(service).
  returned: success
  type: list
  elements: int
unit:
  description: As given in O(service).
  returned: success
  type: str
servers:
  description: The servers given in O(timelock). Empty without that option.
  returned: success
  type: list
  elements: str
code:
  description: The refusal code, if the node could not be inspected.
  returned: when refused
  type: str
  sample: probe-blind
found:
  description: Why the node could not be inspected, in a sentence.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""
