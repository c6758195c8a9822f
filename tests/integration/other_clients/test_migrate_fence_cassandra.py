# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A handover with a fence on Cassandra: the sessions that the old login has are left, and may do nothing any more."""

from __future__ import annotations

from contextlib import closing

import pytest

from support.databases.fence_logins import as_superuser, for_a_fence, old_may_log_in
from support.databases.thrift_session import ThriftSession
from support.fleets.fleet import CASSANDRA, Fleet, fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]

pytestmark = pytest.mark.long("cassandra")

# A host of another client of the cluster, as the inventory says: its connections count as that one's.
ELSEWHERE = "127.0.77.1"


def _rights(services: Fleet) -> tuple:
    """Whether the old login may log in, and its rights by resource."""
    (service,) = services.services
    held = f"SELECT resource, permissions FROM system_auth.role_permissions WHERE role = '{service.name}'"
    rows = as_superuser(services.lab, service, held)
    rights = {row.resource: set(row.permissions) for row in rows if row.permissions}
    return old_may_log_in(services.lab, service), rights


@pytest.mark.refuses("fence-unsupported")
def test_a_hidden_client_s_sessions_are_worth_nothing_and_the_service_goes_forward_and_back(lab, tmp_path):
    cassandra_here.require()
    with fleet(lab, tmp_path, 1, stores=(CASSANDRA,)) as services:
        (service,), (node,) = services.services, services.nodes
        services.set(**for_a_fence(lab, service), timelock_quiet_seconds=1, timelock_kvs_known_clients=[ELSEWHERE])
        before = _rights(services), node.config_path.read_bytes()

        # No right can be taken from a superuser.
        as_superuser(lab, service, f'ALTER ROLE "{service.name}" WITH SUPERUSER = true')
        run = services.refused()
        assert any(": fence-unsupported: " in reason and "superuser" in reason for reason in run.reasons), run.tail
        as_superuser(lab, service, f'ALTER ROLE "{service.name}" WITH SUPERUSER = false')

        # Forward, with a client that nobody knows of.
        cluster, password = lab.cassandra[CASSANDRA], service.settings.password
        login = (cluster.addresses[0], cluster.thrift_port, service.name, password, service.name)
        with closing(ThriftSession(*login, source=ELSEWHERE)) as hidden:
            assert hidden.get(b"ts") is None
            assert "canary" not in services.migrate("--diff").output
            held = services.store(service)[1].to_bytes(8, "big")
            assert "permission" in hidden.get(b"ts") and "permission" in hidden.cas(b"ts", held, held)
        with pytest.raises(PermissionError, match="not permitted to log in"):
            ThriftSession(*login, source=ELSEWHERE)
        services.assert_migrated()
        assert _rights(services) == (False, {})
        assert f'username: "{service.name}_2"' in node.config_path.read_text()

        # And back.
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        assert (_rights(services), node.config_path.read_bytes()) == before
        services.assert_as_before()
