# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A name is resolved as the service's container resolves it, whatever the host's C library and its settings."""

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest

from lab.hosts import conda, image
from support.node_parts.booted import or_skip
from support.node_parts.host import PARTS

OF_THE_HOST = {"hosts": "192.0.2.1 of-the-host\n", "resolv.conf": "nameserver 127.0.0.99\n"}
OF_THE_CONTAINER = {
    "hosts": "192.0.2.2 by-file\n192.0.2.3 by-dns.shop.example\n",
    "resolv.conf": "search shop.example\nnameserver 127.0.0.11\n",
}
ENTER = 'ip link set lo up && mount --bind "$0" /etc && exec "$@"'


def python_on(glibc: str) -> list[str]:
    """2.28 is the C library of RHEL 8, which loads its resolvers at their first use."""
    if glibc == "this":
        return [sys.executable]
    folder = or_skip(conda.installed, "python=3.9", f"sysroot_linux-64={glibc}")
    libraries = folder / "x86_64-conda-linux-gnu/sysroot/lib64"
    return [f"{libraries}/ld-linux-x86-64.so.2", "--library-path", f"{libraries}:{folder}/lib", f"{folder}/bin/python"]


@pytest.mark.parametrize("glibc", ["this", pytest.param("2.28", marks=pytest.mark.long("hosts"))])
@pytest.mark.parametrize(
    ("of_host", "of_container", "in_both"),
    [("files dns", "", "192.0.2.3"), ("files", "hosts: mdns4 [NOTFOUND=return] dns files\n", "192.0.2.53")],
    ids=["usual", "other sources"],
)
def test_the_containers_hosts_file_servers_and_order_count(tmp_path, glibc, of_host, of_container, in_both):
    if not image.may():
        pytest.skip("not permitted: to mount and to make networks")
    for folder, files in (
        ("host", {**OF_THE_HOST, "nsswitch.conf": f"hosts: {of_host}\n"}),
        ("container/etc", {**OF_THE_CONTAINER, "nsswitch.conf": of_container}),
    ):
        (tmp_path / folder).mkdir(parents=True)
        for name, text in files.items():
            (tmp_path / folder / name).write_text(text)
    expected = {"by-file": ["192.0.2.2"], "by-dns": ["192.0.2.53"], "by-dns.shop.example": [in_both], "of-the-host": []}
    apart = ["unshare", "--net", "--pid", "--fork", "--mount-proc", "sh", "-c", ENTER, tmp_path / "host"]
    ran = subprocess.run(
        [*apart, *python_on(glibc), PARTS / "resolver.py", tmp_path / "container", *expected],
        env={"PATH": os.environ["PATH"], "PYTHONPATH": os.environ["ANSIBLE_COLLECTIONS_PATH"]},
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert ran.returncode == 0, ran.stderr
    assert json.loads(ran.stdout) == expected
