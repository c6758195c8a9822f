# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which words of a setting are hidden where another program repeats them."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.masking import mask_known_secrets
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.secret_words import (
    SecretLikelihood,
    find_secret_words,
)


@pytest.mark.parametrize(
    ("name", "value", "repeated"),
    [
        ("ansible_become_exe", "sshpass -p hunter sudo", "sshpass: hunter is wrong"),
        ("ansible_become_exe", "echo 'a hunter;2' | sudo -S", "a hunter;2"),
        ("ansible_become_flags", "-phunter2", "invalid option hunter2"),
        ("ansible_ssh_common_args", "-o ProxyCommand='hop hunter %h'", "Executing proxy command: exec hop hunter n1"),
        ("ansible_ssh_common_args", "-o ProxyCommand='ncat --proxy-auth a:hunter2 %h %p'", "refused: hunter2"),
        ("ansible_ssh_extra_args", "-oSetEnv=PIN=hunter2==", "Sending env PIN = hunter2=="),
        ("ansible_password", 'hunter"é', 'hunter\\"\\u00e9'),
        ("ANSIBLE_OF_A_SCRIPT", "hunter2", "no such stage: hunter2"),
        ("atlasdb_start_command", "/opt/start --pin hunter2", "bad pin hunter2"),
        ("atlasdb_health_url", "http://a:hunter%402@b/", "hunter@2"),
        ("atlasdb_health_headers", {"X-Pin": "hunter2"}, "hunter2"),
        ("atlasdb_kvs_overrides", {"password": "hunter"}, "hunter"),
        ("timelock_server_distribution", "https://b/t.tgz?v=1&sig=hunter2", "bad signature hunter2"),
        ("balancer", {"logins": ["hunter2"]}, "hunter2"),
    ],
)
def test_a_password_is_found_wherever_it_stands_in_a_value(name, value, repeated):
    assert "hunter" not in mask_known_secrets(repeated, find_secret_words(name, value))


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("atlasdb_start_command", "/opt/orders/bin/init.sh start --wait 60 -p /run/orders.pid"),
        ("atlasdb_kvs_overrides", {"host": "db1.example.org", "port": 5432}),
        ("ansible_become_flags", "-H -S -n"),
        ("timelock_accept_unproven", "Checked by Alice in INC-1234"),
        ("stage", "prod"),
    ],
)
def test_options_paths_and_addresses_stay_readable(name, value):
    assert find_secret_words(name, value) == {}


def test_a_variable_of_the_team_is_surely_a_secret_only_by_its_name():
    assert find_secret_words("release", "2026.10.1") == {"2026.10.1": SecretLikelihood.POSSIBLE}
    assert find_secret_words("token", "2026.10.1") == {"2026.10.1": SecretLikelihood.SURE}
