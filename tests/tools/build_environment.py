# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the Python environment of a stage under .build and prints its path.

usage: python build_environment.py demo|test|all

The environment's name is a hash of the requirements, the Python and the checkout's place, so that a change of any of
them makes a new one. Exits with 75 where this Python cannot make environments.
With OLDEST=1 the collection's libraries have the lower bounds of requirements.txt.
"""

from __future__ import annotations

import fcntl
import hashlib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / ".build"
CONSTRAINTS = "tests/constraints.txt"
LAB = "tests/requirements-lab.txt"
STAGES = {
    "demo": ["requirements.txt", LAB],
    "test": ["tests/requirements.txt"],
    "all": ["tests/requirements-all.txt"],
}
"""What is installed, each stage on top of those before it."""

OF_PIP = {"index-url": "UV_INDEX_URL", "extra-index-url": "UV_EXTRA_INDEX_URL", "cert": "SSL_CERT_FILE"}

OLDEST = os.environ.get("OLDEST", "")
UNFINISHED = "unfinished-"
CANNOT = 75


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def environment_key() -> str:
    digest = hashlib.sha256(f"{ROOT}\0{sys.version}\0{sys.base_prefix}\0{OLDEST}".encode())
    for name in [CONSTRAINTS, *sum(STAGES.values(), [])]:
        digest.update((ROOT / name).read_bytes())
    return digest.hexdigest()[:12]


def run(command: list[str], log: Path, lock: int, env: dict[str, str] | None = None) -> bool:
    """Run it with its output in the log. It keeps the lock, so that it cannot outlive a killed parent unnoticed."""
    with log.open("ab") as output:
        done = subprocess.run(command, cwd=ROOT, stdout=output, stderr=output, env=env, pass_fds=[lock], check=False)
    return done.returncode == 0


def create(environment: Path, log: Path, lock: int) -> None:
    shutil.rmtree(environment, ignore_errors=True)
    log.unlink(missing_ok=True)
    say(f"Making {environment.relative_to(ROOT)} with Python {sys.version.split()[0]}")
    if not run([sys.executable, "-m", "venv", str(environment)], log, lock):
        shutil.rmtree(environment, ignore_errors=True)
        sys.exit(CANNOT)
    (environment / "created").touch()


def read_pip_settings(python: str) -> dict[str, str]:
    """Return the options that the user has set for pip."""
    listed = subprocess.run([python, "-m", "pip", "config", "list"], capture_output=True, text=True, check=False).stdout
    # pip lists its variables first, and they count before its files.
    settings = reversed(re.findall(r"^\S+\.([\w-]+)='(.*)'$", listed, re.MULTILINE))
    return {name: value.replace("\\n", " ").strip() for name, value in settings}


def build_uv_environment(python: str) -> dict[str, str]:
    """Return the variables with which uv uses the user's package index, since it reads none of pip's settings."""
    of_pip = {OF_PIP[name]: value for name, value in read_pip_settings(python).items() if name in OF_PIP}
    return {**of_pip, **os.environ}


def install(stage: str, environment: Path, log: Path, lock: int) -> None:
    """pip installs only uv, which installs the rest in a fraction of the time."""
    say(f"Installing what {' and '.join(STAGES[stage])} name")
    unfinished = environment / f"{UNFINISHED}{stage}"
    unfinished.touch()
    python = str(environment / "bin/python")
    commands = []
    if not (environment / "bin/uv").exists():
        commands.append([python, "-m", "pip", "install", "--no-input", f"--constraint={LAB}", "uv"])
    # The checks change installed files, so these must be no links into uv's cache.
    commands.append([python, "-m", "uv", "pip", "install", "--python", python, "--link-mode=copy"])
    constraints = ROOT / CONSTRAINTS
    if OLDEST:
        constraints = environment / "oldest.txt"
        constraints.write_text((ROOT / "requirements.txt").read_text().replace(">=", "=="))
    commands[-1] += [f"--constraint={constraints}", *(f"--requirement={name}" for name in STAGES[stage])]
    env = build_uv_environment(python)
    if not all(run(command, log, lock, env) for command in commands):
        say("".join(log.read_text(errors="replace").splitlines(keepends=True)[-20:]))
        sys.exit(f"The installation has failed; its whole output is in {log}")
    unfinished.rename(environment / f"installed-{stage}")


def is_usable(environment: Path) -> bool:
    """Whether it was made, and no run was killed while it installed something there."""
    return (environment / "created").exists() and not list(environment.glob(f"{UNFINISHED}*"))


def main(stage: str) -> None:
    BUILD.mkdir(exist_ok=True)
    environment = BUILD / f"python-{environment_key()}"
    log = environment.with_suffix(".log")
    with (BUILD / "environment.lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            say("Waiting for another run that makes the environment")
            fcntl.flock(lock, fcntl.LOCK_EX)
        if not is_usable(environment):
            create(environment, log, lock.fileno())
        for needed in list(STAGES)[: list(STAGES).index(stage) + 1]:
            if not (environment / f"installed-{needed}").exists():
                install(needed, environment, log, lock.fileno())
    print(environment)


if __name__ == "__main__":
    main(sys.argv[1])
