# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What status tells to type can be pasted, however the collection was called."""

from __future__ import annotations

import pytest
from ansible import constants
from ansible.cli.arguments import option_helpers
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.command_line import command_as_called


@pytest.mark.parametrize(
    ("called", "do", "expected"),
    [
        (
            {"args": ("atlasdb.timelock.status",), "inventory": ("inventories/prod",)},
            "migrate.yml",
            "ansible-playbook -i inventories/prod atlasdb.timelock.migrate",
        ),
        (
            {"args": ("playbooks/status.yml",), "inventory": ("my hosts.yml",), "subset": "orders"},
            "migrate.yml",
            "ansible-playbook -i 'my hosts.yml' playbooks/migrate.yml --limit orders",
        ),
        (
            {"args": ("playbooks/status.yml",), "subset": "all"},
            "reverse.yml --limit orders-1 -e timelock_lost=true",
            "ansible-playbook playbooks/reverse.yml --limit orders-1 -e timelock_lost=true",
        ),
        (
            {"args": ("site.yml",), "extra_vars": ("password=secret", "@vault.yml")},
            "repair.yml",
            "ansible-playbook atlasdb.timelock.repair -e @vault.yml",
        ),
        ({"args": ("playbooks/status.yml",)}, "see kvs-unreachable", None),
        ({"args": ("playbooks/status.yml",)}, "nothing", None),
    ],
    ids=["installed", "a checkout", "its own limit", "a playbook of the user's", "a refusal", "nothing"],
)
def test_the_command_is_that_of_the_playbook_which_was_called(monkeypatch, tmp_path, called, do, expected):
    (tmp_path / "playbooks").mkdir()
    for name in ("migrate", "reverse", "repair"):
        (tmp_path / f"playbooks/{name}.yml").touch()
    monkeypatch.chdir(tmp_path)
    assert command_as_called(do, called) == expected


@pytest.mark.parametrize(
    "options",
    [
        "",
        "--user ops --private-key key --become --ask-become-pass --ask-vault-pass",
        "--connection local --ask-pass --become-method su --become-user app --vault-password-file a --vault-id b@c",
        "--connection-password-file a --become-password-file b",
    ],
)
def test_the_command_gets_into_hosts_and_vaults_as_the_call_did(options):
    parser = option_helpers.create_base_parser("ansible-playbook")
    for add in (option_helpers.add_connect_options, option_helpers.add_runas_options, option_helpers.add_vault_options):
        add(parser)
    command = command_as_called("migrate.yml", vars(parser.parse_args(options.split())))
    assert command.split() == ["ansible-playbook", *options.split(), "atlasdb.timelock.migrate"]


def test_the_configured_inventory_is_left_out_only_if_it_is_the_only_one(monkeypatch):
    monkeypatch.setattr(constants, "DEFAULT_HOST_LIST", ["/srv/hosts"])
    assert "-i" not in command_as_called("migrate.yml", {"inventory": ("/srv/hosts",)})
    assert "-i /srv/hosts -i /srv/more" in command_as_called("migrate.yml", {"inventory": ("/srv/hosts", "/srv/more")})


def test_a_migrate_yml_beside_the_users_own_playbook_is_not_taken_for_ours(tmp_path):
    (tmp_path / "migrate.yml").touch()
    assert command_as_called("migrate.yml", {"args": (str(tmp_path / "site.yml"),)}).endswith(
        " atlasdb.timelock.migrate"
    )
