# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A package with the layout of TimeLock's own distribution, and a Java that runs the simulator in such a package."""
from __future__ import annotations

import hashlib
import shutil
import tarfile
import tempfile
import zipfile
from collections.abc import Sequence
from pathlib import Path

import yaml

TESTS = Path(__file__).resolve().parents[2]
MAIN = "com.palantir.atlasdb.timelock.TimeLockServerLauncher"
PYTHON = "/usr/bin/python3"
JAVA_OPTIONS = ("-XX:-UseBiasedLocking", "-XX:+UseParallelGC")
"""Two of those that the real distribution has."""

INIT = """#!/bin/bash
# As init.sh of sls-packaging 7.13.0 with go-java-launcher: console ends with 0 whatever Java has ended with.
cd "$(dirname "$0")/../.."
pid_file=var/run/timelock-server.pid
launch() {
    JAVA_HOME=${JAVA_11_HOME:-$JAVA_HOME}
    if [[ "$JAVA_HOME" =~ [^A-Za-z0-9_./-] ]]; then
        echo "Unsafe execution path: $JAVA_HOME/bin/java" >&2
        exit 2
    fi
    (umask 077 && mkdir -p var/data/tmp) || exit 2
    mapfile -t options < <(sed -n 's/^- //p' service/bin/launcher-static.yml)
    jars=("$PWD"/service/lib/*.jar)
    exec "$JAVA_HOME/bin/java" -Djava.io.tmpdir=var/data/tmp "${options[@]}" \\
        -classpath "$(IFS=: && echo "${jars[*]}")" MAIN server var/conf/timelock.yml
}
runs() {
    kill -0 "$(cat "$pid_file")" 2>/dev/null
}
case "$1" in
console)
    if service/bin/init.sh status &>/dev/null; then
        echo "Process is already running"
        exit 1
    fi
    trap "service/bin/init.sh stop &>/dev/null" SIGTERM EXIT
    launch &
    echo $! >"$pid_file"
    wait
    ;;
start)
    runs && exit 0
    (launch) >var/log/startup.log 2>&1 </dev/null &
    echo $! >"$pid_file"
    ;;
stop)
    if runs; then
        kill "$(cat "$pid_file")"
        while runs; do sleep 0.1; done
    fi
    rm -f "$pid_file"
    ;;
status)
    [ -f "$pid_file" ] || exit 3
    runs
    ;;
*) exit 1 ;;
esac
"""

JAVA = f"""#!/bin/sh
# The lab's: what it is asked to run is the simulator.
for last; do :; done
if [ "$last" = -version ]; then
    echo 'openjdk version "17.0.0-lab"' >&2
    exit 0
fi
jar=
while [ "$1" != {MAIN} ]; do
    if [ "$1" = -classpath ]; then jar=$2; fi
    shift
done
shift
PYTHONPATH="$jar" exec {PYTHON} -m lab.timelock.server "$@"
"""


def write_package(path: Path, version: str) -> str:
    """A `.sls.tgz` of that version with the simulator; its checksum, as the role takes it."""
    with tempfile.TemporaryDirectory() as folder:
        jar = Path(folder, f"timelock-server-{version}.jar")
        with zipfile.ZipFile(jar, "w") as archive:
            archive.writestr("lab/__init__.py", "")
            for source in sorted((TESTS / "lab/timelock").glob("*.py")):
                archive.write(source, f"lab/timelock/{source.name}")
            for source in sorted(Path(yaml.__file__).parent.glob("*.py")):
                archive.write(source, f"yaml/{source.name}")
        return pack_jars(path, version, [jar], JAVA_OPTIONS)


def pack_jars(path: Path, version: str, jars: Sequence[Path], java_options: Sequence[str]) -> str:
    """A `.sls.tgz` of that version that starts Java with these options on these jars; its checksum."""
    with tempfile.TemporaryDirectory() as folder:
        top = Path(folder, f"timelock-server-{version}")
        _write(top / "deployment/manifest.yml", yaml.safe_dump({
            "manifest-version": "1.0", "product-group": "com.palantir.timelock", "product-name": "timelock-server",
            "product-version": version}))
        _write(top / "service/bin/init.sh", INIT.replace("MAIN", MAIN), 0o755)
        _write(top / "service/bin/launcher-static.yml", yaml.safe_dump({"jvmOpts": list(java_options)}))
        _write(top / "var/conf/timelock.yml", "install: {paxos: {is-new-service: false}}\n")
        (top / "service/lib").mkdir()
        for jar in jars:
            shutil.copyfile(jar, top / "service/lib" / jar.name)
        # Jars are compressed already.
        with tarfile.open(path, "w:gz", compresslevel=0) as archive:
            archive.add(top, top.name)
    return f"sha256:{hashlib.sha256(path.read_bytes()).hexdigest()}"


def write_java(home: Path) -> None:
    """A folder for JAVA_HOME; with the openssl by which the simulator reads key stores."""
    _write(home / "bin/java", JAVA, 0o755)
    shutil.copy(shutil.which("openssl"), home / "bin/openssl")


def _write(path: Path, text: str, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)
