# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Process 1 of the cluster's namespaces: makes their mounts and network, and runs the daemons.

    python -m lab.kubernetes.machine FOLDER

It ends when a daemon does, and the kernel then ends all that is in the namespaces.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from lab.hosts.network import ip
from lab.kubernetes import programs

NODE = "lab"
BRIDGE = "lab0"
ADDRESS = "10.88.0.1"
"""The node, the API server and every other server that pods reach listen at this address."""

API_PORT = 6443
ETCD = "http://127.0.0.1:2379"
RUN = Path("/run/lab")
CONTAINERD = "/run/containerd/containerd.sock"
SYSCTLS = {
    "vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1000000, "kernel/keys/root_maxbytes": 25000000,
}  # fmt: skip
"""What kubelet wants of the whole machine. It is shown files with these values, and cannot write the real ones."""

CONTAINERD_CONFIGURATION = """\
version = 2
disabled_plugins = [
  "io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.zfs",
  "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.devmapper",
]
[timeouts]
"io.containerd.timeout.task.state" = "60s"
"io.containerd.timeout.shim.cleanup" = "60s"
"io.containerd.timeout.shim.shutdown" = "60s"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{image}"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "{plugins}"
conf_dir = "{networks}"
"""

NETWORK = {
    "cniVersion": "1.0.0", "name": "lab",
    "plugins": [{
        "type": "bridge", "bridge": BRIDGE, "isGateway": True, "ipMasq": False,
        "ipam": {"type": "host-local", "subnet": "10.88.0.0/16", "gateway": ADDRESS},
    }],
}  # fmt: skip

KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
    "containerRuntimeEndpoint": f"unix://{CONTAINERD}", "address": "127.0.0.1", "healthzPort": 0,
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"}, "cgroupDriver": "cgroupfs", "cgroupsPerQOS": False,
    "enforceNodeAllocatable": [], "protectKernelDefaults": True, "makeIPTablesUtilChains": False,
    "failSwapOn": False, "oomScoreAdj": 0, "resolvConf": "", "volumePluginDir": str(RUN / "volumes"),
    "evictionHard": {"memory.available": "0%", "nodefs.available": "0%", "imagefs.available": "0%"},
    "imageGCHighThresholdPercent": 100, "localStorageCapacityIsolation": False,
}  # fmt: skip


class Machine:
    """`folder` has the keys, the tokens and `admin.conf`, and gets a log of each daemon."""

    def __init__(self, folder: Path):
        self._folder = folder
        self._daemons: dict[str, subprocess.Popen[bytes]] = {}

    def run(self) -> None:
        """Raises SystemExit with the name of the first daemon that ends."""
        _isolate()
        _make_network()
        self._start_containerd()
        self._start_api_server()
        self._start_controllers()
        self._until(lambda: _succeeds("ctr", "version"))
        subprocess.run(["ctr", "-n", "k8s.io", "images", "import", "-"], input=programs.pod_image(), check=True)
        (RUN / "kubelet.json").write_text(json.dumps(KUBELET))
        self._start("kubelet", self._login, f"--config={RUN / 'kubelet.json'}", f"--node-ip={ADDRESS}")
        # Whatever loses its parent here becomes a child of process 1.
        names = {daemon.pid: name for name, daemon in self._daemons.items()}
        while (ended := os.wait()[0]) not in names:
            pass
        raise SystemExit(f"{names[ended]} has ended.")

    @property
    def _login(self) -> str:
        return f"--kubeconfig={self._folder / 'admin.conf'}"

    def _start_containerd(self) -> None:
        networks, configuration = RUN / "networks", RUN / "containerd.toml"
        networks.mkdir()
        (networks / "lab.conflist").write_text(json.dumps(NETWORK))
        plugins = programs.debian() / "usr/lib/cni"
        configuration.write_text(
            CONTAINERD_CONFIGURATION.format(image=programs.IMAGE, plugins=plugins, networks=networks)
        )
        self._start("containerd", f"--config={configuration}")

    def _start_api_server(self) -> None:
        key = self._folder / "server.key"
        self._start(
            "etcd", f"--data-dir={RUN / 'etcd'}", f"--listen-client-urls={ETCD}", f"--advertise-client-urls={ETCD}",
            "--listen-peer-urls=http://127.0.0.1:2380",
        )  # fmt: skip
        self._until(lambda: _succeeds("etcdctl", f"--endpoints={ETCD}", "endpoint", "health"))
        self._start(
            "kube-apiserver", f"--etcd-servers={ETCD}", f"--bind-address={ADDRESS}", f"--secure-port={API_PORT}",
            f"--advertise-address={ADDRESS}", f"--tls-cert-file={self._folder / 'server.pem'}",
            f"--tls-private-key-file={key}", f"--token-auth-file={self._folder / 'tokens.csv'}",
            "--authorization-mode=RBAC", f"--service-account-key-file={self._folder / 'server.pem'}",
            f"--service-account-signing-key-file={key}", "--service-account-issuer=lab",
            "--service-cluster-ip-range=10.89.0.0/24", "--kubelet-preferred-address-types=Hostname",
        )  # fmt: skip
        self._until(lambda: _succeeds("kubectl", self._login, "get", "--raw=/readyz"))

    def _start_controllers(self) -> None:
        alone = (self._login, "--leader-elect=false", "--secure-port=0")
        self._start("kube-scheduler", *alone)
        self._start(
            "kube-controller-manager", *alone, f"--root-ca-file={self._folder / 'ca.pem'}",
            f"--service-account-private-key-file={self._folder / 'server.key'}",
            f"--flex-volume-plugin-dir={RUN / 'volumes'}",
            # A node that is merely starved by other tests is not to count as lost.
            "--node-monitor-grace-period=10m", "--node-startup-grace-period=10m",
        )  # fmt: skip

    def _start(self, *command: str) -> None:
        with open(self._folder / f"{command[0]}.log", "wb") as log:
            self._daemons[command[0]] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _until(self, condition: Callable[[], bool]) -> None:
        """The deadline is that of whoever waits for the cluster."""
        while not condition():
            for name, daemon in self._daemons.items():
                if daemon.poll() is not None:
                    raise SystemExit(f"{name} has ended.")
            time.sleep(1)


def _succeeds(*command: str) -> bool:
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def _mount(*arguments: str | Path) -> None:
    subprocess.run(["mount", "--no-mtab", *arguments], check=True)


def _isolate() -> None:
    """Nothing that a daemon writes at its usual places reaches the machine."""
    # unshare has made every mount private, so these are shared with the pods alone.
    _mount("--make-rshared", "/")
    for place in ("/run", "/var/lib", "/var/log"):
        _mount("-t", "tmpfs", "-o", "mode=755", "lab", place)
    RUN.mkdir()
    _mount("-t", "sysfs", "-o", "ro", "sysfs", "/sys")
    _mount("-t", "cgroup2", "cgroup2", "/sys/fs/cgroup")
    if Path("/dev/kmsg").exists():
        _mount("--bind", "/dev/null", "/dev/kmsg")
    _mount("--bind", "/proc/sys/net", "/proc/sys/net")
    _mount("--rbind", "/proc/sys", "/proc/sys")
    _mount("-o", "remount,bind,ro", "/proc/sys")
    shown = {f"/proc/sys/{name}": f"{value}\n" for name, value in SYSCTLS.items()}
    for place, content in {**shown, "/etc/hosts": f"127.0.0.1 localhost {NODE}\n"}.items():
        file = RUN / Path(place).name
        file.write_text(content)
        _mount("--bind", file, place)
    socket.sethostname(NODE)


def _make_network() -> None:
    ip("link", "set", "lo", "up")
    # Without an address of its own, a bridge takes that of a new link, and pods lose it for some seconds.
    ip("link", "add", BRIDGE, "address", "02:00:00:00:00:01", "type", "bridge")
    ip("address", "add", f"{ADDRESS}/16", "dev", BRIDGE)
    ip("link", "set", BRIDGE, "up")


if __name__ == "__main__":
    if os.getpid() != 1:
        sys.exit("This is process 1 of a cluster's namespaces. Type: tests/run.py lab kubernetes up")
    Machine(Path(sys.argv[1])).run()
