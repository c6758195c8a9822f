# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks refuse a start that is sure to fail while the service still serves. TimeLock speaks TLS here."""

from __future__ import annotations

import json
import shutil

import pytest

from lab.lab import Lab
from support.fleets.fleet import Fleet, fleet
from support.tls.tls_parts import Authority, trust_store, type_keytool_line


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    made = Lab.up(tmp_path_factory.mktemp("lab"), [], tls=True)
    yield made
    made.down()


def _trusting(path: object, **more: object) -> tuple[str, str]:
    return "-e", json.dumps({"timelock_client_ssl": {"trustStorePath": str(path)}, **more})


def _refused(services: Fleet, *arguments: str, **options: object) -> str:
    services.rest()
    (reason,) = services.refused(*arguments, **options).reasons
    services.load()
    return reason


@pytest.mark.long("faults")
@pytest.mark.refuses("timelock-tls")
def test_the_advice_on_keytools_default_store_leads_to_a_service_that_serves_with_it(lab, tmp_path):
    with fleet(lab, tmp_path / "fleet", 1) as services:
        (node,) = services.nodes
        default = trust_store(tmp_path / "trust.p12", lab.layout.trust_store)
        reason = _refused(services, *_trusting(default))
        assert "timelock-tls: " in reason and node.name in reason
        assert "timelock-tls" not in services.play("status.yml", *_trusting(default)).output

        type_keytool_line(reason)
        mended = tmp_path / "trust.jks"
        assert "trustStorePath" in reason and str(mended) in reason
        services.migrate(*_trusting(mended))
        services.assert_migrated()

        # A new list leaves the node its own trust store, whatever the inventory names.
        shutil.copyfile(default, mended)
        urls = list(lab.settings.timelock_urls)
        # A list without the leader would be refused for that too.
        del urls[lab.timelock.leader() - 1]
        shorter = _trusting(lab.layout.trust_store, timelock_server_urls=urls)
        reason = _refused(services, *shorter, playbook="server_list.yml", asked=(node.service.name,))
        assert "timelock-tls" in reason and str(mended) in reason


@pytest.mark.long("faults")
def test_a_node_that_was_switched_and_never_served_is_judged_by_the_file_that_it_would_get(lab, tmp_path):
    with fleet(lab, tmp_path / "fleet", 1) as services:
        wrong, also_wrong = (Authority(tmp_path, name).path for name in ("wrong", "also-wrong"))
        said = {"timelock_reach_unchecked": "it will be fine", "timelock_reverse_on_failure": False}
        assert "node-unhealthy" in services.play("migrate.yml", *_trusting(wrong, **said)).codes
        for store in (wrong, also_wrong):
            (reason,) = services.play("migrate.yml", *_trusting(store)).reasons
            assert "timelock-tls: " in reason and str(store) in reason
        services.migrate()
        services.assert_migrated()


@pytest.mark.long("faults")
def test_a_reason_lifts_each_prediction_of_a_failed_start_and_spares_the_node_no_trial(lab, tmp_path):
    with fleet(lab, tmp_path / "fleet", 1) as services:
        (service,), (node,) = services.services, services.nodes
        password = service.settings.password
        node.config_path.write_text(node.config_path.read_text().replace(password, "rotated"))
        lifted = {"timelock_accept_start_risk": "a hook mends it", "atlasdb_kvs_overrides": {"password": password}}
        run = services.play("plan.yml", *_trusting("/missing.jks", **lifted))
        accepted = " ".join(line for line in run.said() if "a hook mends it" in line)
        assert run.ok and "/missing.jks" in accepted and "password authentication failed" in accepted, run.tail


@pytest.mark.long("faults")
@pytest.mark.refuses("config-invalid")
def test_a_file_that_the_services_checker_rejects_stops_no_node_on_the_way_there_or_back(lab, tmp_path):
    def rejected(playbook: str, checker: str) -> str:
        before, process = services.look_at(service), node.process()
        services.set(atlasdb_validate_command=checker)
        run = services.play(playbook)
        assert not run.ok and "config-invalid" in run.codes and "stop" not in run.begun(), run.tail
        assert (services.look_at(service), node.process()) == (before, process)
        return "\n".join(run.verdict)

    with fleet(lab, tmp_path / "fleet", 1) as services:
        (service,), (node,) = services.services, services.nodes
        assert "timelockRuntime:" in rejected("migrate.yml", "sh -c '! grep timelockRuntime $0' %s")
        services.migrate("-e", json.dumps({"atlasdb_validate_command": "grep -q timelock: %s"}))
        rejected("reverse.yml", "grep -q timelock: %s")
        services.assert_migrated()
