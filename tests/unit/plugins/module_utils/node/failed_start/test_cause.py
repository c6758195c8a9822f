# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.masking import MASK, secrets_in, secrets_in_environment
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.cause import excerpt


@pytest.mark.parametrize(
    ("configuration", "printed"),
    [
        ("dbPassword: hunter22   # since May", "hunter22"),
        ("dbPassword: 'it''s mine'", "it's mine"),
        ('keyStorePassword: "a\\"b\\u00e9cdef"', 'a"bécdef'),
        ("{dbLogin: orders, dbPassword: first-one, keyStorePassword: second-one}", "second-one"),
        ('{"dbPassword": "first-one", "port": 1, "keyStorePassword": "second-one"}', "second-one"),
        ("credentials:\n  username: orders\n  password: hunter22\n", "hunter22"),
        ("password: >-\n  folded-one\n", "folded-one"),
        ("shared: &pw hunter22\ndbPassword: *pw\n", "hunter22"),
        ("url: postgresql://orders:p%40ssword@db/orders", "p@ssword"),
        ("url: jdbc:postgresql://db/orders?password=hunter22&ssl=true", "hunter22"),
        ("dbPassword: p@ss/word", "p%40ss%2Fword"),
        ("dbPassword: abc", "abc"),
        ("java -Djavax.net.ssl.keyStorePassword=changeit -Xmx1g", "changeit"),
    ],
)
def test_a_secret_of_the_configuration_is_masked_however_a_log_shows_it(configuration, printed):
    assert excerpt(f"orders cannot use {printed} here", secrets_in(configuration)) == f"orders cannot use {MASK} here"


def test_a_secret_that_only_the_log_knows_is_masked_by_its_place():
    assert excerpt("https://me:unknown@proxy/\ntoken=unknown", set()) == f"https://me:{MASK}@proxy/ | token={MASK}"


def test_of_the_environment_only_paths_and_short_words_are_shown():
    environment = {"JAVA_HOME": "/usr/lib/jvm", "STAGE": "prod", "ID": "0123-4567", "DB_PW": "abc", "K": "/x9Z/qq+A"}
    line = excerpt(" ".join(environment.values()), secrets_in_environment(environment))
    assert line == f"/usr/lib/jvm prod {MASK} {MASK} {MASK}"


def test_the_cause_of_a_java_trace_is_not_pushed_out_by_its_frames_or_by_later_lines():
    frames = "".join(f"\tat com.example.Class.method(Class.java:{line})\n" for line in range(90))
    chatter = "".join(f"INFO closing {number}\n" for number in range(50))
    shown = excerpt(f"Caused by: PKIX path building failed\n{frames}\t... 12 more\n{chatter}", set()).split(" | ")
    assert shown == ["Caused by: PKIX path building failed", *(f"INFO closing {number}" for number in range(40, 50))]


def test_a_long_line_is_cut_after_its_secrets_are_masked_and_a_repeated_one_is_shown_once():
    shown = excerpt(f"{'x' * 195}hunter22-and-more{'y' * 9000}\n" + "again\n" * 30, {"hunter22-and-more"})
    assert len(shown) < 500 and "hunt" not in shown and shown.endswith("y | again")
