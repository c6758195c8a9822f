# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The GitHub workflow, the pre-commit hooks and the site's plugin lists agree with the rest of the project."""

from __future__ import annotations

import importlib
import re
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[2]

INDEX = """
* :ansplugin:`node_info module <atlasdb.timelock.node_info#module>` -- Inspect a node
* :ansplugin:`say module <atlasdb.timelock.say#module>` -- For the roles only. Show lines

.. toctree::
    :hidden:

    node_info_module
    say_module
"""
PUBLIC, PRIVATE = "node_info_module", "say_module"


@pytest.fixture
def load(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "tests/tools")
    return lambda name: importlib.import_module(f"checks.{name}")


def test_the_workflow_runs_the_test_command_of_the_readme_on_the_whole_history():
    job = yaml.safe_load((ROOT / ".github/workflows/test.yml").read_text())["jobs"]["test"]
    assert re.search(rf"^ *make {job['with']['arguments']}( +#.*)?$", (ROOT / "README.md").read_text(), re.MULTILINE)
    (called,) = yaml.safe_load((ROOT / job["uses"]).read_text())["jobs"].values()
    assert called["steps"][0]["with"]["fetch-depth"] == 0


def test_each_hook_runs_the_lint_check_of_its_name(load):
    (repository,) = yaml.safe_load((ROOT / ".pre-commit-config.yaml").read_text())["repos"]
    linters = [[check.name] for lane in load("__main__").chosen(["lint"]) for check in lane]
    for hook in repository["hooks"]:
        assert hook["args"] == [hook["id"]] and hook["args"] in linters


@pytest.mark.parametrize(("ci", "outcome"), [("", "Skipped"), ("true", "Failed")])
def test_without_micromamba_actionlint_is_skipped_except_in_ci(load, monkeypatch, tmp_path, ci, outcome):
    monkeypatch.setenv("CI", ci)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    with pytest.raises(getattr(load("outcome"), outcome), match="Install micromamba"):
        load("workflows").install_actionlint()


def test_the_site_reads_from_each_plugin_whether_it_is_private(load):
    public, private = (load("site").read_plugin_pages(private=value) for value in (False, True))
    assert {PUBLIC, "server_urls_filter"} <= public - private
    assert {PRIVATE, "base_urls_filter"} <= private - public


def test_a_private_plugin_moves_from_the_index_and_its_navigation_to_a_separate_page(load, tmp_path):
    index = tmp_path / "index.rst"
    index.write_text(INDEX)
    load("site").move_private_plugins(index, {PRIVATE})
    kept, moved = index.read_text(), (tmp_path / "for_the_roles_only.rst").read_text()
    assert "-- Inspect a node" in kept and PUBLIC in kept and "say" not in kept
    assert "-- Show lines" in moved and PRIVATE in moved and "node_info" not in moved


def write_site(folder, navigation, on_index, on_separate_page):
    """Write both index pages as Sphinx does, with a link to the next page in the head."""

    def format_links(pages):
        return "".join(f'<a class="reference" href="{page}.html">' for page in pages)

    for name, pages in (("index", on_index), ("for_the_roles_only", on_separate_page)):
        head = f'<link rel="next" href="{PRIVATE}.html">'
        body = f"{format_links(navigation)}<article>{format_links(pages)}</article>"
        (folder / f"{name}.html").write_text(head + body)


@pytest.mark.parametrize(
    ("navigation", "on_index", "on_separate_page", "error"),
    [
        ([PUBLIC, PRIVATE], [PUBLIC, PRIVATE], [PRIVATE], f"index.html .* {PRIVATE}"),
        ([PUBLIC, PRIVATE], [], [PRIVATE], f"index.html .* {PUBLIC}"),
        ([PUBLIC, PRIVATE], [PUBLIC], [], f"for_the_roles_only.html .* {PRIVATE}"),
        ([PRIVATE, PUBLIC], [PUBLIC], [PRIVATE], "navigation"),
    ],
)
def test_the_site_check_fails_for_a_misplaced_plugin(load, tmp_path, navigation, on_index, on_separate_page, error):
    write_site(tmp_path, [PUBLIC, PRIVATE], [PUBLIC], [PRIVATE])
    load("site").check_plugin_lists(tmp_path, {PUBLIC}, {PRIVATE})

    write_site(tmp_path, navigation, on_index, on_separate_page)
    with pytest.raises(load("outcome").Failed, match=error):
        load("site").check_plugin_lists(tmp_path, {PUBLIC}, {PRIVATE})
