# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What status tells to type can be pasted, however the collection was called."""

from __future__ import annotations

import functools
import json
import re
import shlex
import subprocess
import sys

import pytest
from ansible import constants, context
from ansible.cli.arguments import option_helpers
from ansible.cli.playbook import PlaybookCLI
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.splitter import parse_kv
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import ShownCommands
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import PlaybookCommand, Variable
from ansible_collections.atlasdb.timelock.plugins.module_utils.stored_command import read_command
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.command_line import (
    build_ad_hoc_command,
    build_command_from_cli_args,
    build_playbook_command,
    describe_omitted_options,
    describe_options_to_add,
    find_invoked_playbook,
    format_command_hint,
    list_plan_file_options,
)
from hypothesis import given, strategies as st

MIGRATE = PlaybookCommand("migrate.yml")
RESUME = PlaybookCommand("resume.yml")
STATUS = PlaybookCommand("status.yml")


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
    ],
    ids=["installed", "a checkout", "its own limit", "a playbook of the user's"],
)
def test_the_command_is_that_of_the_playbook_which_was_called(monkeypatch, tmp_path, called, do, expected):
    (tmp_path / "playbooks").mkdir()
    for name in ("migrate", "reverse", "repair"):
        (tmp_path / f"playbooks/{name}.yml").touch()
    monkeypatch.chdir(tmp_path)
    assert build_command_from_cli_args(read_command(do), called) == expected


@pytest.mark.parametrize(
    "options",
    [
        "",
        "--private-key key --user ops --become --ask-become-pass --ask-vault-password",
        "--connection local --ask-pass --become-method su --become-user app --vault-id b@c --vault-password-file a",
        "--connection-password-file a --become-password-file b",
    ],
)
def test_the_command_gets_into_hosts_and_vaults_as_the_call_did(options):
    parser = option_helpers.create_base_parser("ansible-playbook")
    for add in (option_helpers.add_connect_options, option_helpers.add_runas_options, option_helpers.add_vault_options):
        add(parser)
    command = build_command_from_cli_args(MIGRATE, vars(parser.parse_args(options.split())))
    assert command.split() == ["ansible-playbook", *options.split(), "atlasdb.timelock.migrate"]


def test_the_configured_inventory_is_left_out_only_if_it_is_the_only_one(monkeypatch):
    monkeypatch.setattr(constants, "DEFAULT_HOST_LIST", ["/srv/hosts"])
    assert "-i" not in build_command_from_cli_args(MIGRATE, {"inventory": ("/srv/hosts",)})
    assert "-i /srv/hosts -i /srv/more" in build_command_from_cli_args(
        MIGRATE, {"inventory": ("/srv/hosts", "/srv/more")}
    )


def test_a_migrate_yml_beside_the_users_own_playbook_is_not_taken_for_ours(tmp_path):
    (tmp_path / "migrate.yml").touch()
    assert build_command_from_cli_args(MIGRATE, {"args": (str(tmp_path / "site.yml"),)}).endswith(
        " atlasdb.timelock.migrate"
    )


SECRET = "hunter2"
TEXT = st.text("ab1 -'\"$`\\;&*!#(é", min_size=1, max_size=8)
PUBLIC_SSH = [
    "-o ProxyJump=ops@jump:2222", "-oProxyJump=jump", "-C", "-F 'my config' -o PasswordAuthentication=no",
    '-o ProxyCommand="ssh -W %h:%p -q ops@jump"', "-o 'ProxyCommand ssh -i key jump -W %h:%p'",
    "-o ProxyCommand='nc -X 5 -x socks:1080 %h %p'", "-o ProxyCommand='ssh jump nc %h %p'",
]  # fmt: skip
SECRET_SSH = [
    f"-o ProxyCommand='sshpass -p {SECRET} ssh -W %h:%p jump'", f"-oSetEnv=A={SECRET}", f"-o 'setenv A={SECRET}'",
    f"-o ProxyCommand='ncat --proxy-auth a:{SECRET} %h %p'", f"-o ProxyCommand='ssh jump hop {SECRET} %h'",
    f"-o ProxyCommand='ssh -W %h:%p -oSetEnv=A={SECRET} jump'", f"-J ssh://a:{SECRET}@jump", f"-o 'A {SECRET}",
    f"-o ProxyCommand='ssh -W %h:%p $(open {SECRET})'",
]  # fmt: skip
PUBLIC_VARIABLES = st.fixed_dictionaries(
    {},
    optional={
        "timelock_accept_unproven": TEXT | st.just("two\nlines"),
        "atlasdb_start_timeout": st.integers(1, 999) | st.just("600"),
        "timelock_waves": st.lists(st.integers(1, 9) | st.just("50%")),
        "timelock_side_by_side": st.booleans(),
        "ansible_user": TEXT,
        "ansible_ssh_common_args": st.sampled_from(PUBLIC_SSH),
        "use_bastion": st.just("true"),
    },
)
SECRET_VARIABLES = st.fixed_dictionaries(
    {},
    optional={
        **dict.fromkeys(
            ("x", "ansible_become_pass", "ansible_password", "timelock_server_keystore_password"), st.just(SECRET)
        ),
        "atlasdb_kvs_overrides": st.just({"user": SECRET}),
        "ansible_become_exe": st.just(f"sshpass -p {SECRET} sudo"),
        "ansible_python_interpreter": st.just(f"env PIN={SECRET} python3"),
        "atlasdb_start_command": st.just(f"start {SECRET}"),
        "atlasdb_health_url": st.sampled_from([f"http://a:{SECRET}@b/", f"http://b/?k={SECRET}"]),
        "timelock_server_urls": st.just([f"https://{SECRET}@b"]),
        "ansible_ssh_extra_args": st.sampled_from(SECRET_SSH),
    },
)
OPTIONS = st.fixed_dictionaries(
    {},
    optional={
        **dict.fromkeys(("--user", "--private-key", "--become-user", "--vault-id", "--limit", "--inventory"), TEXT),
        **dict.fromkeys(("--vault-password-file", "--module-path", "--connection", "--become-method"), TEXT),
        **dict.fromkeys(("--forks", "--timeout"), st.integers(1, 99)),
        **dict.fromkeys(("-b", "-K", "-k", "--force-handlers"), st.none()),
        **dict.fromkeys(
            ("--ssh-common-args", "--ssh-extra-args", "--scp-extra-args", "--sftp-extra-args"),
            st.sampled_from(PUBLIC_SSH) | st.sampled_from(SECRET_SSH),
        ),
    },
).filter(lambda options: "--" not in options.values())


@functools.cache
def _playbook_cli() -> PlaybookCLI:
    cli = PlaybookCLI(["ansible-playbook"])
    cli.init_parser()
    return cli


def parsed(arguments: list[str]) -> dict:
    """What ansible-playbook makes of its arguments."""
    cli = _playbook_cli()
    return vars(cli.post_process_args(cli.parser.parse_args(arguments)))


def variables_of(called: dict) -> dict:
    each = (DataLoader().load(one) if one[:1] == "{" else parse_kv(one) for one in called["extra_vars"])
    return {name: value for one in each for name, value in one.items()}


def as_extra_variables(variables: dict, as_pairs: bool) -> list[str]:
    is_simple = all(isinstance(value, str) and not set(value) & set("'\"\\\n") for value in variables.values())
    pairs = " ".join(f"{name}='{value}'" for name, value in variables.items())
    return ["-e", pairs if as_pairs and is_simple else json.dumps(variables)]


@given(OPTIONS, PUBLIC_VARIABLES, PUBLIC_VARIABLES, SECRET_VARIABLES, st.booleans())
def test_a_shell_gives_ansible_the_options_of_the_call_again_but_for_secrets_which_are_named(
    options, first, second, secrets, as_pairs
):
    arguments = [option if value is None else f"{option}={value}" for option, value in options.items()]
    arguments += as_extra_variables(first, as_pairs)
    arguments += as_extra_variables({**second, **secrets, "timelock_lost": "true"}, as_pairs)
    called = parsed([*arguments, "atlasdb.timelock.reverse"])

    command, to_add = build_command_from_cli_args(MIGRATE, called), describe_omitted_options(called)

    assert SECRET not in command + to_add and command.isprintable()
    words = subprocess.run(["/bin/sh", "-c", f"printf '%s\\0' {command}"], capture_output=True, text=True, check=True)
    again = parsed(words.stdout.split("\0")[1:-1])
    hidden = [option for option, value in options.items() if value in SECRET_SSH]
    assert set(re.findall(r"-e \w+|--[\w-]+", to_add)) == {*hidden, *(f"-e {name}" for name in secrets)}
    differing = {key for key in called if called[key] != again[key]} - {"extra_vars", "args"}
    assert differing == {option[2:].replace("-", "_") for option in hidden}
    public = {name: value for name, value in variables_of(called).items() if name in {**first, **second}}
    assert variables_of(again) == public


@pytest.mark.parametrize(
    ("options", "to_add"),
    [
        (f"-e 'password=my {SECRET}'", "-e"),
        (f"-e '{{password:{SECRET}}}'", "-e"),
        ("-e @/dev/fd/63", "-e"),
        ("-i /dev/fd/63", "-i"),
        ("--vault-password-file /dev/fd/63 -e pin=1234", "--vault-password-file, -e pin"),
    ],
)
def test_the_line_above_a_command_says_what_to_add_to_it(monkeypatch, options, to_add):
    monkeypatch.setattr(context, "CLIARGS", parsed([*shlex.split(options), "atlasdb.timelock.migrate"]))
    hint, command = format_command_hint(STATUS, "To see")
    assert re.fullmatch(f"To see[^-]* {to_add} [^-]*", hint) and command == "ansible-playbook atlasdb.timelock.status"


def test_a_plan_file_is_kept_only_for_the_playbooks_that_are_not_held_to_it():
    called = {"extra_vars": ("timelock_plan_file=plan.json",)}
    kept = [
        name
        for name in ("resume", "abort", "migrate")
        if "plan.json" in build_command_from_cli_args(PlaybookCommand(f"{name}.yml"), called)
    ]
    assert kept == ["resume", "abort"]


def test_a_migration_that_has_not_begun_is_held_to_the_plan_file_of_the_call(monkeypatch):
    monkeypatch.setattr(context, "CLIARGS", {"extra_vars": ("@a.yml", "timelock_plan_file='my plan.json' b=c")})
    assert list_plan_file_options("migrate.yml") == [Variable("timelock_plan_file", "my plan.json")]
    assert list_plan_file_options("reverse.yml") == []


def variables_in_new_shell(command: str) -> dict[str, str]:
    """The environment that the command's program gets."""
    assignments = command.partition("ansible-playbook ")[0]
    shown = subprocess.run(["/bin/sh", "-c", f"{assignments}/usr/bin/env"], env={}, capture_output=True, check=True)
    found = dict(line.split("=", 1) for line in shown.stdout.decode().splitlines())
    return {name: value for name, value in found.items() if name not in ("PWD", "SHLVL", "_")}


CHOOSING = {
    "ANSIBLE_CONFIG": "my env/chosen.cfg", "KUBECONFIG": "a.conf:b.conf", "ANSIBLE_INVENTORY": "prod.yml,$more",
    "ANSIBLE_VAULT_PASSWORD_FILE": "~/vault", "ANSIBLE_VAULT_IDENTITY_LIST": "prod@~/a, dev@prompt",
    "ANSIBLE_COLLECTIONS_PATH": "a:b", "ANSIBLE_REMOTE_USER": "ops", "ANSIBLE_TASK_TIMEOUT": "10",
    "ANSIBLE_ASK_VAULT_PASS": "True", "ANSIBLE_SSH_ARGS": "-F 'prod config'", "ANSIBLE_SUDO_USER": "app",
    "ANSIBLE_REMOTE_TMP": "~/tmp",
}  # fmt: skip
SECRET_SETTINGS = {
    "ANSIBLE_BECOME_PASS": SECRET, "ANSIBLE_PRIVATE_KEY": SECRET, "ANSIBLE_BECOME_EXE": f"sshpass -p {SECRET} sudo",
    "ANSIBLE_CACHE_PLUGIN_CONNECTION": f"cache:6379:0:{SECRET}", "ANSIBLE_OF_A_SCRIPT": SECRET,
    "ANSIBLE_SSH_COMMON_ARGS": SECRET_SSH[0], "ANSIBLE_BECOME_PASSWORD_FILE": "/dev/fd/63",
}  # fmt: skip


def test_a_new_shell_gets_the_variables_that_ansible_has_read_but_for_secrets_which_are_named(monkeypatch):
    others = {"ANSIBLE_FORCE_COLOR": "1", "ANSIBLE_STDOUT_CALLBACK": "json", "EDITOR": "vi", "OTHER": "a"}
    for name, value in {**CHOOSING, **SECRET_SETTINGS, **others}.items():
        monkeypatch.setenv(name, value)
    assert variables_in_new_shell(build_command_from_cli_args(RESUME, {})) == CHOOSING
    assert re.findall(r"[A-Z]+_\w+", describe_omitted_options({})) == sorted(SECRET_SETTINGS)
    assert "ANSIBLE_CONFIG='my env/chosen.cfg' " in build_ad_hoc_command("jump", "true")


def test_so_it_gets_those_that_an_inventory_plugin_or_a_path_in_the_configuration_has_read(monkeypatch, tmp_path):
    (tmp_path / "ansible.cfg").write_text("[defaults]\ninventory = $HOME/${STAGE}/hosts\n# log_path = $OTHER\n")
    monkeypatch.setattr(constants, "CONFIG_FILE", str(tmp_path / "ansible.cfg"))
    options = {"profile": {"env": [{"name": "CLOUD_PROFILE"}]}, "token": {"env": [{"name": "CLOUD_TOKEN"}]}}
    constants.config.initialize_plugin_configuration_definitions("inventory", "cloud", options)
    for name in ("STAGE", "OTHER", "CLOUD_PROFILE", "CLOUD_TOKEN"):
        monkeypatch.setenv(name, "prod")
    assert variables_in_new_shell(build_command_from_cli_args(RESUME, {})) == {
        "CLOUD_PROFILE": "prod",
        "STAGE": "prod",
    }
    assert re.findall(r"[A-Z]{2}\w+", describe_omitted_options({})) == ["CLOUD_TOKEN"]


def test_collections_and_plugins_beside_a_teams_playbook_are_found_without_that_playbook(monkeypatch, tmp_path):
    for folder in ("team/collections", "team/filter_plugins", "team/roles", "installed"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "team/site.yml").touch()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(constants, "COLLECTIONS_PATHS", ["installed", "absent"])
    monkeypatch.setattr(constants, "DEFAULT_FILTER_PLUGIN_PATH", [])
    assert variables_in_new_shell(build_command_from_cli_args(RESUME, {"args": ("team/site.yml",)})) == {
        "ANSIBLE_COLLECTIONS_PATH": "team/collections:installed",
        "ANSIBLE_FILTER_PLUGINS": "team/filter_plugins",
    }


def test_a_program_that_is_not_the_one_in_the_path_is_named_with_its_folder(monkeypatch):
    monkeypatch.setattr(sys, "argv", ["venv/bin/ansible-playbook"])
    assert build_command_from_cli_args(RESUME, {}) == "venv/bin/ansible-playbook atlasdb.timelock.resume"


@pytest.mark.parametrize(
    ("options", "repeated"),
    [
        ("--check --diff -vv --step", ""),
        ("--skip-tags slow --skip-tags page", " --skip-tags page,slow"),
        ("--tags timelock", " --tags all,never"),
        ("--tags all,drain", " --tags all,drain"),
        ("--tags untagged", " --tags untagged"),
        ("--tags all --skip-tags untagged", ""),
    ],
)
def test_tags_select_the_same_tasks_of_a_hook_and_the_whole_of_the_printed_playbook(monkeypatch, options, repeated):
    monkeypatch.setenv("ANSIBLE_RUN_TAGS", "timelock")
    command = build_command_from_cli_args(RESUME, parsed([*options.split(), "site.yml"]))
    assert command == f"ansible-playbook atlasdb.timelock.resume{repeated}"


def test_no_playbook_of_the_team_is_printed_with_other_tags_than_it_was_called_with(monkeypatch, tmp_path):
    for name in ("migrate.yml", "resume.yml"):
        (tmp_path / name).touch()
    monkeypatch.chdir(tmp_path)
    called = parsed(["migrate.yml", "--tags", "timelock"])
    assert build_command_from_cli_args(MIGRATE, called) == "ansible-playbook migrate.yml --tags timelock"
    assert build_command_from_cli_args(RESUME, called) == "ansible-playbook atlasdb.timelock.resume --tags all,never"


def test_lines_say_what_to_add_only_if_they_have_a_command(monkeypatch):
    monkeypatch.setattr(context, "CLIARGS", {"extra_vars": ("token=hunter2",)})
    commands = ShownCommands(build_playbook_command, describe_options_to_add())
    assert commands.remind_of_options() == []
    assert commands.command_for(RESUME)
    (reminder,) = commands.remind_of_options()
    assert "-e token" in reminder and "hunter2" not in reminder


@pytest.mark.parametrize(
    ("called", "playbook"),
    [("atlasdb.timelock.abort", "abort.yml"), ("playbooks/abort.yml", "abort.yml"), ("site.yml", None)],
    ids=["installed", "a checkout", "a playbook of the user's"],
)
def test_a_playbook_of_the_collection_is_known_by_its_name_and_by_its_path(monkeypatch, called, playbook):
    monkeypatch.setattr(context, "CLIARGS", {"args": (called,)})
    assert find_invoked_playbook() == playbook
