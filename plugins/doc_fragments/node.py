# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documentation that the node modules share."""

from __future__ import annotations


class ModuleDocFragment:
    NAMES = r"""
options:
  path:
    description: The service's configuration file (install configuration) on the node. Absolute.
    type: path
    required: true
  runtime_path:
    description: The service's runtime configuration file, if it has a second one.
    type: path
  service_name:
    description: Name of the service that the node belongs to.
    type: str
    required: true
"""

    # ansible-test takes each plain assignment here for a whole document.
    _SERVICE: str = r"""
  service:
    description: How the service is started, stopped and monitored on the node.
    type: dict
    required: true
    suboptions:
      manager:
        description:
          - V(systemd) for a unit; V(sysvinit) for a script in C(/etc/init.d); V(sls) for a folder with
            C(service/bin/init.sh) and C(var/run/*.pid); V(command) for any commands; V(supervisord) for a program of
            supervisord; V(podman) or V(docker) for a container.
        type: str
        required: true
        choices: [systemd, sysvinit, sls, command, supervisord, podman, docker]
      unit:
        description:
          - The unit's name for V(systemd), with or without C(.service). It is the script's name for V(sysvinit), the
            service's root folder for V(sls), any label for V(command), the program's name for V(supervisord), and the
            container's for V(podman) and V(docker).
        type: str
        required: true
      start_command:
        description: The start command for O(service.manager=command), which requires it. No shell is used.
        type: str
      stop_command:
        description: The stop command for O(service.manager=command), which requires it. No shell is used.
        type: str
      pid_file:
        description:
          - File with the service's process ID. Needed for O(service.manager=command).
          - By default every C(*.pid) in C(var/run) for O(service.manager=sls), and C(/var/run/UNIT.pid) for
            O(service.manager=sysvinit). The other managers do not use it.
        type: path
      manager_user:
        description: The user whose systemd has the unit, whose rootless engine has the container, or who may control
          supervisord. By default it is the system's manager.
        type: str
      manager_command:
        description: The command to use for C(systemctl), C(supervisorctl), C(podman) or C(docker), with its options,
          such as C(supervisorctl -c /opt/supervisord.conf).
        type: str
      ports:
        description: TCP ports on which the service listens. For a container, its own ports or the published ones.
        type: list
        elements: int
        default: []
      health_url:
        description:
          - An optional URL that returns 200 when the service is healthy. The node itself sends the request, and follows
            a redirect on the same host.
        type: str
        default: ""
      health_ca_path:
        description: A PEM file on the node with the CAs for the URL. If omitted, the certificate is not verified.
        type: path
        version_added: 0.5.0
      health_timeout:
        description: Seconds to wait for each answer of the URL; more than 0, and at most 600.
        type: float
        default: 5
        version_added: 0.6.0
      health_secrets_b64:
        description:
          - A JSON object in Base64, with a C(login) (C(username) and C(password)) and C(headers) for the URL.
          - It is one text, because Ansible would blank out a password wherever its letters occur in the result.
        type: str
        version_added: 0.5.0
      stop_timeout:
        description: Seconds to wait for the service to stop. After half of them, it gets a SIGTERM.
        type: int
        default: 120
      start_timeout:
        description: Seconds to wait until the service serves.
        type: int
        default: 300
      atlasdb_version:
        description: The version of the service's AtlasDB client. Only 0.64.0 to 0.75.0 with C(initializeAsync) need it,
          because their threads seem to be waiting even when they serve.
        type: str
        version_added: 1.0.0
      stop_kill:
        description: Whether to kill the remaining processes after O(service.stop_timeout), instead of failing.
        type: bool
        default: false
author:
  - the atlasdb.timelock authors (!UNKNOWN)
notes:
  - For a Kubernetes workload, which the roles describe in O(service), the controller does this module's work.
  - If the module refuses, its result has a C(code), what was C(found), and what to C(do).
  - Needs Linux, and a login that may see the service's processes and write beside its configuration. That is usually
    root.
"""

    RUN = r"""
options:
  epoch:
    description:
      - The RV(atlasdb.timelock.handover_record#module:epoch) of the run's lock. If the node has already accepted a
        higher epoch, it refuses with C(operator-lock-lost).
    type: int
    required: true
  run_id:
    description: The ID of the run that has the service's lock.
    type: str
    required: true
  operator:
    description: The name of the person who started the run. The held file shows this name.
    type: str
    required: true
"""

    _OF_EFFECTS: str = r"""
  lock_timeout:
    description: Seconds to wait for another module on the same node, before refusing with C(operator-locked).
    type: int
    default: 60
attributes:
  diff_mode:
    support: none
    description: Shows no diff, because a configuration contains passwords.
"""

    WAIT = r"""
options:
  wait:
    description:
      - With V(false) the module returns at once, with C(under_way=true) and no proof, and the node does the work in the
        background. So more nodes can work at once than Ansible has forks.
      - Then call the module again with the same options, and with V(true). That call waits for the work, reports its
        changes or its refusal, and takes the proofs. If the work was interrupted, it does the rest.
    type: bool
    default: true
    version_added: 0.4.0
"""

    DOCUMENTATION: str = NAMES + _SERVICE
    EFFECTS: str = RUN + _OF_EFFECTS
