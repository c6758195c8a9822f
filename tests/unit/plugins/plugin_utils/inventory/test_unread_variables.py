# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run says which of the team's variables it does not read, and refuses to go without a fence or a hook."""

from __future__ import annotations

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.block import Block
from ansible.playbook.play import Play
from ansible.playbook.task import Task
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.task_variables import TaskVariables
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.unread_variables import (
    UnreadVariables,
    find_team_folders,
)
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.variable_origins import VariableOriginReader
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.checks.test_task_files import planned

FENCE, HOOK = "atlasdb_kvs_new_login", "atlasdb_before_stop_tasks"
LOGIN = {"username": "new", "password": "hunter22"}
OURS, ALL, BESIDE = "inventory/group_vars/orders.yml", "inventory/group_vars/all.yml", "site/group_vars/orders.yml"
VAULT = "$ANSIBLE_VAULT;1.1;AES256\n3132\n"


def write(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content if isinstance(content, str) else yaml.safe_dump(content))


@pytest.fixture
def check(tmp_path):
    """The safeguards and the warnings of a run on orders and users, without theirs, by a playbook in ``folder``."""

    def read(files, extra=None, folder="site", may_be_read_later=False, own_play=None):
        write(tmp_path, {"inventory/hosts": "[orders]\no1\n[users]\nu1\n[theirs]\nt1\n", **files})
        loader, sources = DataLoader(), [str(tmp_path / "inventory/hosts")]
        inventory = InventoryManager(loader, sources)
        manager = VariableManager(loader, inventory)
        manager._extra_vars = extra or {}
        play = Play.load({"hosts": "all"}, variable_manager=manager, loader=loader)
        read.variables = TaskVariables(HostVars(inventory, manager, loader), Task(block=Block(play=play)))
        origins = VariableOriginReader(play, loader, sources)
        unread = UnreadVariables(inventory.get_hosts("orders:users"), origins, read.variables)
        unread.check_folder(str(tmp_path / folder), may_be_read_later)
        unread.check_play(str(tmp_path / "site/site.yml"), own_play or {})
        unread.check_spelling()
        unread.check_run_options()
        unread.check_unreadable_files(inventory.get_hosts())
        assert "hunter22" not in f"{unread.safeguards} {unread.warnings}"
        return [(one.node, one.option) for one in unread.safeguards], "\n".join(unread.warnings)

    return read


@pytest.mark.parametrize(
    ("files", "option"),
    [
        ({BESIDE: {FENCE: LOGIN}}, FENCE),
        ({"site/host_vars/o1/hooks.yml": {HOOK: "/leave.yml"}}, HOOK),
        ({BESIDE: {HOOK: "/leave.yml"}, ALL: {HOOK: "/default.yml"}}, HOOK),
        ({BESIDE: {"login": LOGIN}, ALL: {FENCE: "{{ login | default({}) }}"}}, FENCE),
        ({OURS: {"atlasdb_kvs_newlogin": LOGIN}}, FENCE),
        ({OURS: {"atlasdb_kvs_newlogin": "{{ login }}"}, ALL: {FENCE: {}}}, FENCE),
        ({OURS: {"atlasdb_kvs_newlogin": LOGIN}, "inventory/group_vars/users.yml": {FENCE: LOGIN}}, FENCE),
        ({BESIDE: {"atlasdb_kvs_newlogin": LOGIN}}, FENCE),
        ({OURS: {"atlasdb_before_stop_task": f"/{HOOK}.yml"}}, HOOK),
    ],
)
def test_a_fence_or_hook_that_is_misplaced_or_misspelt_is_found_for_its_own_nodes(check, files, option):
    assert check(files)[0] == [("o1", option)]


@pytest.mark.parametrize(
    "files",
    [
        {BESIDE: {"atlasdb_stop_timeout": 9, "ansible_user": "a", "motd": 1}},
        {BESIDE: VAULT},
        {OURS: {"atlasdb_kvs_newlogin": LOGIN}, ALL: {FENCE: LOGIN}},
        {OURS: {"atlasdb_kvs_newlogin": LOGIN, FENCE: {}}},
        {OURS: {"atlasdb_kvs_login": "orders"}},
        {"inventory/group_vars/users.yml": {"timelock_waves": [2]}},
        {"inventory/host_vars/localhost.yml": {"timelock_ca_path": "/a"}},
    ],
)
def test_any_other_unread_variable_is_only_warned_of(check, tmp_path, files, snapshot):
    safeguards, warnings = check(files)
    assert not safeguards and warnings.replace(str(tmp_path), "DIR") == snapshot


@pytest.mark.parametrize(
    ("files", "call"),
    [
        ({BESIDE: {FENCE: LOGIN}, OURS: {FENCE: LOGIN}}, {}),
        ({BESIDE: {HOOK: "/default.yml"}, "inventory/host_vars/o1.yml": {HOOK: "/leave.yml"}}, {}),
        ({BESIDE: {HOOK: "/leave.yml"}}, {"extra": {HOOK: ""}}),
        ({OURS: {FENCE: LOGIN}}, {"folder": "inventory"}),
        ({"site/group_vars/theirs.yml": {FENCE: LOGIN, "atlasdb_kvs_newlogin": LOGIN}}, {}),
    ],
)
def test_nothing_is_said_of_a_folder_that_would_change_nothing(check, files, call):
    assert check(files, **call) == ([], "")


@pytest.mark.parametrize(
    ("play", "files", "is_warned_of"),
    [
        ({"vars": {FENCE: LOGIN, "motd": 1}}, {}, True),
        ({"vars_files": ["{{ gone }}.yml", "login.yml"]}, {"site/login.yml": {FENCE: LOGIN}}, True),
        ({"vars": {FENCE: LOGIN}}, {OURS: {FENCE: LOGIN}}, False),
        ({"vars": {FENCE: LOGIN}, "tasks": [{"import_role": {"name": "atlasdb.timelock.timelock"}}]}, {}, False),
    ],
)
def test_an_option_of_another_play_is_warned_of_unless_it_is_used(check, play, files, is_warned_of):
    safeguards, warnings = check(files, own_play=play)
    assert not safeguards and (FENCE in warnings) == is_warned_of


def test_a_folder_that_a_later_play_of_the_team_reads_is_only_warned_of(check):
    safeguards, warnings = check({BESIDE: {HOOK: "/leave.yml"}}, may_be_read_later=True)
    assert not safeguards and HOOK in warnings


@pytest.mark.parametrize("content", [VAULT, "password: [hunter22", "- hunter22"], ids=["vault", "no YAML", "a list"])
def test_a_host_outside_the_run_is_read_without_its_unreadable_file(check, content):
    hosts = "[orders]\no1\n[users]\n[theirs]\nt1 atlasdb_service_name=theirs\n"
    _safeguards, warnings = check({"inventory/group_vars/theirs.yml": content, "inventory/hosts": hosts})
    assert "theirs" in warnings
    assert check.variables["t1"]["atlasdb_service_name"] == "theirs"


def test_the_teams_folders_are_those_on_the_way_to_the_import_or_else_the_working_directory(tmp_path, monkeypatch):
    site = [{"import_playbook": "web/all.yml"}, {"ansible.builtin.import_playbook": "db/move.yml"}]
    ours = "atlasdb.timelock.migrate"
    write(tmp_path, {"site.yml": site, "web/all.yml": [{"hosts": "all"}], "db/move.yml": [{"import_playbook": ours}]})
    monkeypatch.chdir(tmp_path)
    plays = [(str(tmp_path / "web/all.yml"), {"hosts": "all"})]
    assert find_team_folders(["site.yml"], DataLoader()) == ([str(tmp_path), str(tmp_path / "db")], plays)
    assert find_team_folders([ours], DataLoader()) == ([str(tmp_path)], [])


UNREAD = {"unread_safeguards": {HOOK: {"found": "It is misspelt.", "do": "Rename it."}}}


def test_the_plan_refuses_to_begin_without_a_safeguard_and_recommends_no_migration():
    nodes = [{**fleets.node(number), **UNREAD} for number in (1, 2, 3)]
    plan = fleets.plan_fleet(nodes, {"orders": fleets.store()}, fleets.TIMELOCK, fleets.settings())["services"]
    assert fleets.codes(plan["orders"]) == fleets.codes(plan["orders"]["next"]) == ["inventory-vars-invalid"]


@pytest.mark.parametrize("way_out", ["resume", None])
def test_an_unread_safeguard_keeps_no_service_down(way_out):
    assert planned({}, way_out, **UNREAD).todo == "migrate"
