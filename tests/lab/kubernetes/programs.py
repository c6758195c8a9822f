# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's programs, kept in the user's cache, and the one image of its pods."""

from __future__ import annotations

import fcntl
import functools
import hashlib
import io
import json
import platform
import shutil
import subprocess
import tarfile
from pathlib import Path

from lab.hosts import conda, image
from lab.hosts.image import NotAvailable

VERSION = "1.34.3"
CONDA = (*(f"kubernetes-{part}={VERSION}" for part in ("server", "node", "client")), "etcd=3.4", "kubernetes-helm=4")
DEBIAN = ("containerd", "runc", "containernetworking-plugins", "catatonit")
TOOLS = {"ip": "iproute2", "unshare": "util-linux", "mount": "mount", "apt-get": "apt", "dpkg-deb": "dpkg"}
IMAGE = "lab.invalid/pod:1"
INIT = "/init"
"""In the image. Alone it waits, as a pod's sandbox does; after `--` it runs a command, and hands signals on."""


@functools.cache
def why_not() -> str | None:
    """Why there can be no cluster here, in one line, or None once its programs are in the cache."""
    if not image.may():
        return "The lab's Kubernetes needs root, with the right to mount and to make networks."
    if missing := sorted(package for tool, package in TOOLS.items() if shutil.which(tool) is None):
        return f"The lab's Kubernetes needs more (on Debian: apt-get install {' '.join(missing)})."
    try:
        image.control_groups()
        folders()
    except NotAvailable as error:
        return str(error)
    return None


@functools.cache
def folders() -> tuple[Path, ...]:
    """Where the programs are, as for a PATH; what the cache lacks is downloaded. Raises NotAvailable."""
    image.cache().mkdir(parents=True, exist_ok=True)
    with open(image.cache() / "kubernetes.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not debian().exists():
            _unpack()
        return conda.installed(*CONDA) / "bin", debian() / "usr/bin", debian() / "usr/sbin"


def debian() -> Path:
    """The root below which Debian's packages lie. They are not installed, since that would start a daemon."""
    return image.cache() / f"debian-{'-'.join(DEBIAN)}"


def _unpack() -> None:
    made = debian().with_suffix(".partial")
    shutil.rmtree(made, ignore_errors=True)
    made.mkdir()
    command = ["apt-get", "download", "-qq", "-o", "Acquire::Retries=3", *DEBIAN]
    done = subprocess.run(command, cwd=made, capture_output=True, text=True, check=False)
    if done.returncode:
        why = " ".join(done.stderr.split())[-200:]
        raise NotAvailable(f"apt-get cannot download {' '.join(DEBIAN)} (run apt-get update): {why}")
    for package in list(made.glob("*.deb")):
        subprocess.run(["dpkg-deb", "-x", package, made], check=True)
        package.unlink()
    made.rename(debian())


def pod_image() -> bytes:
    """As `docker save` writes one. It has INIT and nothing else: a pod that runs more mounts this machine's /usr."""
    links = {name: f"usr/{name}" for name in ("bin", "lib", "lib64")}
    layer = _tar({INIT.lstrip("/"): (debian() / "usr/bin/catatonit").read_bytes()}, links)
    configuration = {
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()], "os": "linux",
        "config": {"Entrypoint": [INIT, "-P"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
    }  # fmt: skip
    manifest = [{"Config": "config.json", "RepoTags": [IMAGE], "Layers": ["layer.tar"]}]
    files = {"config.json": json.dumps(configuration).encode(), "manifest.json": json.dumps(manifest).encode()}
    return _tar({"layer.tar": layer, **files}, {})


def _tar(files: dict[str, bytes], links: dict[str, str]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))
        for name, target in links.items():
            entry = tarfile.TarInfo(name)
            entry.type, entry.linkname = tarfile.SYMTYPE, target
            archive.addfile(entry)
    return packed.getvalue()
