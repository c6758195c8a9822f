# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a server's disk says of it, and what is written down there."""

from __future__ import annotations

import os
import zipfile

import pytest
from ansible_collections.atlasdb.timelock.plugins.filter.fleet import server_configuration
from ansible_collections.atlasdb.timelock.plugins.module_utils.server import gates, record
from ansible_collections.atlasdb.timelock.plugins.module_utils.server.look import look

WANTED = {"state": "founding", "cluster": "c1", "members": ["a:1"], "version": "0.1.0", "fresh": None, "files": []}


def seen(root, files=(), **changes):
    return look(
        {
            "root": str(root),
            "data_directory": str(root / "paxos"),
            "sqlite_directory": str(root / "sqlite"),
            "files": [str(path) for path in files],
            "address": "127.0.0.1",
            "port": 1,
            "admin_address": None,
            "java_home": str(root / "java"),
            **changes,
        }
    )


def test_an_address_that_is_no_name_has_no_listener_and_cannot_be_bound(tmp_path):
    found = seen(tmp_path, address="tl-1..example", admin_address="tl-1..example")
    assert found["listening"] is False and found["admin"]["problem"]


def configure(root, is_new=False, **more):
    """Write a configuration as the role does. Another connector has a ``bindHost`` of its own."""
    cluster = {
        "version": "0.1175.0", "members": ["a:1"], "data_directory": "/a", "sqlite_directory": "/b", "admin_port": 2,
        "dangerous_topology": True, "tls": {}, "settings": {"server": {"other": {"bindHost": "127.0.0.9"}}}, **more,
    }  # fmt: skip
    (root / "var/conf").mkdir(parents=True)
    (root / "var/conf/timelock.yml").write_text(server_configuration(cluster, "a:1", is_new, ""))


@pytest.mark.parametrize("is_new", [True, False])
def test_the_switch_for_new_servers_is_read_from_the_configuration(tmp_path, is_new):
    configure(tmp_path, is_new)
    assert seen(tmp_path)["configured_as_new"] is is_new


@pytest.mark.parametrize(
    ("address", "is_open"),
    [("0.0.0.0", True), ("10.1.2.3", True), ("::", True), ("127.0.0.1", False), ("::1", False), ("localhost", False)],
)
def test_a_configured_server_keeps_its_admin_address_unless_another_is_named(tmp_path, address, is_open):
    configure(tmp_path, admin_address=address)
    assert seen(tmp_path)["admin"] == {"address": address, "is_left_open": is_open, "problem": None}
    named = seen(tmp_path, admin_address="127.0.0.2")["admin"]
    assert named == {"address": "127.0.0.2", "is_left_open": False, "problem": None}


def test_a_directory_with_folders_alone_is_empty(tmp_path):
    (tmp_path / "paxos/leaderPaxos").mkdir(parents=True)
    assert seen(tmp_path)["paxos"] == "empty"
    (tmp_path / "paxos/leaderPaxos/-1").touch()
    assert seen(tmp_path)["paxos"] == "present"


def test_a_version_counts_once_it_is_unpacked_entirely(tmp_path):
    (tmp_path / "versions/0.1.0").mkdir(parents=True)
    (tmp_path / "versions/0.2.0").mkdir()
    (tmp_path / "versions/0.2.0/.complete").write_text("sha256:0\n")
    (tmp_path / "current").symlink_to(tmp_path / "versions/0.2.0")
    found = seen(tmp_path)
    assert found["versions"] == {"0.2.0": "sha256:0"} and found["version"] == "0.2.0"


def test_java_is_named_as_it_is_after_its_next_update_too(tmp_path, monkeypatch):
    """As Red Hat lays it: a server whose unit names the build does not start any more once Java was updated."""
    machines, path = tmp_path / "jvm", tmp_path / "bin"
    build = machines / "java-17-openjdk-17.0.13.0.11-4.el9.x86_64"
    (build / "bin").mkdir(parents=True)
    (build / "bin/java").write_text("#!/bin/sh\necho 17 >&2\n")
    (build / "bin/java").chmod(0o755)
    (machines / build.name.replace("java", "jre", 1)).symlink_to(build.name)
    (tmp_path / "alternatives").mkdir()
    for name in ("jre", "jre-17", "jre-17-openjdk", "jre-openjdk"):
        (tmp_path / "alternatives" / name).symlink_to(build)
        (machines / name).symlink_to(tmp_path / "alternatives" / name)
    (machines / "java-1.8.0-openjdk-of-old").symlink_to(tmp_path)
    path.mkdir()
    (path / "java").symlink_to(build / "bin/java")
    monkeypatch.setenv("PATH", str(path))
    monkeypatch.delenv("JAVA_HOME", raising=False)
    assert seen(tmp_path, java_home=None)["java"] == {"home": str(machines / "jre-17-openjdk"), "version": "17"}
    assert seen(tmp_path)["java"] is None, "another one was named"


def test_a_record_is_secret_tells_no_hashes_and_names_the_files_that_changed_came_or_went_since_the_start(tmp_path):
    kept, changed, gone, new = (tmp_path / name for name in ("kept", "changed", "gone", "new"))
    for path in (kept, changed, gone):
        path.write_text("1")
    files, before = [str(kept), str(changed), str(gone)], os.umask(0o000)
    try:
        record.write(str(tmp_path), record.renewed(None, {**WANTED, "state": "serving", "files": files}))
    finally:
        os.umask(before)
    assert os.stat(tmp_path / "cluster.json").st_mode & 0o777 == 0o600
    changed.write_text("2")
    gone.unlink()
    new.write_text("1")
    found = seen(tmp_path, [kept, changed, new])
    assert found["changed_files"] == sorted(map(str, (changed, gone, new))) and "files" not in found["record"]


def test_a_record_keeps_what_is_known_of_the_last_start():
    first = record.renewed(None, {**WANTED, "state": "serving", "fresh": "7"})
    assert record.renewed(first, {**WANTED, "state": "founded"})["fresh"] == "7"


@pytest.mark.parametrize("wanted", [{"cluster": "c2"}, {"state": "founding"}])
def test_a_run_that_looked_before_another_one_founded_the_cluster_does_not_write_over_it(wanted, snapshot):
    there = record.renewed(None, {**WANTED, "state": "founded"})
    with pytest.raises(ValueError) as raised:
        record.renewed(there, {**WANTED, "state": "founded", **wanted})
    assert str(raised.value) == snapshot


@pytest.mark.parametrize("text", ["", "{", "[]", '{"state": "serving"}'])
def test_a_record_that_cannot_be_read_is_an_error_and_not_a_new_server(tmp_path, text):
    (tmp_path / "cluster.json").write_text(text)
    with pytest.raises(ValueError, match="cluster.json"):
        seen(tmp_path)


def install_java(home, release):
    """Java 25 was seen to reject this option of the package's launcher."""
    rejects = 'case "$*" in *Biased*) echo "Unrecognized VM option" >&2; exit 1;; esac\n' * (release > 17)
    (home / "bin").mkdir(parents=True)
    (home / "bin/java").write_text(f"#!/bin/sh\n{rejects}echo 'openjdk version \"{release}.0\"' >&2\n")
    (home / "bin/java").chmod(0o755)
    return str(home)


@pytest.mark.parametrize("has_unit", [True, False])
def test_a_server_keeps_its_java_when_another_becomes_the_default(tmp_path, monkeypatch, has_unit):
    old, new, unit = install_java(tmp_path / "17", 17), install_java(tmp_path / "25", 25), tmp_path / "a.service"
    monkeypatch.setenv("JAVA_HOME", new)
    unit.write_text(f'[Service]\nEnvironment="JAVA_HOME={old}"\n' * has_unit)
    record.write(str(tmp_path), record.renewed(None, {**WANTED, "java_home": None if has_unit else old}))
    assert [seen(tmp_path, [unit], java_home=named)["java"]["home"] for named in (None, new)] == [old, new]


@pytest.mark.parametrize("release", [1.8, 17, 25])
def test_a_java_is_tried_with_the_options_and_classes_of_the_package(tmp_path, release, snapshot):
    install_java(tmp_path / "java", release)
    for folder in ("bin", "lib"):
        (tmp_path / "service" / folder).mkdir(parents=True)
    (tmp_path / "service/bin/launcher-static.yml").write_text("jvmOpts:\n- '-XX:-UseBiasedLocking'\n")
    with zipfile.ZipFile(tmp_path / "service/lib/timelock-server-0.905.0.jar", "w") as jar:
        jar.writestr("com/Main.class", bytes.fromhex("cafebabe00000037"))
    assert seen(tmp_path, package=str(tmp_path), jvm_options=[])["java_unfit"] == snapshot


@pytest.mark.parametrize(("version", "is_safe"), [("0.905.0", True), ("0.906.0", True), ("0.1175.0", False)])
def test_a_server_goes_back_only_to_a_version_that_can_use_what_the_new_one_may_have_written(version, is_safe):
    serving = {"listening": True, "changed_files": [], "version": "0.905.0"}
    serving["record"] = {"state": "serving", "version": "0.905.0"}
    assert gates.may_restore(serving, version) == is_safe
    assert not gates.may_restore({**serving, "changed_files": ["timelock.yml"]}, version)
