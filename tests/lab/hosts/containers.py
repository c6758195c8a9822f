# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""podman and Docker on a host of the lab, which is a container itself."""

from __future__ import annotations

import json

from lab.hosts import conda
from lab.hosts.host import Bind, Host

STORAGE = """\
[storage]
driver = "vfs"
runroot = "/run/containers/storage"
graphroot = "/var/lib/containers/storage"
"""
SETTINGS = """\
[containers]
cgroups = "disabled"
keyring = false
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
[network]
network_backend = "netavark"
"""
IMAGE = "localhost/empty"
"""It has nothing but links into /usr, which a container takes from its host."""
MAKE_IMAGE = (
    "(cd $(mktemp -d) && chmod 755 . && mkdir usr etc && ln -s usr/bin usr/lib usr/lib64 . && tar c .)"
    f" | podman import - {IMAGE}"
)
FROM_HOST = "-v /usr:/usr:ro"

DOCKER_PACKAGES = ("docker.io", "docker-compose")
"""Debian's compose is the first version, whose command is docker-compose."""
DAEMON = {
    "exec-opts": ["native.cgroupdriver=cgroupfs"], "storage-driver": "vfs", "default-runtime": "nested",
    "runtimes": {"nested": {"path": "/usr/local/bin/nested-runc"}},
}  # fmt: skip
RUNTIME = """\
#!/bin/bash
# A host has no keyring, and may not set the limits of a control group.
for word; do
    words+=("$word")
    [[ $word == create ]] && words+=(--no-new-keyring)
done
exec runc --rootless=true "${words[@]}"
"""


def prepare(host: Host) -> None:
    """Before it boots."""
    host.makes_networks = True
    host.write("/etc/containers/storage.conf", STORAGE)
    host.write("/etc/containers/containers.conf", SETTINGS)


def compose_plugin() -> Bind:
    """What gives a host the command docker compose. Raises NotAvailable."""
    program = conda.installed("docker-compose=2") / "bin/docker-compose"
    return Bind(str(program), "/usr/local/lib/docker/cli-plugins/docker-compose")


def prepare_docker(host: Host) -> None:
    """Before it boots, with DOCKER_PACKAGES."""
    host.makes_networks = True
    host.write("/etc/docker/daemon.json", json.dumps(DAEMON))
    host.write("/usr/local/bin/nested-runc", RUNTIME, 0o755)
