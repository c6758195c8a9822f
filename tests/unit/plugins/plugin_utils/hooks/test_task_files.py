# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Task files of a service are refused where Ansible could not load or evaluate them, and nowhere else."""

from __future__ import annotations

import re

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.play import Play
from ansible.template import Templar
from ansible.vars.manager import VariableManager
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import NOTE, REFUSAL, UNCHECKED
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.hooks.task_files import HOOK_PAIR, try_task_files

NOTHING = [{"ansible.builtin.meta": "noop"}]
FINE = []


def of_kind(kind, findings):
    return [finding.found for finding in findings if finding.kind is kind]


@pytest.fixture
def refuse(tmp_path):
    """Looks at a task file with the given tasks, in the folder of the given name."""
    for role in ("asking", "balancer"):
        (tmp_path / "roles" / role / "tasks").mkdir(parents=True)
        (tmp_path / "roles" / role / "tasks/main.yml").write_text(yaml.safe_dump(NOTHING))
    files = {
        "defaults/main.yml": {"pool": "web"},
        "tasks/leave.yml": [{"include_tasks": "{{ role_path }}/tasks/say.yml"}, {"include_tasks": "say.yml"}],
        "handlers/main.yml": [{"name": "Reload", "listen": "pool changed", "debug": {}}],
        "tasks/say.yml": [{"debug": {"msg": "{{ pool }} {{ weight }}"}}],
    }
    for name, content in files.items():
        (tmp_path / "roles/balancer" / name).parent.mkdir(exist_ok=True)
        (tmp_path / "roles/balancer" / name).write_text(yaml.safe_dump(content))
    loader = DataLoader()
    loader.set_basedir(str(tmp_path))
    manager = VariableManager(loader, InventoryManager(loader, ["localhost,"]))
    play = Play.load({"hosts": "localhost", "roles": ["asking"]}, variable_manager=manager, loader=loader)
    task = play.roles[0].get_task_blocks()[0].block[0]

    def look(tasks, folder="tasks", **variables):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "beside.yml").write_text(yaml.safe_dump(NOTHING))
        told = [{"ansible.builtin.include_tasks": "{{ wanted }}.yml"}]
        (tmp_path / folder / "told.yml").write_text(yaml.safe_dump(told))
        file = tmp_path / folder / "leave.yml"
        file.write_text(yaml.safe_dump(tasks))
        variables["atlasdb_before_stop_tasks"] = str(file)
        return try_task_files(variables, Templar(loader, variables), task, loader)

    return look


TEMPLATES = [
    {"ansible.builtin.include_role": {"name": "balancer", "tasks_from": "{{ kind }}.yml"}},
    {"ansible.builtin.include_role": {"name": "{{ 'balancer' if kind == 'main' else kind }}"}},
    {"ansible.builtin.include_tasks": "{% if kind is match('main') %}beside{% else %}{{ kind }}{% endif %}.yml"},
    {"ansible.builtin.include_tasks": "{{ item }}.yml", "loop": ["beside", "{{ kind | replace('main', 'beside') }}"]},
    {"ansible.builtin.include_tasks": "told.yml", "vars": {"wanted": "{{ kind | replace('main', 'beside') }}"}},
]


@pytest.mark.parametrize("task", TEMPLATES)
def test_a_name_that_is_a_template_is_looked_for_as_it_is_on_the_node_unless_it_hangs_on_an_earlier_task(refuse, task):
    assert refuse([task], kind="main") == FINE
    with pytest.raises(Refusal, match="missing"):
        refuse([task], "others", kind="missing")
    (said,) = of_kind(UNCHECKED, refuse([{"set_fact": {"kind": "main"}}, task], "later"))
    assert said.startswith("atlasdb_before_stop_tasks") and "{{" in said


def test_a_folder_may_have_an_equals_sign_in_its_name(refuse):
    """As those of Jenkins have, for each job of a matrix."""
    refuse([{"ansible.builtin.import_tasks": "beside.yml"}], "label=linux")


@pytest.mark.parametrize(
    "task",
    [
        {"ansible.builtin.include_role": {"name": "balancer", "tasks_from": "missing.yml"}},
        {"ansible.builtin.include_role": {"name": "missing"}},
        {"ansible.builtin.include_tasks": "missing.yml"},
    ],
)
def test_what_is_missing_is_refused(refuse, task):
    with pytest.raises(Refusal, match="missing"):
        refuse([task])


def test_no_password_is_told_of_arguments_that_cannot_be_split(refuse):
    with pytest.raises(Refusal, match="unbalanced jinja2 block or quotes") as caught:
        refuse([{"ansible.builtin.meta": "noop url_password=it's-secret"}])
    assert "secret" not in str(caught.value)


TYPO = {"debug": {"msg": "{{ typo }}"}}
ASKED = {"command": "true", "register": "asked"}
ROLE = {"name": "balancer", "tasks_from": "leave"}
BALANCER = {"include_role": {"name": "balancer"}}
NODE = {"port": 80, "ansible_facts": {"hostname": "one"}, "hostvars": {"lb": {}}, "groups": {"all": ["lb"]}}


@pytest.mark.parametrize(
    ("tasks", "said"),
    [
        ([TYPO], "'typo' is undefined"),
        ([{"shell": "echo {{ ansible_facts['hostnme'] }}"}], "hostnme"),
        ([ASKED, {"debug": {"msg": "{{ asked.rc }} {{ lookup('env', 'A') }} {{ typo }}"}}], "typo"),
        ([{"debug": {"msg": "{{ asked.rc }}"}}, ASKED], "asked"),
        ([{"debug": {}, "when": "typo"}], "typo"),
        ([{"debug": {}, "when": "port"}], "boolean"),
        ([{"debug": {}, "loop": "{{ typo }}"}], "typo"),
        ([{"debug": {"msg": "{{ item.typo }}"}, "with_items": [[{"name": 1}]]}], "typo"),
        ([{"debug": {}, "delegate_to": "{{ groups['typo'][0] }}"}], "typo"),
        ([{"debug": {}, "environment": {"A": "{{ typo }}"}}], "typo"),
        ([{"assert": {"that": ["typo > 1"]}}], "typo"),
        ([{"debug": {"msg": "{{ port | typo }}"}}], "typo"),
        ([{"debug": {"msg": "{{ port }"}}], "Syntax error"),
        ([{"block": [TYPO], "when": "port == 80 and not ansible_check_mode"}], "typo"),
        ([{"include_tasks": "told.yml"}], "wanted"),
        ([{"include_role": ROLE}], "weight"),
        ([{"import_role": ROLE}], "weight"),
        ([{**ASKED, "notify": "Reload"}], "'Reload'"),
        ([{"block": [ASKED], "notify": ["{{ 'pool' }} changed"]}, BALANCER], "'pool changed'"),
        *(([{"meta": ending, "when": "port == 80"}], ending) for ending in ("end_host", "end_batch", "end_play")),
    ],
)
def test_a_task_that_will_fail_is_found_with_its_place(refuse, tasks, said):
    (fault,) = of_kind(REFUSAL, refuse(tasks, ansible_check_mode=True, **NODE))
    assert re.match(r"atlasdb_before_stop_tasks\b.* /\S+\.yml:", fault) and said in fault


@pytest.mark.parametrize(
    "tasks",
    [
        [ASKED, {"debug": {"msg": "{{ asked.stdout | default(typo) }} {{ 1 if asked is defined else typo }}"}}],
        [{"set_fact": {"port": {"a": 1}}}, {"debug": {"msg": "{{ port.a }} {{ hostvars.lb.port }}"}}],
        [{**ASKED, "until": "asked.rc == 0", "failed_when": "asked.rc > 1"}],
        [{"debug": {"msg": "{{ typo | default(omit) }}"}}, {"debug": {"var": "typo"}}],
        [{**TYPO, "when": ["typo is defined", "typo > 1"]}, {**TYPO, "loop": []}],
        [{"debug": {}, "loop": "{{ typo }}", "when": "typo is defined"}],
        [{"block": [TYPO], "when": "port == 81"}, {"include_tasks": "told.yml", "when": False}],
        [{"block": [{**TYPO, "vars": {"typo": "{{ own }}", "unused": "{{ nothing }}"}}], "vars": {"own": 1}}],
        [{"debug": {"msg": "{{ a }} {{ b }}"}, "loop": [1], "loop_control": {"loop_var": "a", "index_var": "b"}}],
        [{"debug": {"msg": "{{ item.key }}"}, "with_dict": {"a": 1}}],
        [{"block": [ASKED], "rescue": [{"debug": {"msg": "{{ ansible_failed_result.msg }}"}}]}],
        [{"debug": {"msg": "{{ atlasdb_online.proof }} {{ timelock_step }} {{ ansible_host }}"}}],
        [{"debug": {"msg": "{% raw %}{{ typo }}{% endraw %} {% for a in ansible_play_hosts %}{{ a }}{% endfor %}"}}],
        [{"include_vars": "more.yml"}, TYPO],
        [{"gather_facts": {}}, {"debug": {"msg": "{{ ansible_facts.services }}"}}],
        [{"add_host": {"name": "a", "groups": "new"}}, {"debug": {"msg": "{{ groups.new }}"}}],
        [{"include_role": ROLE, "vars": {"weight": 1}}],
        [{"include_role": {**ROLE, "apply": {"vars": {"weight": 1}}}}],
        [BALANCER, {**ASKED, "notify": ["Reload", "balancer : Reload", "pool changed"]}],
        [{**ASKED, "notify": "Reload"}, {"import_role": {"name": "balancer"}}],
        [{**ASKED, "notify": "Reload", "changed_when": False}, {"debug": {}, "notify": "{{ asked.stdout }}"}],
        [{"meta": "end_play", "when": "port == 81"}],
        [{"include_tasks": "{{ more }}", "when": "more | length > 0"}],
    ],
)
def test_a_hook_that_works_is_neither_refused_nor_doubted(refuse, tasks):
    assert refuse(tasks, more="", **NODE) == FINE


@pytest.mark.parametrize(
    "tasks",
    [
        [ASKED, {**TYPO, "when": "asked.rc > 0"}],
        [{**TYPO, "ignore_errors": True}],
        [{**TYPO, "tags": "never"}],
        [ASKED, {**ASKED, "notify": "typo", "when": "asked.rc > 0"}],
        [{"block": [TYPO], "rescue": NOTHING}],
        [{"block": NOTHING, "rescue": [TYPO]}],
        [ASKED, {"meta": "end_role", "when": "asked.rc == 0"}, TYPO],
        [{"debug": {"msg": "{{ hostvars.lb.typo }}"}}],
    ],
)
def test_a_task_that_may_do_no_harm_is_only_doubted(refuse, tasks):
    found = refuse(tasks, **NODE)
    assert not of_kind(REFUSAL, found) and ["typo" in doubt for doubt in of_kind(NOTE, found)] == [True]


USES_ASKED = {"debug": {}, "loop": "{{ asked.stdout_lines }}"}


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ([ASKED], [USES_ASKED], [(REFUSAL, HOOK_PAIR)]),
        ([{"set_fact": {"asked": {}}}], [USES_ASKED], [(REFUSAL, HOOK_PAIR)]),
        ([{"include_vars": "more.yml"}], [USES_ASKED], [(REFUSAL, HOOK_PAIR)]),
        ([ASKED], [{"service_facts": {}}, USES_ASKED], [(REFUSAL, HOOK_PAIR)]),
        (
            [{"set_fact": {"port": "beside"}}],
            [{"include_tasks": "{{ port }}"}],
            [(UNCHECKED, ""), (REFUSAL, HOOK_PAIR)],
        ),
        ([ASKED], [{**USES_ASKED, "ignore_errors": True}], [(NOTE, HOOK_PAIR)]),
        ([ASKED], [ASKED, USES_ASKED], []),
        ([ASKED], [{**USES_ASKED, "when": "asked is defined"}], []),
        ([ASKED], [{**TYPO, "when": "asked is defined"}], [(NOTE, "")]),
        (NOTHING, [USES_ASKED], [(REFUSAL, "")]),
    ],
)
def test_the_second_hook_must_work_without_what_the_first_sets(refuse, tmp_path, first, second, expected):
    join = tmp_path / "join.yml"
    join.write_text(yaml.safe_dump(second))
    found = refuse(first, atlasdb_after_start_tasks=str(join), **NODE)
    assert [(finding.kind, finding.concerns) for finding in found] == expected
    assert all(finding.found.startswith("atlasdb_after_start_tasks") for finding in found)


def test_no_lookup_is_run(refuse, tmp_path):
    made = f"{{{{ lookup('pipe', 'touch {tmp_path}/made') }}}}"
    assert refuse([{"debug": {"msg": ["{{ token }}", made]}, "vars": {"token": made}}]) == FINE
    assert not (tmp_path / "made").exists()
