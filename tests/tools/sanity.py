# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""ansible-test sanity without containers, of what ships, with a home of its own under .build."""

from __future__ import annotations

import fcntl
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import ansible_test as installed
from ansible_test._internal.python_requirements import get_venv_packages

from run import BUILD
from tools import checkout

WORK = BUILD / "ansible-test"
HOME = WORK / "home"
COPY = WORK / "ansible_collections/atlasdb/timelock"
PYTHON = f"{sys.version_info[0]}.{sys.version_info[1]}"

# ansible-test fetches get-pip.py from its project's own server, unless a file of this name is in its cache. It makes
# nine environments, and a copy of one pip takes a tenth of the time of an installation.
GET_PIP = """
import shutil, sysconfig
shutil.copytree({source!r}, sysconfig.get_path("purelib"), dirs_exist_ok=True)
"""
START_UP = Path(__file__).with_name("sanity_start_up.py")


def provide_get_pip() -> None:
    version = get_venv_packages(SimpleNamespace(version=PYTHON))["pip"]
    source = WORK / f"pip-{version}"
    if not source.exists():
        partial = tempfile.mkdtemp(dir=WORK)
        command = [sys.executable, "-m", "pip", "install", "--quiet", "--target", partial, f"pip=={version}"]
        # What it compiles to lies beside it, and is copied with it.
        subprocess.run(command, check=True, env={**os.environ, "PYTHONPYCACHEPREFIX": ""})
        os.rename(partial, source)
    shutil.copy(START_UP, source)
    (source / "quicker.pth").write_text(f"import {START_UP.stem}\n")
    cached = HOME / f".ansible/test/cache/get_pip_{version.replace('.', '_')}.py"
    cached.parent.mkdir(parents=True, exist_ok=True)
    cached.write_text(GET_PIP.format(source=str(source)))


def take_released_dill() -> None:
    """ansible-core 2.22 wants an unreleased dill for pylint, from an archive that pip's own index does not have."""
    wanted = Path(installed.__file__).parent / "_data/requirements/sanity.pylint.txt"
    released = re.sub("^dill @ .*$", "dill==0.4.1", wanted.read_text(), flags=re.MULTILINE)
    # The file may be a link into uv's cache.
    wanted.unlink()
    wanted.write_text(released)


def hand_on_pip_settings() -> None:
    """ansible-test gives pip a clean environment: what the user has set for pip must be found in the home."""
    listed = subprocess.check_output([sys.executable, "-m", "pip", "config", "list"], text=True)
    # pip lists its variables first, and they count before its files.
    found = reversed(re.findall(r"^\S+\.([\w-]+)='(.*)'$", listed, re.MULTILINE))
    # The tests import a small part of what is installed for them.
    settings = {name: value.replace("\\n", " ").strip() for name, value in found} | {"compile": "no"}
    target = HOME / ".config/pip/pip.conf"
    target.parent.mkdir(parents=True, exist_ok=True)
    target.touch(mode=0o600)
    target.write_text("[global]\n" + "".join(f"{name} = {value}\n" for name, value in settings.items()))


@contextmanager
def prepared() -> Iterator[Mapping[str, str]]:
    """The environment for ansible-test, with a fresh copy of what ships; one run at a time."""
    WORK.mkdir(parents=True, exist_ok=True)
    with (WORK / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        provide_get_pip()
        take_released_dill()
        hand_on_pip_settings()
        checkout.copy_shipped_to(COPY)
        # ansible-test asks git for the content, and would find the checkout's, which ignores all that is under .build.
        subprocess.run(["git", "init", "--quiet", str(COPY)], check=True)
        yield {**os.environ, "HOME": str(HOME)}


ELSEWHERE = {
    "ansible-doc": "antsibull-docs reads every page by that program, in `make plugin-docs` and `make docs`",
    "changelog": "`make changelog` runs the same linter",
}
"""Tests of ansible-test that other checks contain, and why."""


def main() -> None:
    # ansible-test writes scripts that begin with the path of its Python, which may be neither long nor hold a space.
    with prepared() as env, tempfile.TemporaryDirectory(prefix="atlasdb-") as short:
        Path(short, "python").symlink_to(sys.prefix)
        command = [f"{short}/python/bin/python", f"{short}/python/bin/ansible-test"]
        command += ["sanity", "--requirements", "--python", PYTHON, "--color", "no"]
        command += [f"--skip-test={name}" for name in ELSEWHERE]
        done = subprocess.run(command, cwd=COPY, env=env, capture_output=True, text=True, check=False)
    if done.returncode:
        sys.exit(done.stdout + done.stderr)


if __name__ == "__main__":
    main()
