# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node is looked at as its process sees files and networks, and a set-up in which no hold is real is refused."""

from __future__ import annotations

import socket

import pytest

from lab.hosts import containers, network
from support.node_parts import setups
from support.node_parts.booted import SERVICE, Node, host

__all__ = ["host"]

pytestmark = pytest.mark.long("hosts")

STORE = "keyValueService: {}\n"


@pytest.fixture
def node(host):
    return Node(host, STORE)


def restarted_inside(node: Node, mount: str) -> None:
    """The container stays up, and the inventory has commands for the service within it."""
    setups.podman(node, mount=mount, program="sleep 3600")
    node.sh(f"podman exec -d {node.name} python3 -S {SERVICE} /conf/install.yml /pid {node.name}")
    node.await_serving()
    node.sh(f"pgrep -f '^python3 .*/pid {node.name}' > {node.pid_file}")
    node.service.update(
        manager="command", pid_file=node.pid_file, start_command="/bin/false", health_url="",
        stop_command=f"podman exec {node.name} sh -c 'kill $(cat /pid)'",
    )  # fmt: skip


def test_one_file_that_is_mounted_into_a_container_that_stays_up_is_refused(node):
    restarted_inside(node, f"-v {node.path}:/conf/install.yml")
    node.assert_refused("hold-impossible", "/conf/install.yml", node.folder)


def test_a_folder_that_is_mounted_into_a_container_that_stays_up_shows_the_hold(node):
    restarted_inside(node, f"-v {node.folder}/conf:/conf")
    node.do("node_offline")
    assert node.sh(f"podman exec {node.name} head -1 /conf/install.yml").startswith("# held by")


def baked(node: Node, mount: str) -> Node:
    options = setups.container_options(node, mount=mount, program=f"python3 -S {SERVICE} /etc/install.yml /pid")
    node.sh(f"podman create {options} && podman cp {node.path} {node.name}:/etc/")
    node.sh(f"sleep 2; podman start {node.name}")  # the file is older than the start
    node.service = {"manager": "podman", "unit": node.name}
    return node.await_serving()


def test_a_configuration_in_the_image_is_refused_with_what_to_mount(node):
    baked(node, mount=" ").assert_refused("hold-impossible", node.path)
    (objection,) = node.do("node_info", path="/etc/install.yml")["objections"]
    assert objection["is_grave"]


def test_a_mounted_configuration_is_refused_if_the_service_reads_that_of_its_image(node):
    baked(node, mount="").assert_refused("hold-impossible", "/etc/install.yml")


def test_the_containers_path_of_a_mounted_file_is_answered_with_the_hosts(node):
    setups.podman(node)
    (objection,) = node.await_serving().do("node_info", path="/conf/install.yml")["objections"]
    assert node.path in objection["do"]


@pytest.mark.parametrize("link", ["ln", "mount --bind"])
def test_another_name_that_would_keep_the_old_file_is_refused(node, link):
    other = f"{node.folder}/other.yml"
    node.sh(f"{'true' if link == 'ln' else 'touch'} {other}; {link} {node.path} {other}")
    node.command = node.command.replace(node.path, other)
    setups.systemd(node)
    node.await_serving().assert_refused("hold-impossible", other)


def test_a_unit_that_has_another_folder_mounted_over_the_configurations_is_refused(node):
    node.sh(f"cp -r {node.folder}/conf {node.folder}/real")
    setups.systemd(node, f"BindPaths={node.folder}/real:{node.folder}/conf")
    node.await_serving().assert_refused("hold-impossible")


@pytest.mark.parametrize("setting", ["PrivateTmp=yes\nProtectSystem=full", "BindReadOnlyPaths={}"])
def test_a_unit_whose_private_mounts_are_made_at_each_start_is_migrated(node, setting):
    setups.systemd(node, setting.format(node.path))
    node.await_serving().stage(node.new, node.old)
    node.do("node_offline")
    pid = node.online("timelock")["proof"]["pids"][0]["pid"]
    assert node.sh(f"cat /proc/{pid}/root{node.path}") == node.new.strip()


def test_a_container_that_is_removed_when_it_stops_is_refused_by_the_plan(node):
    setups.podman(node, options="--rm")
    assert "--rm" in node.await_serving().do("node_info")["why_not_startable"]["found"]


def test_a_container_that_supervisord_runs_is_the_service(node):
    setups.supervisord(node, f"podman run --rm {setups.container_options(node)}")
    look = node.await_serving().do("node_info")
    assert look["objections"] == [] and look["process"]["listening_own"] == [node.port] and look["process"]["own_root"]


def test_a_containers_port_is_its_own_whoever_has_that_number_on_the_host(node):
    neighbour = Node(node.host)
    neighbour.spawn(neighbour.command)
    node.old = node.old.replace(f"port: {node.port}", f"port: {neighbour.port}")
    node.config.write_text(node.old)
    inner, published = neighbour.port, node.port + 1000
    setups.podman(node, options=f"-p {published}:{inner}")
    node.port = published
    neighbour.await_serving()
    node.await_serving().service.update(ports=[inner, published], health_url=f"http://localhost:{inner}/")
    assert node.do("node_info")["process"]["listening_own"] == [inner, published]
    node.do("node_offline")
    neighbour.sh(f"kill $(cat {neighbour.pid_file})")
    assert node.online("embedded")["proof"]["health"]["ok"]


def test_a_connection_from_a_bridge_is_told_as_the_other_end_sees_it_and_by_the_containers_names(host):
    with network.inside(host.hub), socket.create_server((network.STORE_ADDRESS, 0)) as server:
        endpoint = f"only-inside:{server.getsockname()[1]}"
        node = Node(host, f"timelock: {endpoint}\n")
        setups.podman(node, options=f"--add-host only-inside:{network.STORE_ADDRESS}")
        sockets = node.await_serving().do("node_info")["process"]["sockets"]
        connection, (address, port) = server.accept()
        connection.close()
        assert address == host.address and f"{address}:{port}" in [one["local"] for one in sockets]
        node.stage(node.new, node.old)
        node.do("node_offline")
        assert node.online("timelock", timelock_endpoints=[endpoint])["proof"]["timelock"]


def test_stores_and_jars_are_the_containers_and_the_version_is_known_while_it_is_down(node):
    node.host.write(f"{node.folder}/lib/atlasdb-client-0.905.0.jar", "")
    node.host.write(f"{node.folder}/lib/trust.pem", "")
    node.sh(f"ln -s /app/trust.pem {node.folder}/lib/link.pem")
    setups.podman(node, options=f"-v {node.folder}/lib:/app")
    about = {"library_paths": ["/app"], "required_files": ["/app/link.pem", "/etc/debian_version"]}
    look = node.await_serving().do("node_info", **about)
    assert (look["atlasdb_version"]["version"], look["missing_files"]) == ("0.905.0", ["/etc/debian_version"])
    node.do("node_offline", atlasdb_version=look["atlasdb_version"])
    look = node.do("node_info", **about)
    assert (look["atlasdb_version"]["version"], look["missing_files"]) == ("0.905.0", [])


def test_a_rootless_container_is_migrated_by_its_users_name(node):
    podman = f"{setups.AS_USER} podman"
    node.sh(f"loginctl enable-linger {setups.USER}; systemctl start user@1000")
    node.sh(containers.MAKE_IMAGE.replace("podman", podman))
    options = setups.container_options(node, "--network host").replace(f"-p {node.port}:{node.port}", "")
    node.sh(f"{podman} run -d {options}")
    node.await_serving().service = {"manager": "podman", "unit": node.name, "ports": [node.port]}
    assert "atlasdb_manager_user" in node.call("node_info")["do"]
    node.service["manager_user"] = setups.USER
    node.stage(node.new, node.old)
    node.do("node_offline")
    assert node.online("timelock")["started"] and node.serves()


def test_a_socket_that_starts_the_service_through_a_proxy_outlasts_clients_in_the_outage(node):
    setups.systemd(node)
    front = Node(node.host)
    proxy = f"[Unit]\nRequires={node.name}.service\nAfter={node.name}.service\n[Service]\n"
    proxy += f"ExecStart=/lib/systemd/systemd-socket-proxyd 127.0.0.1:{node.port}\n"
    node.host.write(f"/etc/systemd/system/{front.name}.service", proxy)
    node.host.write(f"/etc/systemd/system/{front.name}.socket", f"[Socket]\nListenStream=0.0.0.0:{front.port}\n")
    node.sh(f"systemctl daemon-reload; systemctl start {front.name}.socket")
    front.await_serving()
    assert node.do("node_info")["stops_along"] == []
    node.stage(node.new, node.old)
    node.do("node_offline")
    assert not front.serves()
    node.online("timelock")
    assert front.serves()


def test_a_unit_of_a_user_is_answered_with_what_to_set(node):
    setups.user_unit(node)
    refused = node.await_serving().call("node_info", service={"manager_user": ""})
    assert refused["code"] == "probe-blind" and f"atlasdb_manager_user: {setups.USER}" in refused["do"]


@pytest.mark.parametrize(
    ("service", "do"),
    [
        ({"unit": "nobody"}, "supervisorctl status"),
        ({"unit": "all"}, "supervisorctl status"),
        ({"manager_command": "supervisorctl -s unix:///run/no-such.sock"}, "atlasdb_manager_command"),
        ({"manager_user": "no-such-user"}, "atlasdb_manager_user"),
    ],
)
def test_a_program_that_supervisord_does_not_tell_of_is_refused(node, service, do):
    setups.supervisord(node)
    refused = node.call("node_info", service=service)
    assert refused["code"] == "probe-blind" and do in refused["do"]


def test_a_failed_start_under_supervisord_has_the_cause_from_standard_error(node):
    setups.supervisord(node)
    node.await_serving().stage("port: 1\n", node.old)
    node.do("node_offline")
    with pytest.raises(AssertionError, match="no AtlasDB block"):
        node.online("timelock")


def test_hidden_processes_are_named_as_the_cause_for_a_login_that_is_not_root(node):
    hide = 'mount -t proc -o hidepid=2,gid=4 proc /proc && exec "$@"'
    node.as_user = ("unshare", "--mount", "sh", "-c", hide, "sh", *setups.AS_USER.split())
    refused = node.call("node_info")
    assert setups.USER in refused["found"] and "hidepid=" in refused["found"]
    assert "ansible_become_user" in refused["do"] and " 4" in refused["do"]
