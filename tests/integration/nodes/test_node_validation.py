# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""atlasdb_validate_command: the service's own checker judges the new files before they are staged."""

from __future__ import annotations

import os
import shlex

import pytest

from nodes.test_node_modules import SVC, UNSEEN, done, make, of_svc, refused
from support.node_parts.host import Host

__all__ = ["make", "of_svc"]


def shell(script: str, *arguments: str) -> str:
    return shlex.join(["/bin/sh", "-c", script, "checker", *(arguments or ["%s"])])


def beside(host: Host) -> list[str]:
    """What the collection has laid beside the configuration, but for its lock and its epoch."""
    names = os.listdir(host.config.parent)
    return [name for name in names if "timelock-" in name and not name.endswith(("-lock", "-epoch"))]


def test_a_checker_that_objects_is_quoted_without_secrets_and_nothing_is_staged(make, monkeypatch):
    monkeypatch.setenv("ORDERS_LICENCE", "of-the-environment")
    host = make(extra="dbPassword: of-the-file\n").up()
    monkeypatch.delenv("ORDERS_LICENCE")
    checker = shell('grep atlasdb "$1"; echo "no $(tail -c 12 "$1") for $ORDERS_LICENCE at 100%%" >&2; exit 3')
    result = refused(host.stage(validate=checker), "config-invalid")
    assert "[atlasdb: timelock | no ******** for ******** at 100%]" in result["found"] and " 3" in result["found"]
    assert beside(host) == [] and host.is_serving()
    assert done(host.stage(check=True, validate=checker))["effects"] == [], "check mode writes no copy to judge"


def test_the_checker_gets_both_files_as_they_will_be_and_leaves_no_copy(make):
    host = make().up()
    both = shell(f'case "$1" in *.yml) cat "$1" "$2" >{host.folder}/seen;; esac', "%s", "%r")
    done(host.stage(runtime_path=str(host.runtime), validate=both))
    assert (host.folder / "seen").read_bytes() == host.new + host.runtime_old
    done(host.stage_both(b"new: runtime\n", validate=both))
    assert (host.folder / "seen").read_bytes() == host.new + b"new: runtime\n"
    assert not [name for name in beside(host) if "copy" in name]


def test_the_checker_runs_as_the_services_user_in_its_folder_and_can_read_what_the_service_can(of_svc):
    host, told = of_svc, of_svc.folder / "var/log/told"
    os.chown(host.config, 0, SVC["groups"][0])
    done(host.stage(service=UNSEEN, validate=shell('(id -u; cat "$1") >var/log/told')))
    assert told.read_bytes() == b"%d\n" % SVC["uid"] + host.new


def test_a_held_node_waits_for_the_checker_only_with_a_file_that_is_new_to_it(make):
    host = make().up()
    done(host.stage(validate="test -s %s"))
    done(host.offline())
    done(host.stage(validate="false %s"))
    refused(host.stage(host.new + b"more: 1\n", validate="false %s"), "config-invalid")
    assert host.beside("staged").read_bytes() == host.new
    done(host.stage(host.old, validate="false %s"))


def test_a_checker_that_hangs_is_ended(make):
    host = make().up()
    result = refused(host.stage(service={"start_timeout": 1}, validate=shell("sleep 3600")), "config-invalid")
    assert "1 s" in result["found"] and beside(host) == []


@pytest.mark.parametrize("command", ["/nowhere/check %s", "true %%s", "true '%s", "true %s %r"])
def test_a_checker_that_cannot_be_run_is_a_mistake_of_the_inventory(make, command, snapshot):
    host = make()
    assert refused(host.stage(validate=command), "inventory-vars-invalid")["found"] == snapshot
    assert beside(host) == []
