# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each release offered to its users is offered still.

`offered-VERSION.json` is what `offered` gave for that version, less what the releases before it had.
"""

from __future__ import annotations

import ast
import functools
import itertools
import json
import re
import runpy
from pathlib import Path

import pytest
from ansible.module_utils.common.yaml import yaml_load

ROOT = Path(__file__).parents[2]


def _merged(before: object, news: object) -> object:
    if isinstance(before, dict) and isinstance(news, dict):
        return {**before, **{name: _merged(before.get(name), one) for name, one in news.items()}}
    return [*before, *news] if isinstance(before, list) and isinstance(news, list) else news


def _news(before: object, now: object) -> object:
    if isinstance(before, dict) and isinstance(now, dict):
        news = {name: _news(before.get(name), one) for name, one in now.items() if before.get(name, ...) != one}
        return {name: one for name, one in news.items() if name not in before or one not in ([], {})}
    return [one for one in now if one not in before] if isinstance(before, list) and isinstance(now, list) else now


def text_of_news(before: dict, now: dict) -> str:
    """The file of a release that offers ``now``. What has nothing within it stands on one line."""
    text = json.dumps(_news(before, json.loads(json.dumps(now))), indent=1)
    innermost = r'\[[^][{}]*\]|\{\s*"choices":[^{}]*\{\}\s*\}'
    return re.sub(innermost, lambda part: json.dumps(json.loads(part[0])), text) + "\n"


def _released() -> dict:
    paths = {path.stem.removeprefix("offered-"): path for path in Path(__file__).parent.glob("offered-*.json")}
    versions = sorted(paths, key=lambda version: [*map(int, version.split("."))])
    news = (json.loads(paths[version].read_text(encoding="utf-8")) for version in versions)
    return dict(zip(versions, itertools.accumulate(news, _merged), strict=True))


RELEASED = _released()
"""By version, the oldest first, all that it offered."""


@functools.cache
def offered(root: Path) -> dict:
    """Everything that somebody may have written down in an inventory, a playbook or a program, by kind and name."""
    plugins = root / "plugins"
    documents = {path.stem: _parts(path) for path in (plugins / "doc_fragments").glob("*.py")}
    return {
        "playbooks": _names(root / "playbooks", "yml"),
        "filters": [path.stem for path in _promised(plugins / "filter", "yml")],
        "callbacks": _names(plugins / "callback", "py"),
        "modules": {path.stem: _module(path, documents) for path in _promised(plugins / "modules", "py")},
        "roles": {path.name: _role(path) for path in sorted((root / "roles").iterdir())},
        "json": _document(plugins / "module_utils/planning/outputs/document.py"),
    }


def _names(folder: Path, suffix: str) -> list[str]:
    return sorted(path.stem for path in folder.glob(f"*.{suffix}") if path.stem != "__init__")


def _promised(folder: Path, suffix: str) -> list[Path]:
    """All plugins but those for the roles only that are newer than 0.4.0."""
    return [path for path in sorted(folder.glob(f"*.{suffix}")) if not _is_private(path.read_text(encoding="utf-8"))]


def _is_private(text: str) -> bool:
    """The plugin's own version_added is the first in its file, before or after its short description."""
    is_marked = "short_description: For the roles only. " in text
    return is_marked and not re.match(r"0\.[1-4]\.0", text.partition("version_added: ")[2])


def _parts(fragment: Path) -> dict:
    return vars(runpy.run_path(str(fragment))["ModuleDocFragment"])


def _constants(path: Path) -> dict:
    """The texts that are assigned to a name anywhere in a file."""
    nodes = ast.walk(ast.parse(path.read_text(encoding="utf-8")))
    assigned = [node for node in nodes if isinstance(node, ast.Assign) and isinstance(node.value, ast.Constant)]
    return {target.id: node.value.value for node in assigned for target in node.targets if isinstance(target, ast.Name)}


def _module(path: Path, documents: dict) -> dict:
    texts = _constants(path)
    told = yaml_load(texts["DOCUMENTATION"])
    options = dict(told.get("options") or {})
    extended = told.get("extends_documentation_fragment") or []
    for name in [extended] if isinstance(extended, str) else extended:
        fragment, part = f"{name.removeprefix('atlasdb.timelock.')}.documentation".split(".")[:2]
        options |= yaml_load(documents[fragment][part.upper()]).get("options") or {}
    returned = yaml_load(texts.get("RETURN") or "{}") or {}
    return {"options": _options(options), "returns": sorted(returned)}


def _options(options: dict) -> dict:
    """By name, the choices and the options within, and whether it must be given."""
    return {
        name: {
            "choices": option.get("choices") and list(option["choices"]),
            "required": option.get("required", False),
            "options": _options(option.get("suboptions") or option.get("options") or {}),
        }
        for name, option in sorted(options.items())
    }


def _role(path: Path) -> dict:
    specs = yaml_load((path / "meta/argument_specs.yml").read_text(encoding="utf-8"))["argument_specs"]
    entries = [line.split("|")[1] for line in (path / "README.md").read_text().splitlines() if line.startswith("| `")]
    names = sorted(name for entry in entries for name in entry.replace("`", "").replace(" ", "").split(","))
    files = [name for name in names if (path / f"tasks/{name}.yml").is_file()]
    return {"variables": {name: _options(spec["options"]) for name, spec in specs.items()}, "entry points": files}


def _document(path: Path) -> dict:
    assigned = {}
    for node in ast.parse(path.read_text(encoding="utf-8")).body:
        if isinstance(node, ast.Assign):
            assigned[node.targets[0].id] = node.value
    return {name: ast.literal_eval(assigned[name]) for name in ("FORMAT", "FLEET", "SERVICE")}


def missing(before: object, now: object, place: str = "") -> list[str]:
    """What was there ``before`` and is not ``now``: a name, a choice, or that an option could be left out."""
    if isinstance(before, dict) and isinstance(now, dict):
        gone = [f"{place}/{name}" for name in before if name not in now]
        both = [missing(before[name], now[name], f"{place}/{name}") for name in before if name in now]
        new = [name for name, told in now.items() if name not in before and isinstance(told, dict)]
        demanded = [f"{place}/{name} is required" for name in new if now[name].get("required")]
        return gone + sum(both, []) + (demanded if place.endswith("options") else [])
    if isinstance(before, (list, tuple)) and isinstance(now, (list, tuple)):
        return [f"{place}: {one}" for one in before if one not in now]
    if place.endswith("required"):
        return [place] if now and not before else []
    # An option that took anything, and takes some values now, takes fewer.
    return [] if before == now or (place.endswith("choices") and now is None) else [f"{place}: {before}, now {now}"]


@pytest.mark.parametrize(("version", "kind"), [(version, kind) for version in RELEASED for kind in RELEASED[version]])
def test_what_the_release_offered_is_there(version, kind):
    assert missing(RELEASED[version][kind], json.loads(json.dumps(offered(ROOT)))[kind], kind) == []


def test_every_release_of_the_changelog_has_its_test_data():
    """The tests find the data by their names, so a file that is gone would only take its tests along."""
    versions = set(yaml_load((ROOT / "changelogs/changelog.yaml").read_text(encoding="utf-8"))["releases"])
    folder = ROOT / "tests/integration/releases"
    assert set(RELEASED) == versions
    assert {path.stem.removeprefix("left-by-") for path in folder.glob("left-by-*.json")} == versions
    assert {path.name for path in (folder / "as_released").iterdir()} == versions


def test_the_file_of_a_release_has_only_what_is_new_and_loses_nothing():
    before = {"filters": ["a"], "options": {"x": {"choices": None, "required": True}, "y": {"required": False}}}
    now = {"filters": ["a", "b"], "options": {**before["options"], "x": {"choices": None, "required": False}}}
    news = json.loads(text_of_news(before, now))
    assert news == {"filters": ["b"], "options": {"x": {"required": False}}} and _merged(before, news) == now


def test_a_plugin_for_the_roles_only_is_promised_only_if_a_release_up_to_0_4_0_had_it():
    assert {"node_facts", "release_pods"}.intersection(offered(ROOT)["modules"]) == {"node_facts"}
    assert {"handover_steps", "get_procedure"}.intersection(offered(ROOT)["filters"]) == {"handover_steps"}


def test_what_is_taken_away_is_noticed():
    before = {"options": {"a": {"choices": ["x", "y"], "required": False}}}
    now = {"options": {"a": {"choices": ["x"], "required": True}, "b": {"required": True}}}
    assert missing(before, now) == ["/options/a/choices: y", "/options/a/required", "/options/b is required"]
