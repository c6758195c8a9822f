#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_info
short_description: Inspect one node of an AtlasDB service
version_added: 0.1.0
description:
  - Reads a node's configuration files, the running processes of its service, and what earlier runs of this collection
    left beside the files.
  - Writes nothing and starts nothing. Needs nothing but Python's standard library. It opens a key store in PKCS12 with
    the program C(openssl), if there is one.
options:
  library_paths:
    description:
      - Folders with the libraries of the service, to learn the version of AtlasDB from their names.
      - By default C(service/lib) below O(service.unit) for O(service.manager=sls), and none for the others.
    type: list
    elements: path
    default: []
  required_files:
    description: Files that the service will need, such as the trust store for TimeLock.
    type: list
    elements: path
    default: []
  local_server:
    description: The C(localServer) of the node's leader block, for RV(leads).
    type: str
    version_added: 0.4.0
  timelock_endpoints:
    description: TimeLock's servers as C(host:port), for RV(timelock_addresses).
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  log_path:
    description:
      - The service's log, for RV(cause). A file, a folder, or a pattern with C(*).
      - The journal of a unit and C(var/log) of an SLS service are read without it.
    type: path
    version_added: 0.4.0
  timelock:
    description:
      - Test the connection to TimeLock as the service would, as its user and from its working directory. See RV(reach).
      - Each server is asked only whether it leads, which creates no namespace.
      - For a Kubernetes workload only mounted objects are read. In step 1 of the roles, and not in check mode, a pod
        tests the rest.
    type: dict
    version_added: 0.3.0
    suboptions:
      servers:
        description: The base URLs of the servers.
        type: list
        elements: str
        required: true
      ssl_json:
        description:
          - The service's C(sslConfiguration), as a JSON object of texts. It is one text, because Ansible would blank
            out a password of its own wherever its letters occur in the result.
        type: str
        required: true
      connect:
        description: Whether to connect to the servers. If not, only the trust store and key store are read.
        type: bool
        default: true
extends_documentation_fragment:
  - atlasdb.timelock.node
  - atlasdb.timelock.attributes.read_only
notes:
  - The result holds the content of configuration files, with their passwords. Use C(no_log) on the task.
"""

EXAMPLES = r"""
- name: Inspect the node
  atlasdb.timelock.node_info:
    path: /opt/orders/var/conf/install.yml
    runtime_path: /opt/orders/var/conf/runtime.yml
    service_name: orders
    service:
      manager: systemd
      unit: orders
      ports: [8080]
      health_url: http://localhost:8080/health
  register: node
  no_log: true
"""

RETURN = r"""
files:
  description: The current configuration files. C(runtime) is null without O(runtime_path).
  returned: success
  type: dict
  contains:
    install:
      description: >-
        C(path), C(exists), C(error) (a sentence, or null), C(content_b64), C(sha256), C(mode) (like "0640"), C(uid),
        C(gid), C(is_symlink), C(is_mount), C(writable) (C(ok), C(detail) and, if there is a remedy, C(do)).
      type: dict
    runtime:
      description: The runtime configuration file, with the same keys as RV(files.install).
      type: dict
kept_content_b64:
  description: The original configuration of a node that is held; else null.
  returned: success
  type: str
embedded:
  description: The files that the node had before its last switch to TimeLock, in Base64, as C(install_b64) and
    C(runtime_b64). A key is null if that file is not kept. The whole value is null if the node was never switched.
  returned: success
  type: dict
last_change:
  description:
    - The last change that a run has made to the files of a node on a host, once the node has served with it; else null.
    - C(run_id) names the run. C(files) has C(path), C(before_b64) and C(after_b64) for each file that differs.
  returned: success, on a host
  type: dict
  version_added: 0.6.0
hold:
  description: The marker of a held node, with the processes seen before its stop; else null.
  returned: success
  type: dict
same_file:
  description:
    - An identifier of the file at O(path). It is unique across machines, and does not depend on the name by which the
      machine is reached. Null if there is no file.
  returned: success
  type: str
same_runtime_file:
  description: The same identifier for the file at O(runtime_path).
  returned: success
  type: str
hold_intact:
  description: Whether the node is held, and the hold is unchanged at O(path). Also true if a run was interrupted before
    it put the hold in place, and the old service is still running. The next run completes that hold.
  returned: success
  type: bool
hold_undone:
  description: Whether the node is held, but the original configuration is at O(path). Then at most the service manager
    keeps the node down.
  returned: success
  type: bool
restarted_while_held:
  description: Whether the node is held and runs, with none of the processes that it had at the hold. With
    RV(hold_undone), something has restored its old file and started it.
  returned: success
  type: bool
  version_added: 0.4.0
leads:
  description: Whether the node answers C(true) to C(GET /leader/ping). No client certificate is shown.
  returned: success, with O(local_server)
  type: bool
  version_added: 0.4.0
timelock_addresses:
  description: Each C(ip:port) of O(timelock_endpoints), as the service resolves them. Unknown names are left out.
  returned: success, with O(timelock_endpoints)
  type: list
  elements: str
  version_added: 1.2.0
seen_before:
  description:
    - Whether the proof of M(atlasdb.timelock.node_offline) that the process is gone would have C(seen_before).
    - That is so if the service runs, or if a run has seen it and the node is held or has the file that a run gave it.
  returned: success
  type: bool
  version_added: 0.4.0
cause:
  description:
    - Why the node does not serve, without secrets. Null if it serves, or is held and down with its ports free.
    - It has what was logged since a run last started the node. If no run did, it has the lines of the last hour.
      It has only the lines of the running process, unless its manager has restarted the service.
  returned: success
  type: dict
  version_added: 0.4.0
  contains:
    kind:
      description: The kind of cause, as C(cause_kind) of M(atlasdb.timelock.node_online).
      type: str
      version_added: 0.6.0
    line:
      description: The most relevant part, in at most 160 characters, such as a full disk or the last error. Without one
        it ends with C(no cause in the log).
      type: str
    evidence:
      description: What is wrong, and the last lines of each log.
      type: str
staged:
  description: The staged configuration, or null. Contains C(source_sha256), C(sha256), C(with_runtime) (hash of the
    runtime file that belongs to it, or null), C(epoch), C(run_id), C(mode), C(uid), C(gid).
  returned: success
  type: dict
switched:
  description:
    - The last switch or restore of a file by this collection, or null.
    - C(how) is C(switched) (to TimeLock), C(reversed) (rolled back) or C(put back) (restored). C(sha256) is the hash of
      the file put in place.
    - C(was_running) and C(seen) describe the service before the hold that this switch ended.
    - C(embedded) has the hashes of the files before the last switch to TimeLock.
    - The other keys are C(epoch), C(run_id), C(boot_id), C(ticks) and C(held_ticks).
  returned: success
  type: dict
as_switched:
  description: Whether the file at O(path) is, byte for byte, what RV(switched) says was switched in for TimeLock.
  returned: success
  type: bool
epoch:
  description: The last run that this node accepted, as C(service), C(epoch) and C(run_id), or null. It has
    that run's C(playbook) too, once the run has called M(atlasdb.timelock.node_offline) to hold the node.
  returned: success
  type: dict
process:
  description:
    - The running processes of the service.
    - C(running) says whether any process runs. C(pids) lists the processes, each with C(pid), C(start) and C(cmd0).
      C(suspended) lists the pids that a signal has stopped.
    - C(listening) lists the O(service.ports) on which any process listens, and C(listening_own) those on which the
      service listens. C(listening_anywhere) says whether the service listens on any port.
    - C(port_holders) lists the other processes that have a port of the service, each with C(port), C(pid), C(command)
      (without secrets) and C(is_stranger), which is true if it is proved not to be an instance of the service.
      C(lost_ports) lists the ports on which only such processes listen.
    - C(sockets) lists the service's established TCP connections, each with C(local) and C(remote) as C(ip:port).
    - C(connected) lists the remote ends of the service's connections, as C(ip:port). C(connected_others) lists those of
      other processes. Both cover the host's own network namespace.
    - C(older_than_file) says whether the processes that the service manager names started before the file at O(path)
      was last changed or replaced. C(started_at) is when the last of them started, by RV(clock), or null if none runs.
    - C(user) has the C(uid), C(gid) and C(groups) of the main process, or is null if none runs.
    - The other keys are C(boot_id), C(likes), C(pid_files), and others that the collection keeps for itself.
  returned: success
  type: dict
start_timeout:
  description: O(service.start_timeout), for comparison with the age of the process.
  returned: success, on a host
  type: int
  version_added: 0.5.0
coming:
  description: Whether the service manager is about to start the service by itself, as between two crashes.
  returned: success, on a host
  type: bool
  version_added: 0.5.0
restarts:
  description:
    - The minimum number of restarts of the service; null if that is not known.
    - That is the manager's count. Without one, it is what the last O(service.start_timeout) seconds show in the log, or
      the age of a wrapper.
  returned: success, on a host
  type: int
  version_added: 0.5.0
restarted_at:
  description: When the last of RV(restarts) happened, by RV(clock); null without restarts or a process.
  returned: success, on a host
  type: float
  version_added: 0.5.0
ended:
  description: How the last process ended, such as C(was killed by SIGKILL); null if that is not known.
  returned: success, on a host
  type: str
  version_added: 0.5.0
answered:
  description: Whether O(service.health_url) returns 200 or, without one, the process answers at a port of its own.
  returned: success, on a host
  type: bool
  version_added: 1.1.0
obstacle:
  description:
    - Why the running process does not serve, besides its health URL and O(service.ports); null if nothing shows that.
    - Its AtlasDB client may wait (C(initializeAsync)), or it may not listen or answer yet at its ports.
  returned: success, on a host
  type: str
  version_added: 1.0.0
clock:
  description: The node's time at the inspection, in seconds since 1970.
  returned: success
  type: float
java_options:
  description:
    - The names of the service's Java options that may override its AtlasDB configuration, such as
      C(dw.atlasdb.keyValueService.keyspace), or redirect its connections, such as C(socksProxyHost). Values are left
      out.
    - The module searches the command line, the variables C(JAVA_TOOL_OPTIONS), C(JDK_JAVA_OPTIONS) and
      C(_JAVA_OPTIONS), and the files that these name.
  returned: success
  type: list
  elements: str
start_command:
  description: The command that starts the service on the node. A command of the inventory is only named.
  returned: success
  type: str
  version_added: 0.3.0
manager_state:
  description: The state that the service manager reports, as text.
  returned: success
  type: str
named_instead:
  description: >-
    The configuration files that the service's command line names in place of O(path) or O(runtime_path). Each entry has
    C(path), C(named), and C(is_backup), which says whether the name of C(path) ends like that of a backup.
  returned: success
  type: list
  elements: dict
objections:
  description: >-
    The reasons not to stop and start the service, such as a pid file that names another process. Each entry has
    C(code), C(found), C(do) and C(is_grave). The plan refuses if C(is_grave) is true, and else warns.
  returned: success
  type: list
  elements: dict
why_not_startable:
  description: >-
    Why the service manager could not start the service again once it has stopped, as C(found) and C(do); else null.
  returned: success
  type: dict
not_carried:
  description: The settings of the running service that a start by M(atlasdb.timelock.node_online) would lose, as text.
  returned: success
  type: list
  elements: str
  version_added: 0.3.0
start_obstacles:
  description: What the service's last start used that no longer exists. Each has C(found), C(do) and C(is_grave).
  returned: success, on a host
  type: list
  elements: dict
  version_added: 1.0.0
overrides_tls_stores:
  description: Whether a Java option of the service replaces the path of a key store or a trust store.
  returned: when one of O(required_files) is missing or unreadable
  type: bool
  version_added: 1.0.0
stops_along:
  description: The running services that the service manager stops with this service, but does not start with it.
  returned: success
  type: list
  elements: str
health:
  description: Answer of O(service.health_url) as C(ok), C(detail) and, if it has answered, C(status). Null without one.
    It has C(timeout) if no answer came within so many seconds, and C(login_refused) if that is so.
  returned: success
  type: dict
atlasdb_version:
  description: The AtlasDB C(version), and as C(source) the library whose name shows it. Both are null if unknown.
    C(conflict) lists the versions if several are found. C(postgres_driver) is the version of PostgreSQL's JDBC driver,
    if the same folders have exactly one.
  returned: success
  type: dict
missing_files:
  description: The files in O(required_files) that do not exist.
  returned: success
  type: list
  elements: str
unreadable_files:
  description: The files in O(required_files) that exist, but that the user of the service's main process cannot read.
    Empty if the service is not running.
  returned: success
  type: list
  elements: str
reach:
  description:
    - The result of the connection test to O(timelock); null without that option.
    - C(findings) lists what is wrong with the trust store and key store, or could not be checked. C(servers) maps each
      URL that was tried to a finding, or to null if there is none.
    - A finding has the C(code), C(found) and C(do) of a refusal, and a C(weight), which is C(fails), C(may fail) or
      C(unchecked). A finding that may fail is sure to fail from the AtlasDB version C(sure_since) on, if that is not
      empty.
    - C(detours) lists the service's Java options that may change its route, such as C(https.proxyHost).
  returned: success
  type: dict
  version_added: 0.3.0
python:
  description: Version of the Python that ran the module.
  returned: success
  type: str
"""

from ..module_utils.node.module_base import run_operation
from ..module_utils.operations.node_info import OPERATION


def main() -> None:
    run_operation(OPERATION)


if __name__ == "__main__":
    main()
