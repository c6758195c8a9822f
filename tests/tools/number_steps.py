# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Numbers the titles of the steps in the role's task files, and where the manual quotes those of a migration.

usage: python tests/tools/number_steps.py

A new step has `(?)` in the place of its number. The numbers stand in the files, since Ansible lists names as they are.
"""

from __future__ import annotations

import itertools
import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
TASKS = ROOT / "roles/timelock/tasks"
PAGE = ROOT / "docs/first-migration.md"
TITLE = re.compile(r"^- name: \(([\d/?]+)\) (.*)", re.MULTILINE)


def number_titles(tasks: str) -> str:
    """Return the text of a task file with its steps numbered in their order."""
    numbers, total = itertools.count(1), len(TITLE.findall(tasks))
    return TITLE.sub(lambda title: f"- name: ({next(numbers)}/{total}) {title[2]}", tasks)


def number_quotes(page: str, tasks: str) -> str:
    """Return the ``page`` with the number that each title has in ``tasks``, wherever it quotes one with a number."""
    for number, title in TITLE.findall(tasks):
        page = re.sub(rf"\d+/\d+(?= {re.escape(title)}\b)", number, page)
    return page


def find_outdated() -> dict[Path, str]:
    """Return the right text of each file that has a wrong number."""
    texts = {path: number_titles(path.read_text(encoding="utf-8")) for path in TASKS.rglob("*.yml")}
    texts[PAGE] = number_quotes(PAGE.read_text(encoding="utf-8"), texts[TASKS / "procedures/migrate.yml"])
    return {path: text for path, text in texts.items() if text != path.read_text(encoding="utf-8")}


if __name__ == "__main__":
    for outdated, numbered in find_outdated().items():
        outdated.write_text(numbered, encoding="utf-8")
        print(outdated.relative_to(ROOT))
