# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a node of a booted host is run. Each starts it, has it start at boot, and says how it is managed."""

from __future__ import annotations

from lab.hosts import containers, image
from support.node_parts.booted import PATIENCE, SERVICE, Node
from support.node_parts.host import wait_for

USER = image.LOGIN
AS_USER = f"setpriv --reuid={USER} --regid={USER} --init-groups env HOME=/home/{USER} XDG_RUNTIME_DIR=/run/user/1000"
SCRIPT = """\
#!/bin/sh
case "$1" in
start) grep -qs {name} "/proc/$(cat {pid_file})/cmdline" || setsid {command} </dev/null >/dev/null 2>&1 & ;;
stop) kill "$(cat {pid_file})" ;;
esac
"""
TAKES_THE_SOCKET = """\
import runpy, socket, time
socket.create_server = lambda address: socket.socket(fileno=3)
time.sleep(1)  # as a JVM, which has the socket for a while before it reads its configuration
runpy.run_path({service!r})
"""


def managed(node: Node, manager: str, by_hand: str, **more: str) -> None:
    node.service = {"manager": manager, "unit": node.name, "ports": [node.port], "start_timeout": 120, **more}
    node.service["health_url"] = f"http://127.0.0.1:{node.port}/health"
    node.by_hand = by_hand


def write_unit(node: Node, text: str, kind: str = "service", folder: str = "/etc/systemd/system") -> str:
    install = "[Install]\nWantedBy=default.target\n"
    node.host.write(f"{folder}/{node.name}.{kind}", f"[{kind.title()}]\n{text}\n{install}")
    return f"{node.name}.{kind}"


def systemd(node: Node, settings: str = "") -> None:
    node.sh("systemctl enable --now " + write_unit(node, f"ExecStart={node.command}\nRestart=always\n{settings}"))
    managed(node, "systemd", f"systemctl start {node.name}")


def user_unit(node: Node) -> None:
    node.sh(f"loginctl enable-linger {USER}; systemctl start user@1000")
    unit = write_unit(node, f"ExecStart={node.command}\nRestart=always", folder="/etc/systemd/user")
    node.sh(f"{AS_USER} systemctl --user enable --now {unit}")
    managed(node, "systemd", f"{AS_USER} systemctl --user start {unit}", manager_user=USER)


def triggered(node: Node) -> None:
    """Its socket starts it, and so would a timer and a change of its configuration."""
    node.host.write(f"{node.folder}/run.py", TAKES_THE_SOCKET.format(service=SERVICE))
    write_unit(node, f"ExecStart={node.command.replace(SERVICE, f'{node.folder}/run.py')}")
    triggers = [
        write_unit(node, f"ListenStream=0.0.0.0:{node.port}", "socket"),
        write_unit(node, "OnActiveSec=1\nOnUnitInactiveSec=5", "timer"),
        write_unit(node, f"PathChanged={node.path}", "path"),
    ]
    node.sh(f"systemctl enable --now {' '.join(triggers)}")
    managed(node, "systemd", f"systemctl start {node.name}")


def _script(node: Node, path: str) -> str:
    node.host.write(path, SCRIPT.format(name=node.name, pid_file=node.pid_file, command=node.command), 0o755)
    node.host.write(f"/etc/cron.d/{node.name}", f"@reboot root {path} start\n")
    node.sh(f"{path} start")
    return path


def sysvinit(node: Node) -> None:
    managed(node, "sysvinit", f"{_script(node, f'/etc/init.d/{node.name}')} start", pid_file=node.pid_file)


def sls(node: Node) -> None:
    script = _script(node, f"{node.folder}/service/bin/init.sh")
    managed(node, "sls", f"{script} start", unit=node.folder, pid_file=node.pid_file)


def command(node: Node) -> None:
    script = _script(node, f"{node.folder}/bin/orders")
    commands = {"start_command": f"{script} start", "stop_command": f"{script} stop"}
    managed(node, "command", f"{script} start", pid_file=node.pid_file, **commands)


def supervisord(node: Node, program: str = "") -> None:
    """One of a group of two programs."""
    text = (
        f"[program:{node.name}]\ncommand={program or node.command}\nautorestart=true\nstartretries=1\n"
        f"[program:beside{node.port}]\ncommand=sleep 3600\n"
        f"[group:g{node.port}]\nprograms={node.name},beside{node.port}\n"
    )
    node.host.write(f"/etc/supervisor/conf.d/{node.name}.conf", text)
    node.sh("systemctl add-wants multi-user.target supervisor && systemctl start supervisor")
    assert wait_for(lambda: node.host.run("supervisorctl", "update", check=False).returncode == 0, PATIENCE)
    name = f"g{node.port}:{node.name}"
    managed(node, "supervisord", f"supervisorctl start {name}", unit=name)


def container_options(node: Node, options: str = "", mount: str = "", program: str = "", engine: str = "podman") -> str:
    """What follows the engine's run, for a container on a bridge that has the node's folder at /conf."""
    node.sh(f"{engine} image inspect {containers.IMAGE} || {containers.MAKE_IMAGE.replace('podman', engine)}")
    mount = mount or f"-v {node.folder}/conf:/conf"
    program = program or f"python3 -S {SERVICE} /conf/install.yml /pid"
    mounts = f"{containers.FROM_HOST} -v /opt/parts:/opt/parts:ro {mount}"
    # The service has no handler for SIGTERM, without which the first process of a container ignores it.
    own = f"--name {node.name} --stop-signal KILL -p {node.port}:{node.port}"
    return f"{own} {options} {mounts} {containers.IMAGE} {program}"


def podman(node: Node, **how: str) -> None:
    node.sh(f"podman run -d {container_options(node, **how)}")
    managed(node, "podman", f"podman start {node.name}")


def restarting(node: Node) -> None:
    podman(node, options="--restart always")
    node.sh("systemctl enable podman-restart")


def docker(node: Node) -> None:
    """podman under Docker's name, with only the file itself mounted."""
    node.sh("ln -sf /usr/bin/podman /usr/local/bin/docker")
    podman(node, mount=f"-v {node.path}:/conf/install.yml")
    node.service["manager"] = "docker"


def wrapped(node: Node) -> None:
    """A unit makes the container anew at each start, and the inventory names the container."""
    run = f"ExecStart=/usr/bin/podman run --rm --replace {container_options(node)}"
    unit = write_unit(node, f"{run}\nExecStop=/usr/bin/podman stop {node.name}\nRestart=always")
    node.sh(f"systemctl enable --now {unit}")
    managed(node, "podman", f"systemctl start {node.name}")


def attached(node: Node) -> None:
    """As with Docker, the unit has only the engine's client, and the container's processes are elsewhere."""
    node.sh(f"podman create {container_options(node)}")
    start = f"ExecStartPre=systemd-run --scope podman start {node.name}\nExecStart=/usr/bin/podman wait {node.name}"
    node.sh("systemctl enable --now " + write_unit(node, f"{start}\nExecStop=/usr/bin/podman stop {node.name}"))
    managed(node, "systemd", f"systemctl start {node.name}")
