# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The documentation site: made whole, without a warning, and with no link that leads nowhere.

Its source is a folder with the checkout's Markdown at its own places, and the plugins' pages beside it.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from run import BUILD, ROOT
from tools import checkout

WORK = BUILD / "docs"
SOURCE = WORK / "source"
HTML = WORK / "html"
CONFIGURATION = Path("docs/site")
LEFT_OUT = (".", "changelogs/", "tests/")
PRIVATE = "For the roles only"
"""How the first line of a module's or filter's documentation begins, if users' playbooks have no need of it."""

PRIVATE_INDEX = "for_the_roles_only"
PLUGIN_SOURCES = {"module": "modules/[!_]*.py", "filter": "filter/*.yml"}
LISTED_PLUGIN = re.compile(r"\* :ansplugin:`(\w+) (module|filter) ")
PLUGIN_LINK = re.compile(r'<a [^>]*href="(\w+_(?:module|filter))\.html')


def lay_out() -> None:
    """Everything that a page can be, show or lead to: Markdown, pictures, and files without a suffix."""
    shutil.rmtree(SOURCE, ignore_errors=True)
    for name in checkout.files():
        if not name.startswith(LEFT_OUT) and Path(name).suffix in {".md", ".png", ".svg", ""}:
            target = SOURCE / name
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(ROOT / name, target)
    shutil.copyfile(ROOT / CONFIGURATION / "index.md", SOURCE / "index.md")


def read_plugin_pages(private: bool) -> set[str]:
    """Return the page names of the private or of the public modules and filters, as their documentation marks them."""
    return {
        f"{path.stem}_{kind}"
        for kind, pattern in PLUGIN_SOURCES.items()
        for path in (ROOT / "plugins").glob(pattern)
        if (f"short_description: {PRIVATE}. " in path.read_text(encoding="utf-8")) == private
    }


def move_private_plugins(index: Path, private: set[str]) -> None:
    """Move the ``private`` plugins from antsibull-docs' index to a page of their own, last in the navigation."""
    kept, moved = [], []
    for line in index.read_text(encoding="utf-8").splitlines():
        listed = LISTED_PLUGIN.match(line)
        if listed and "_".join(listed.groups()) in private:
            moved.append(line.replace(f" -- {PRIVATE}. ", " -- "))
        elif line.strip() not in private:
            kept.append(line)
    kept += ["", PRIVATE, "-" * len(PRIVATE), ""]
    kept += [f"The modules and filters that only the roles need are on :doc:`a separate page <{PRIVATE_INDEX}>`."]
    page = [PRIVATE, "=" * len(PRIVATE), "", "The roles use these. Your playbooks do not need them.", "", *moved]
    _write_page(index, kept, [PRIVATE_INDEX])
    _write_page(index.with_stem(PRIVATE_INDEX), page, sorted(private))


def _write_page(path: Path, lines: list[str], subpages: list[str]) -> None:
    navigation = [".. toctree::", "    :hidden:", "", *(f"    {name}" for name in subpages)]
    path.write_text("\n".join([*lines, "", *navigation, ""]), encoding="utf-8")


def check_plugin_lists(folder: Path, public: set[str], private: set[str]) -> None:
    """Exit unless each built index lists exactly its plugins, and the navigation has the public ones first."""
    for name, expected in (("index", public), (PRIVATE_INDEX, private)):
        navigation, _, rest = (folder / f"{name}.html").read_text(encoding="utf-8").partition("<article")
        if wrong := expected ^ set(PLUGIN_LINK.findall(rest.partition("</article>")[0])):
            sys.exit(f"{name}.html lacks or wrongly lists {', '.join(sorted(wrong))}")
        if wrong := public ^ set(PLUGIN_LINK.findall(navigation)[: len(public)]):
            sys.exit(f"the navigation does not begin with the public plugins: see {', '.join(sorted(wrong))}")


def main() -> None:
    lay_out()
    pages = SOURCE / "collections"
    pages.mkdir()
    options = ["--config-file", f"{CONFIGURATION}/antsibull-docs.cfg", "collection", "--use-current"]
    options += ["--squash-hierarchy", "--fail-on-error", "--no-add-antsibull-docs-version"]
    # It logs to a file in the home.
    env = {**os.environ, "HOME": str(WORK)}
    subprocess.run(["antsibull-docs", *options, "--dest-dir", pages, "atlasdb.timelock"], cwd=ROOT, env=env, check=True)
    public, private = read_plugin_pages(private=False), read_plugin_pages(private=True)
    move_private_plugins(pages / "index.rst", private)
    shutil.rmtree(HTML, ignore_errors=True)
    options = ["--fresh-env", "--fail-on-warning", "--keep-going", "--nitpicky", "--conf-dir", str(CONFIGURATION)]
    options += ["--quiet", "--doctree-dir", str(WORK / "doctrees")]
    subprocess.run(["sphinx-build", *options, SOURCE, HTML], cwd=ROOT, check=True)
    check_plugin_lists(HTML / pages.name, public, private)
    # The theme shows contents beside a page, and a red error above those that stand on it.
    require_none_with('class="contents')
    require_none_with('href=""')


def require_none_with(text: str) -> None:
    """Exit where a page has ``text``."""
    pages = [page.name for page in HTML.rglob("*.html") if text in page.read_text(encoding="utf-8")]
    if pages:
        sys.exit(f"{text} stands on {', '.join(sorted(pages))}")


if __name__ == "__main__":
    main()
