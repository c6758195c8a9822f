# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Jars that Maven downloads once into the user's cache, checked against a list of sums.

A folder in the cache is complete: it is made beside and renamed, under a lock that parallel runs share.
"""

from __future__ import annotations

import fcntl
import hashlib
import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

DOWNLOAD_SECONDS = 540


class NotAvailable(Exception):
    """Java or the jars cannot be had here; the message is one line."""


class WrongContent(Exception):
    """What was downloaded is not what was downloaded when the sums were written down."""


def jars(name: str, sums: Path, download: Callable[[Path], None]) -> list[Path]:
    """The class path, after a ``download`` where the cache has none. Raises NotAvailable and WrongContent."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "atlasdb-timelock-lab"
    folder = cache / f"{name}-{_sum(sums)[:12]}"  # another list of sums is another folder
    if not folder.exists():
        cache.mkdir(parents=True, exist_ok=True)
        with open(cache / "lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not folder.exists():
                _fill(folder, sums, download)
    return sorted(folder.glob("*.jar"))


def _fill(folder: Path, sums: Path, download: Callable[[Path], None]) -> None:
    """Raises NotAvailable and WrongContent; then nothing is left."""
    with tempfile.TemporaryDirectory(dir=folder.parent) as temporary:
        copied = Path(temporary) / "jars"
        download(copied)
        wanted = {name: digest for digest, name in map(str.split, sums.read_text().splitlines())}
        got = {path.name: _sum(path) for path in copied.iterdir()}
        if got != wanted:
            different = sorted(name for name in got.keys() | wanted.keys() if got.get(name) != wanted.get(name))
            raise WrongContent(f"The download differs from {sums} in: {different}")
        copied.rename(folder)


def _sum(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def fetch(what: str, folder: Path, packages: tuple[str, ...], pins: tuple[str, ...] = ()) -> None:
    """Have Maven copy ``packages``, with all that they depend on, to a folder. Raises NotAvailable.

    Each is group:artifact:version; ``pins`` replace those that the packages name.
    """
    maven = shutil.which("mvn")
    if maven is None:
        raise NotAvailable(f"There is no Maven to download {what} with (on Debian: apt-get install maven).")
    folder.mkdir()
    pom = folder.with_name("pom.xml")
    pom.write_text(
        "<project><modelVersion>4.0.0</modelVersion>"
        "<groupId>lab</groupId><artifactId>jars</artifactId><version>1</version>"
        f"<dependencyManagement><dependencies>{_dependencies(pins)}</dependencies></dependencyManagement>"
        f"<dependencies>{_dependencies(packages)}</dependencies></project>\n"
    )
    command = [
        maven, "--quiet", "--batch-mode", "--file", str(pom),
        "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies", f"-DoutputDirectory={folder}",
    ]  # fmt: skip
    try:
        result = subprocess.run(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            timeout=DOWNLOAD_SECONDS, check=False,
        )  # fmt: skip
    except subprocess.TimeoutExpired:
        raise NotAvailable(f"Maven did not download {what} in {DOWNLOAD_SECONDS} s.") from None
    if result.returncode:
        said = next((line for line in result.stdout.splitlines() if "ERROR" in line), "no error line")
        raise NotAvailable(f"Maven could not download {what}: {said}")


def _dependencies(coordinates: tuple[str, ...]) -> str:
    return "".join(
        "<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version></dependency>".format(
            *each.split(":")
        )
        for each in coordinates
    )
