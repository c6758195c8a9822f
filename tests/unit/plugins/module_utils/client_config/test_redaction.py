# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import time

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.redaction import mask, redact


@pytest.mark.parametrize(
    "line",
    [
        "dbPassword: hunter2",
        "dbPassword: 'hun''ter2 hunter2'",
        'dbPassword: "hun\\"ter2 hunter2"',
        "keyStorePassword: hunter2 # hunter2 was old",
        "  - client_secret: hunter2",
        '{"password":"hunter2","a":1}',
        "credentials: {username: hunter2, password: hunter2}",
        "{user: a, password: hunter2, more: hunter2}",
        "# password: hunter2",
        "api-key: hunter2",
        "accessToken=hunter2",
        "db_passwd = hunter2",
        "+  privateKey: hunter2",
        "url: https://bob:hunter2@db:5432/x",
        "url: https://bob:'hunter2@db:5432/x",
        "url: https://bob:p@ss/hunter2@db:5432/x",
        "url: https://bob:hunter2/p@ss@db:5432/x",
        "url: jdbc:oracle:thin:bob/hunter2@//db:1521/x",
        "dbPass: hunter2",
        "keystore_pass=hunter2",
        "Authorization: Bearer hunter2",
        "x: ${enc:hunter2}",
        "x: 'a ${enc:hunter2} b'",
        "x: ${enc:hunter2",
        "command: backup --password hunter2",
        "command: backup --password  'hunter2 hunter2' --host db",
        "command: 'backup -storepass hunter2,hunter2'",
        "command: [backup, --password, hunter2]",
        'command: ["backup","--password","hunter2"]',
        "# backup --db-password hunter2",
    ],
)
def test_no_secret_is_left_in_a_line(line):
    assert "hunter2" not in redact(line + "\n")
    assert "hunter2" not in redact(line)
    assert "hunter2" not in mask(line + "\n")


@pytest.mark.parametrize(
    "line",
    [
        "keyspace: orders",
        "keyValueService:",
        "keyStorePath: var/security/keyStore.jks",
        "keyStoreType: PEM",
        "trustStorePath: var/security/trustStore.jks",
        "servers: [http://tl1:8421/timelock/api]",
        "localServer: http://${ME}:3828",
        "url: jdbc:oracle:thin:@//db:1521/x",
        "contact: ops@example.org",
        "namespace: orders # the old one",
        "command: backup --host db -v",
        "command: [backup, --host, db]",
    ],
)
def test_what_a_reviewer_needs_to_see_stays(line):
    assert redact(line) == line
    assert mask(line) == line


@pytest.mark.parametrize(
    "piece",
    ["x", "-", "x.", '"', "'", "://", "://a:b@", "${enc:", "a: b, ", '"a":"b",', "a=", "-a ", "\\", "-----BEGIN "],
)
def test_a_long_line_takes_no_longer_than_many_short_ones(piece):
    line = f"certificate: {piece * 60_000}"
    began = time.process_time()
    redact(line)
    assert time.process_time() - began < 2


@pytest.mark.parametrize("prefix", ["", "+", "-", " "])
def test_a_secret_over_several_lines_is_hidden_whole(prefix):
    lines = ["a: 1", "privateKey: |", "  -----BEGIN", "", "  hunter2", "  -----END", "b: 2"]
    shown = redact("".join(f"{prefix}{line}\n" for line in lines))
    assert "hunter2" not in shown
    assert "BEGIN" not in shown
    assert f"{prefix}a: 1\n" in shown
    assert f"{prefix}b: 2\n" in shown


@pytest.mark.parametrize("sign", ["", "# "])
@pytest.mark.parametrize(
    "lines",
    [
        ["command:", "  - backup", "  - --password", "  - hunter2", "  - db"],
        ["command:", "- '--password'", "- 'hunter2'", "- db"],
        ["command: [", '  "--password",', "", '  "hunter2",', "  db ]"],
        ["command: >-", "  backup --password", "  hunter2", "b: db"],
        ["a: |", "  -----BEGIN RSA PRIVATE KEY-----", "  hunter2", "  -----END RSA PRIVATE KEY-----", "b: 2"],
    ],
)
def test_the_word_after_a_secret_option_and_a_private_key_are_hidden_also_in_the_next_line(lines, sign):
    shown = mask("".join(f"{sign}{line}\n" for line in lines))
    assert "hunter2" not in shown
    assert shown.endswith(f"{sign}{lines[-1]}\n")


@pytest.mark.parametrize(
    "text",
    [
        'password: "hun\nter2\n  hunter2"',
        "tokens:\n  one: hunter2\n  two: [hunter2, {x: hunter2}]",
        "tokens: [\nhunter2,\n{x: hunter2}\n]",
        "a: [\npassword: hunter2",
        "a: &shared hunter2\npassword: *shared",
        "a: &shared {user: bob, x: [hunter2]}\ncredentials: *shared",
        "a: &shared\n  x: hunter2\ncredentials:\n  <<: *shared",
        "tokens: &all\n  own: *all\n  x: hunter2",
    ],
)
def test_a_secret_is_hidden_over_lines_below_its_key_behind_an_alias_and_in_what_is_not_yaml(text):
    shown = mask(f"{text}\nb: 2\n")
    assert "ter2" not in shown and shown.endswith("\nb: 2\n")


@pytest.mark.parametrize("value", ["|\n#   hunter2", "\n# - hunter2", "|\n#\n#   x\n#   hunter2"])
@pytest.mark.parametrize("indent", ["", "  "])
def test_a_secret_over_several_lines_is_hidden_in_a_comment_too(value, indent):
    comment = f"# tokens: {value}\n# b: 2\n# c: 3\n".replace("#", f"{indent}#")
    shown = mask(f"a:\n  x: 1\n{comment}")
    assert "hunter2" not in shown
    assert shown.endswith(f"{indent}# b: 2\n{indent}# c: 3\n")


@pytest.mark.parametrize(
    "text",
    ["command:\n  - --ask-password\nport: 8080\n", "password:\r\nb: 2\r\n", "password: hunter2\n# The next.\nb: 2\n"],
)
def test_what_comes_after_a_secret_stays_and_so_do_a_null_and_line_endings(text):
    assert mask(text) == text.replace("hunter2", "********")
