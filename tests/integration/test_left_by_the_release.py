# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services that version 0.1.0 has migrated, taken back or left in the middle are gone on with.

`left-by-0.1.0.json` has what that version left of four services of the lab: timestamp row, record, and the files of the
node. Two runs were killed, before the fast-forward and after the invalidation. What belongs to one lab or machine is a
placeholder there, and so are the hashes of files that hold one.
"""

from __future__ import annotations

import hashlib
import json
import os
from pathlib import Path
from string import Template

from ansible_collections.atlasdb.timelock.plugins.module_utils.run_holder import holder_of

from fleet import fleet, lab
from lab import by_hand

__all__ = ["lab"]

LEFT = json.loads(Path(__file__).with_name("left-by-0.1.0.json").read_text())
IDENTITY = """
SELECT system_identifier, oid, pg_current_wal_lsn() - '0/0' FROM pg_control_system(), pg_database
WHERE datname = current_database()
"""


def test_what_the_release_left_is_migrated_and_goes_back_to_the_files_that_it_kept(lab, tmp_path):
    with fleet(lab, tmp_path, *[1] * len(LEFT)) as services:
        services.set(timelock_waves=[len(LEFT)], timelock_quiet_seconds=1)
        kept = {one: _leave(lab, one, left) for one, left in zip(services.services, LEFT.values(), strict=True)}
        migrated = services.nodes[0]
        assert migrated.name not in services.migrate().changed
        services.assert_migrated()
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        services.assert_as_before()
        assert {one: one.nodes[0].config_path.read_text() for one in services.services} == kept


def _leave(lab, service, left: dict) -> str:
    """Make the service as it was left. Returns the configuration that it had first."""
    (node,) = service.nodes
    service.stop()
    own = {
        **holder_of("", os.getpid()), "uid": os.getuid(), "gid": os.getgid(), "lab": lab.layout.folder,
        "service": service.name, "password": service.settings.password, "port": node.port,
        "store_port": lab.postgres.port,
        **{f"timelock_{number}": url for number, url in enumerate(lab.settings.timelock_urls)},
    }  # fmt: skip
    with lab.postgres.connect(service.name) as session:
        identity = session.execute(IDENTITY).fetchone()
        own.update(zip(("system_identifier", "database_oid", "position"), identity, strict=True))
        session.execute(f"SET ROLE {service.name}; {Template(left['record']).substitute(own)}")
    ((column, bound),) = left["timestamp"].items()
    store = by_hand.store(lab, service.name)
    store.write_bound(bound)
    if column == by_hand.BACKUP:
        store.invalidate()
    # Each run has made the namespace. It is above every timestamp of it that is on record.
    by_hand.fast_forward(lab, service.name, LEFT["migrated"]["timestamp"][by_hand.BACKUP] + 1000)
    for what, file in left["files"].items():
        text = Template(file["text"]).substitute(own)
        digest = hashlib.sha256(text.encode()).hexdigest()
        own |= {what: text, f"sha256_{what}": digest, f"short_{what}": digest[:16]}
        path = node.config_path.with_name(Template(file["name"]).substitute(own))
        path.write_text(text)
        path.chmod(0o600)
    if "held" not in left["files"]:
        service.start()
        service.wait_healthy()
    return own["kept"]
