# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The private names of ansible-core are declared in one place, and a name that has moved costs only its feature."""

from __future__ import annotations

import ast
import importlib
import inspect
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.become import BecomeBase
from ansible.plugins.loader import become_loader
from ansible.release import __version__
from ansible.utils.display import Display
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions import reconnecting
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.ansible_insides import features
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.ansible_insides.names import (
    FeatureApiRequirements,
    PrivateApiName,
)
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output import call_secrets
from ansible_collections.atlasdb.timelock.tests.unit.sources import ROOT, parse_nodes

INSIDES = ROOT / "plugins/plugin_utils/ansible_insides"
HIDING = ROOT / "tests/integration/ansible_runs/moved_names"
FEATURES = {title: value for title, value in vars(features).items() if isinstance(value, FeatureApiRequirements)}
DECLARED = {str(name): name for feature in FEATURES.values() for name in feature}

RELIED_ON = {
    "ansible._internal._templating._jinja_bits": ["class AnsibleEnvironment(SandboxedEnvironment)"],
    "ansible.executor.process.worker": ["display.set_queue(", "def start(self)"],
    "ansible.executor.task_queue_manager": [
        "def load_callbacks(self)", "def send_callback(self, method_name, *args, **kwargs)",
        "def send_display(self, method, *args, **kwargs)", "def send_prompt(self, **kwargs)",
        "start_at_done=self._start_at_done",
    ],
    "ansible.plugins.strategy": [
        "Thread(target=results_thread_main, args=(self,))", "getattr(display, result.method)",
        "self._tqm.send_callback(", "def search_handlers_by_notification(self, notification: str, iterator",
    ],
    "ansible.plugins.strategy.linear": ["new_block.filter_tagged_tasks(", "iterator.cur_task += 1"],
    "ansible.utils.display": [
        "self._final_q.send_display(", "self._final_q.send_prompt(", "seconds=seconds", "self.display(msg, color=",
    ],
    "ansible.utils.vars": ["random_int[0:4]"],
}  # fmt: skip
"""For each module, the pieces of its source that show how Ansible itself uses the names."""


@pytest.fixture(scope="module")
def without(tmp_path_factory):
    """What a worker of a real run can do without each name, without `all` and without `none`."""
    folder = tmp_path_factory.mktemp("insides")
    task = {"without_each_name": {"path": str(folder / "found.json")}}
    play = {"hosts": "own", "gather_facts": False, "vars": {"atlasdb_service_name": "of-the-play"}, "tasks": [task]}
    (folder / "site.yml").write_text(yaml.safe_dump([play]))
    (folder / "hosts").write_text("own ansible_connection=local\nother atlasdb_service_name=of-the-inventory\n")
    settings = {
        "ANSIBLE_ACTION_PLUGINS": str(HIDING / "action_plugins"),
        "ANSIBLE_COLLECTIONS_PATH": str(ROOT / "collections"),
        "PYTHONPATH": str(HIDING / "callback_plugins"),
    }
    command = [Path(sys.executable).with_name("ansible-playbook"), "-i", "hosts", "--user", "deploy", "site.yml"]
    run = subprocess.run(
        command, cwd=folder, env=os.environ | settings, stdin=subprocess.DEVNULL, capture_output=True, check=False
    )
    assert run.returncode == 0, (run.stdout + run.stderr).decode()
    return json.loads((folder / "found.json").read_text())


def test_this_release_has_every_name(without):
    assert without["none"].get("moved") == {title: [] for title in FEATURES}, without["none"]


@pytest.mark.parametrize("module", RELIED_ON)
def test_this_release_uses_them_as_the_collection_expects(module):
    source = inspect.getsource(importlib.import_module(module))
    gone = [piece for piece in RELIED_ON[module] if piece not in source]
    assert not gone, f"{module} has changed with ansible-core {__version__}. Adapt {INSIDES.name}, which needs {gone}."


def test_the_plugins_of_the_plain_playbooks_load_without_any_name(without):
    assert {"fleet_plan", "handover_step", "fleet", "progress"} <= {name.split(".")[-1] for name in without["imported"]}


@pytest.mark.parametrize("name", DECLARED)
def test_a_moved_name_turns_off_the_features_that_need_it(without, name):
    assert "error" not in without[name], without[name]["error"]
    needing = {title for title, feature in FEATURES.items() if name in map(str, feature)}
    assert {title for title, moved in without[name]["moved"].items() if name in moved} == needing


@pytest.mark.parametrize("name", [*DECLARED, "all"])
def test_a_plain_run_still_reads_another_hosts_options_and_prints_a_command_for_its_inventory(without, name):
    found = without[name]
    assert (found.get("service"), found.get("hosts")) == ("of-the-play", ["other", "own"]), found
    assert "ansible-playbook -i hosts " in found["command"]
    is_whole = not found["moved"]["PRINTED_OPTIONS"]
    assert ("--user deploy" in found["command"]) == is_whole
    assert (found["to_add"] == without["none"]["to_add"]) == is_whole


@pytest.mark.parametrize(
    "name", [PrivateApiName("ansible.gone", "Task._uuid"), PrivateApiName("ansible.errors", "Gone.run")]
)
def test_a_name_has_moved_with_its_module_or_its_class(name):
    assert FeatureApiRequirements([name]).find_missing_names() == [str(name)]


def test_a_run_warns_if_it_cannot_hide_secrets_in_what_ansible_displays(monkeypatch):
    warnings = []
    monkeypatch.setattr(call_secrets.context, "CLIARGS", {"forks": 5})
    monkeypatch.setattr(call_secrets, "_find_command_line_secrets", dict)
    monkeypatch.setattr(Display, "warning", lambda _display, text: warnings.append(text))
    monkeypatch.setattr(Display, "display", property(lambda _display: print))
    call_secrets.install_display_masking.__wrapped__()
    assert len(warnings) == 1


def test_a_password_of_become_is_not_sent_again_if_nothing_can_tell_that_it_was_refused(monkeypatch):
    sudo, calls = become_loader.get("sudo"), []
    sudo.set_options(direct={"become_pass": "wrong"})
    sudo.success = "BECOME-SUCCESS-a"
    monkeypatch.delattr(BecomeBase, "check_success")

    def call(command):
        calls.append(command)
        raise AnsibleConnectionFailure("Incorrect sudo password")

    connection = SimpleNamespace(become=sudo, has_option=lambda _option: False)
    with pytest.raises(AnsibleConnectionFailure):
        reconnecting._call_with_retries(call, connection, "unwatched", 1, True, "echo BECOME-SUCCESS-a")
    assert len(calls) == 1


def _find_private_attributes(path: Path) -> set[str]:
    """Return the private attributes that a file reads of other objects."""
    attributes = [node for node in parse_nodes(path) if isinstance(node, ast.Attribute)]
    return {
        node.attr
        for node in attributes
        if re.match("_(?!_|replace$|asdict$|fields$)", node.attr)
        and ast.unparse(node.value) not in ("self", "cls", "super()", "os")
    }


def _is_for_types_only(node: ast.stmt) -> bool:
    return isinstance(node, ast.If) and ast.unparse(node.test).startswith("TYPE_CHECKING")


def _find_private_imports(path: Path) -> set[str]:
    """Return what a file imports of Ansible's insides when it runs."""
    tree = ast.parse(path.read_text())
    tree.body = [node for node in tree.body if not _is_for_types_only(node)]
    imports = [node for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)]
    names = {f"{node.module}.{alias.name}" for node in imports for alias in node.names}
    return set(filter(re.compile(r"ansible\.(.*\b_(?!_)|cli|executor|playbook|plugins\.strategy)").match, names))


def test_no_other_plugin_uses_a_private_name():
    folders = ("action", "callback", "filter", "plugin_utils")
    files = [path for folder in folders for path in (ROOT / "plugins" / folder).rglob("*.py") if path.parent != INSIDES]
    assert {path.name: names for path in files if (names := _find_private_attributes(path))} == {}


def test_only_the_file_for_side_by_side_imports_private_names_and_its_feature_declares_them():
    files = [path for path in (ROOT / "plugins").rglob("*.py") if "module_utils" not in path.parts]
    imported = {path.name: names for path in files if (names := _find_private_imports(path))}
    declared = {f"{name.module}.{name.path.partition('.')[0]}" for name in features.SIDE_BY_SIDE}
    assert list(imported) == ["worker_play.py"] and imported["worker_play.py"] <= declared


def test_each_private_attribute_is_declared():
    used = {name for path in INSIDES.glob("*.py") for name in _find_private_attributes(path)}
    quoted = re.findall(r'"(_[a-z_]+)"', (INSIDES / "worker_play.py").read_text())
    assert {*used, *quoted} - {name.attribute for name in DECLARED.values()} == set()


def test_the_manual_lists_each_feature_and_each_method_that_is_patched():
    manual = (ROOT / "docs/architecture.md").read_text()
    patched = re.findall(r"\b([A-Z_]+)\.patch\(", "".join(path.read_text() for path in INSIDES.glob("*.py")))
    listed = [*FEATURES, *(getattr(features, name).path for name in patched)]
    assert patched and [name for name in listed if f"`{name}`" not in manual] == []
