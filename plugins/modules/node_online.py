#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_online
short_description: Switch or restore a node's configuration, and start the node
version_added: 0.1.0
description:
  - Ends the hold of M(atlasdb.timelock.node_offline), starts the service, and waits until it serves.
  - Refuses with C(node-still-running), and changes nothing, if a process of the service from before the change is still
    running.
  - A process that something has started while the node was held gets SIGTERM, and the module warns. One that began
    after the change counts as the new one.
  - Leaves a finished node unchanged, and completes the work on a node that was interrupted.
  - If the service does not begin to serve, the refusal (C(node-unhealthy) or C(node-not-on-timelock)) has the last
    lines that the start command printed and that the service has logged since, with secrets masked. It begins with
    RV(cause). A start command that still hangs then without a process of the service is killed.
  - If the start rewrites a configuration file, RV(rewritten) says so, with every O(state). If that undoes what the
    module put there, it stops the service, even one that serves, puts the file there again, and refuses with
    C(config-rewritten). Otherwise it only warns.
options:
  state:
    description:
      - V(timelock) switches in the configuration that M(atlasdb.timelock.node_stage) staged. A rollback also
        uses this state, with an embedded configuration staged. Needs O(handover).
      - V(embedded) restores the kept configuration, and removes what was staged. If the node is not held, it only
        removes what was staged. Refuses with C(config-mixed-active) where the staged configuration was switched in
        already.
      - V(kept) works like V(embedded), for an abandoned rollback. The kept configuration is then for TimeLock.
    type: str
    choices: [timelock, embedded, kept]
    required: true
  handover:
    description:
      - A dictionary with the C(epoch) and C(run_id) of this run. Any other value is refused with C(proof-missing). Give
        RV(atlasdb.timelock.timelock_fast_forward#module:timelock_proof), and only after
        M(atlasdb.timelock.timestamp_invalidate) has succeeded.
      - The roles give a permit, whose C(files) has the SHA-256 of each file that the node may get and start with. That
        is checked in every O(state).
    type: dict
    default: {}
  timelock_endpoints:
    description:
      - C(host:port) of the TimeLock servers, as the node resolves them. With O(state=timelock) the service must hold
        a connection to one of them, else C(node-not-on-timelock).
    type: list
    elements: str
    default: []
  looked_at:
    description:
      - The hashes of the node's files, for O(state=timelock) on a node that is already configured for TimeLock and is
        not held. The module switches nothing in. It starts and proves the node with these files, even if they were
        edited after the switch.
      - Each is a C(sha256) in RV(atlasdb.timelock.node_info#module:files). The module refuses with C(config-changed) if
        the files now have other hashes.
    type: dict
    suboptions:
      install:
        description: SHA-256 of the configuration that was read and found to be for TimeLock.
        type: str
        required: true
      runtime:
        description: SHA-256 of the runtime configuration. Null where the node has none.
        type: str
  start:
    description: Whether to start the service and wait for it. O(state=embedded) starts it only if it ran before.
    type: bool
    default: true
  log_path:
    description:
      - The service's log, which shows why a start has failed. A file, a folder, or a pattern with C(*).
      - The journal of a unit and C(var/log) of an SLS service are read without it.
    type: path
    version_added: 0.3.0
  was_healthy:
    description:
      - Whether the health URL has accepted its login earlier in this run.
      - A login that gets 401 or 403 is sent once more when O(service.start_timeout) has passed. With this option it is
        also sent 30 seconds after the first refusal.
    type: bool
    default: false
    version_added: 0.6.0
  after_fence:
    description:
      - Whether the run has just enabled the service's database login again. A pooler may go on refusing it.
      - A service that exits is then started up to two more times, but not within 15 seconds of its first start.
    type: bool
    default: false
    version_added: 1.0.0
extends_documentation_fragment:
  - atlasdb.timelock.node
  - atlasdb.timelock.node.effects
  - atlasdb.timelock.node.wait
attributes:
  check_mode:
    support: full
    description: Makes the same checks, and reports whether anything would change. Writes nothing and starts nothing.
notes:
  - With O(service.manager=sls), O(service.manager=command) and O(service.manager=sysvinit), the start gets the
    environment, limits and umask of the process that M(atlasdb.timelock.node_offline) stopped. It is run as that
    process's user, unless it changes the user by itself. Where there is systemd, the service gets a scope of its own.
  - The service starts in its own session, without a terminal. If it keeps the output of its start command, a process
    C(cat) stays with it and discards what it writes there.
"""

EXAMPLES = r"""
- name: Start the node on TimeLock
  atlasdb.timelock.node_online:
    path: /opt/orders/var/conf/install.yml
    service_name: orders
    service:
      manager: systemd
      unit: orders
      ports: [8080]
      health_url: http://localhost:8080/health
    epoch: 7
    run_id: 20260301-1
    operator: alice@ops-1
    state: timelock
    handover: "{{ forwarded.timelock_proof }}"
    timelock_endpoints: [tl-1:8421, tl-2:8421, tl-3:8421]

- name: Restore the node
  atlasdb.timelock.node_online:
    path: /opt/orders/var/conf/install.yml
    service_name: orders
    service:
      manager: systemd
      unit: orders
    epoch: 7
    run_id: 20260301-1
    operator: alice@ops-1
    state: embedded
"""

RETURN = r"""
switched:
  description: Whether this call changed the configuration file, or would in check mode.
  returned: when it got that far
  type: bool
held:
  description: Whether the node's hold is still in place.
  returned: when the change of the file was refused on a host
  type: bool
  version_added: 0.5.0
cause:
  description: Why the node does not serve, in a line from its log or its manager.
  returned: if the start has failed
  type: str
  version_added: 0.6.0
cause_kind:
  description:
    - The kind of RV(cause). V(configuration) is a file that Dropwizard refuses, V(out-of-memory) a kill by the kernel,
      and V(ended) an end without a logged error. With V(not-serving) only the symptom is known.
  returned: if the start has failed
  type: str
  choices:
    [configuration, logged-error, port-taken, disk-full, out-of-memory, ended, start-command, health-login,
     health-timeout, not-serving]
  version_added: 0.6.0
started:
  description: Whether the service was started by this call, or would be in check mode.
  returned: when it got that far
  type: bool
rewritten:
  description:
    - The configuration files that the start has rewritten; empty if there are none.
    - A template that renders exactly the restored file gives V(same), and no refusal. The inode or the modification
      time shows the write. The same start would undo a configuration for TimeLock, unless the template changes too.
  returned: when the service was waited for, also with a refusal
  type: list
  elements: dict
  version_added: 0.3.0
  contains:
    path:
      description: The file.
      type: str
    how:
      description:
        - V(same) if it has the same settings. Comments and layout do not count.
        - V(undone) if it has gained or lost TimeLock, or is more like a former file of the node than like the one that
          was put there.
        - V(changed) otherwise.
      type: str
proof:
  description: The proof that the service serves. Contains C(kind=serving), C(since_ticks) (the time of the switch, in
    clock ticks after boot), C(pids), C(listening), C(health) and C(timelock) (the endpoints that the service is
    connected to). Null if the service was not to be started.
  returned: success, not in check mode
  type: dict
proofs:
  description:
    - A list with RV(proof), of C(kind=serving).
    - With O(state=timelock) and O(start=false), the list has a proof of C(kind=configured) instead. It proves that the
      new file is in place, and that no process from before the switch is running. Its C(how) is V(switched) (to
      TimeLock) or V(reversed) (rolled back).
  returned: success, not in check mode
  type: list
  elements: dict
seconds:
  description: How long the call took, by the controller's clock, or the work in the background if that took longer.
  returned: always
  type: float
  version_added: 0.3.0
elapsed_at_proof:
  description: Seconds from the module's start to the moment before it began to read the proof.
  returned: when there is a proof
  type: float
"""

from ..module_utils.node.module_base import run_operation
from ..module_utils.operations.node_online import OPERATION


def main() -> None:
    run_operation(OPERATION)


if __name__ == "__main__":
    main()
