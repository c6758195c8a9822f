# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What others can write reaches the next run as the same text, through a real shell and Ansible's own parser."""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
from functools import cache
from unittest import mock

import pytest
from ansible import context
from ansible.cli.playbook import PlaybookCLI
from ansible.errors import AnsibleParserError
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.utils.vars import load_extra_vars
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.confirmation import parse_node_names
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.failed_services import (
    build_report_commands,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.instructions import (
    Instruction,
    StartByHand,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import (
    Limit,
    PlaybookCommand,
    Variable,
    format_command,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stored_command import read_command
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.command_line import (
    build_command_from_cli_args,
    build_playbook_command,
    format_command_hint,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from hypothesis import example, given, strategies as st

TAKE_OVER = "timelock_take_over_run"
RESUME = PlaybookCommand("resume.yml")
RUN_IDS = [
    "x$(touch M)", "{{ lookup('pipe', 'touch M') }}", "CHG 1234", "a timelock_lost=true", "{% if 1 %}x{% endif %}",
    "#jinja2:variable_start_string:'<',variable_end_string:'>'\n<1+1>", "'a'", "a\\x41", " a ", "a --limit b", "007",
]  # fmt: skip
PIECES = [*RUN_IDS, *" \t\n\0'\"\\`$;&|<>*?!~#=,:@-{}[]é\u2028😀", "{{", "}}", "{#", "$HOME", " -e ", "true", "a"]
TEXT = st.lists(st.sampled_from(PIECES) | st.characters(codec="utf-8"), max_size=6).map("".join)
HALF_A_CHARACTER = st.characters(categories=["Cs"])
"""A lone surrogate. JSON can store one, but Ansible takes none in a variable."""


@cache
def _parser():
    program = PlaybookCLI(["ansible-playbook"])
    program.init_parser()
    return program.parser


def paste(line):
    """Return the options that ansible-playbook has when a shell has run the ``line``, which must do nothing else."""
    assert line.isprintable(), "a screen would alter it"
    with tempfile.TemporaryDirectory() as folder:
        script = f"printf '%s\\0' {line[line.index('ansible-playbook ') :]}"
        shell = subprocess.run(["/bin/sh", "-c", script], capture_output=True, check=True, cwd=folder)
        assert os.listdir(folder) == []
    _program, *words = os.fsdecode(shell.stdout).split("\0")[:-1]
    return vars(_parser().parse_args(words))


def render(options):
    """Return the extra variables as the tasks of a run with these ``options`` get them."""
    with (
        mock.patch.object(context, "CLIARGS", options),
        mock.patch.object(load_extra_vars, "extra_vars", None, create=True),
        tempfile.TemporaryDirectory() as folder,
    ):
        loader = DataLoader()
        loader.set_basedir(folder)
        variables = load_extra_vars(loader)
        return Templar(loader, variables).template(variables)


@given(TEXT, st.lists(TEXT.map(str.strip).filter(bool), min_size=1, max_size=3), TEXT.filter(str.isprintable))
@example("{{ 1 + 1 }}", ["a,b", "{{ 2 }}"], "-x")
def test_each_part_of_a_command_arrives_as_it_is_also_after_it_was_stored(run_id, names, pattern):
    confirmed = Variable.of_names("timelock_confirmed_down", names)
    command = RESUME.with_options(Limit(f"{pattern}."), confirmed, Variable(TAKE_OVER, run_id))
    assert read_command(format_command(command)) == command
    assert command.get_names(confirmed.name) == names

    options = paste(build_command_from_cli_args(command, {}))
    variables = render(options)
    assert options["subset"] == f"{pattern}." and variables.keys() == {confirmed.name, TAKE_OVER}
    assert variables[TAKE_OVER] == run_id and parse_node_names(variables[confirmed.name]) == names


@given(TEXT)
@example("{{ 1 + 1 }}")
def test_text_stays_text_when_the_run_that_got_it_prints_a_command_in_turn(run_id):
    first = paste(build_command_from_cli_args(RESUME.with_options(Variable(TAKE_OVER, run_id)), {}))
    # A value that looks like a secret is not repeated.
    assert render(paste(build_command_from_cli_args(RESUME, first))) in ({TAKE_OVER: run_id}, {})


@pytest.mark.parametrize("given_as", ['timelock_report_dir="/{{ 1 + 1 }}"', '{"timelock_report_dir": "/{{ 1 + 1 }}"}'])
def test_a_template_that_the_operator_has_typed_is_repeated_as_a_template(given_as):
    line = build_command_from_cli_args(RESUME, {"extra_vars": [given_as]})
    assert render(paste(line)) == {"timelock_report_dir": "/2"}


@pytest.mark.parametrize("run_id", RUN_IDS)
def test_the_advice_and_each_command_of_the_status_take_over_the_lock_whatever_its_run_is_called(monkeypatch, run_id):
    monkeypatch.setattr(context, "CLIARGS", {})
    holder = {"run_id": run_id, "user": "ci", "host": "elsewhere", "since": "2026-01-01T00:00:00Z"}
    store = {"orders": {**fleets.invalidated(record=fleets.record(holder=holder)), "sessions": []}}
    plan = fleets.plan(fleets.nodes("held", "held"), store, fleets.LISTED, holder_gone=lambda _holder: False)
    text = "\n".join(fleet_status(plan, build_playbook_command)["lines"])

    commands = re.findall("(?m)^  (.*ansible-playbook .*)", text)
    advised = re.findall(r"""-e (?:'[^']*'|"'"|\S)+""", re.sub("(?m)^  .*ansible-playbook .*", "", text))
    assert commands and advised, text
    for line in (*commands, *(f"ansible-playbook resume.yml {option}" for option in advised)):
        assert render(paste(line)) == {TAKE_OVER: run_id}


def test_a_plain_value_is_printed_as_name_and_value():
    command = RESUME.with_options(Limit("orders"), Variable(TAKE_OVER, "20270101T000000Z-0a1b2c"), Variable("x", ""))
    assert format_command(command) == f"resume.yml --limit orders -e {TAKE_OVER}=20270101T000000Z-0a1b2c -e x="


@pytest.mark.parametrize(
    ("stored", "value"),
    [("'x=CHG 1234'", "CHG 1234"), ("'x={{ 1 + 1 }}'", "{{ 1 + 1 }}"), ("""'{"x": "/my tasks"}'""", "/my tasks")],
)
def test_what_an_earlier_release_has_stored_is_printed_as_the_text_that_it_meant(stored, value):
    assert render(paste(build_command_from_cli_args(read_command(f"resume.yml -e {stored}"), {}))) == {"x": value}


@given(TEXT, HALF_A_CHARACTER)
@example("", "\ud800")
def test_a_value_with_half_a_character_stops_the_next_run_and_never_arrives_altered(text, half):
    options = paste(build_command_from_cli_args(RESUME.with_options(Variable(TAKE_OVER, text + half)), {}))
    with pytest.raises(AnsibleParserError):
        render(options)


@given(st.lists(TEXT | HALF_A_CHARACTER, max_size=3).map("".join))
def test_no_stored_text_fails_the_reader_or_gets_past_the_shell(text):
    line = build_command_from_cli_args(read_command(f"resume.yml {text}"), {})
    if line.isprintable():
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["/bin/sh", "-c", f": {line}"], check=True, cwd=folder)
            assert os.listdir(folder) == []


def test_a_nodes_start_command_is_never_taken_for_a_playbook():
    start = StartByHand("abort.yml --limit other")
    hint, command = format_command_hint(start, "On its host")
    assert hint.startswith("On its host") and command == start.text
    assert build_report_commands([Instruction("On its host", start)], build_playbook_command)["command"] is None
