# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a fleet's own template renders, held to the rules of an edited file."""

from __future__ import annotations

import json
import re
from pathlib import Path

import jinja2
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.templated import (
    templated,
    without_comments,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import TimelockBlock
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

TIMELOCK = TimelockBlock(["https://tl-1:8421"], {"trust_store_path": "/etc/trust.jks"})
KVS = """\
  keyValueService:
    type: relational
    ddl: {type: postgres}
    connection: {type: postgres, host: db, port: 5432, dbName: orders, dbLogin: orders, dbPassword: s3cret}
"""
OLD = f"""\
atlasdb:
{KVS}  leader: {{quorumSize: 1, leaders: ['https://orders-1:8080'], localServer: 'https://orders-1:8080'}}
"""
SERVERS = "{servers: ['https://tl-1:8421'], sslConfiguration: {trustStorePath: /etc/trust.jks}}"
NEW = f"""\
# rendered by the fleet's own template
threads: 8
atlasdb:
  namespace: orders
  timelock: {{}}
{KVS}atlasdb-runtime:
  timelockRuntime:
    serversList: {SERVERS}
"""


def render(text, runtime=None):
    before = read_config(OLD, runtime, version="0.905.0")
    return templated(before, OLD, text, runtime, version="0.905.0", timelock=TIMELOCK)


def test_what_a_template_renders_is_the_new_file_as_it_is_and_the_difference_is_shown_without_secrets():
    new = render(NEW)
    assert (new.install_text, new.runtime_text, new.changed_files) == (NEW, None, ["install"])
    assert "+threads: 8" in new.diff_redacted and "-  leader:" in new.diff_redacted
    assert "s3cret" not in new.diff_redacted


def test_a_runtime_file_of_its_own_is_edited():
    runtime = "atlasdb-runtime:\n  timestampClient: {enableTimestampBatching: true}\n"
    new = render(NEW.partition("atlasdb-runtime:")[0], runtime)
    assert new.changed_files == ["install", "runtime"]
    assert "timelockRuntime" in new.runtime_text and "https://tl-1:8421" in new.diff_redacted


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("  namespace: orders\n", ""),
        ("  timelock: {}\n", ""),
        ("  timelock: {}\n", "  timelock: {}\n  leader: {leaders: [a]}\n"),
        ("namespace: orders", "namespace: users"),
        ("tl-1:8421", "tl-9:8421"),
        ("/etc/trust.jks", "/tmp/other.jks"),
        ("host: db", "host: db2"),
        ("s3cret", "another"),
        ("atlasdb:\n", "atlasdb: [\n"),
    ],
)
def test_what_is_not_this_service_on_timelock_is_refused(old, new, snapshot):
    refusal = refused(render, NEW.replace(old, new, 1))
    assert refusal.code == "config-template"
    assert refusal.found.partition("YAML: ")[0] == snapshot  # The rest is the parser's.
    assert "s3cret" not in str(refusal) and "another" not in refusal.found


def test_a_template_that_changes_the_service_s_login_is_refused_whoever_the_collection_is():
    about = {"version": "0.905.0", "overrides": {"user": "dba", "password": "p"}}
    with pytest.raises(Refusal, match="config-template: .*service_user .*other"):
        changed = NEW.replace("dbLogin: orders", "dbLogin: other")
        templated(read_config(OLD, **about), OLD, changed, None, timelock=TIMELOCK, **about)


PAGE = (Path(__file__).parents[5] / "docs/setups/templates.md").read_text(encoding="utf-8")
(PLAIN,) = re.findall(r"^```jinja\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)
WITH_RUNTIME = PLAIN.replace("  timelock:\n", "  timelock: {}\natlasdb-runtime:\n  timelockRuntime:\n")
RUNTIME = "atlasdb-runtime:\n  timestampClient: {enableTimestampBatching: true}\n"


@pytest.mark.parametrize(
    ("template", "old", "runtime"),
    [
        (PLAIN, OLD, None),
        (WITH_RUNTIME, OLD + RUNTIME, None),
        (WITH_RUNTIME.partition("atlasdb-runtime:")[0], OLD, RUNTIME),
    ],
)
def test_the_templates_of_the_manual_are_accepted(template, old, runtime):
    variables = {"timelock_server_urls": TIMELOCK.servers, "timelock_client_ssl": {"trustStorePath": "/etc/trust.jks"}}
    environment = jinja2.Environment(keep_trailing_newline=True, undefined=jinja2.StrictUndefined)
    environment.filters["to_json"] = json.dumps
    text = environment.from_string(template.replace("  keyValueService:\n    # as it was\n", KVS)).render(variables)
    before = read_config(old, runtime, version="0.905.0")
    assert templated(before, old, text, runtime, version="0.905.0", timelock=TIMELOCK).install_text == text


def test_only_comments_are_left_out_of_what_a_plan_file_is_held_to():
    text = "# at noon\na: 'x # y'  # z\nb: [c#d, {e: f}] # g\nh: |\n  # i\nj: k\n# l"
    assert without_comments(text) == "\na: 'x # y'  \nb: [c#d, {e: f}] \nh: |\n  # i\nj: k\n"
