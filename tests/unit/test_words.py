# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is printed and documented has one word for one thing."""

from __future__ import annotations

import re
from pathlib import Path

from ansible_collections.atlasdb.timelock.tests.unit.sources import ROOT, find_texts

RETIRED = {
    r"way back": "rollback",
    r"by way of": "through",
    r"key-value (service|store)s?": "store",
    r"mend(s|ed|ing)?": "fix",
    r"weigh(s|ed|ing)? (the|them|all|how)": "evaluate",
    r"(was|were|has|being) founded": "bootstrapped",
    r"(a|first|last|two|both) looks?": "check",
    r"(puts?|putting) (\w+ ){0,3}back": "restore",
    r"reversed|turn(s|ed) back": "roll back",
    r"kept from starting": "held",
    r"held by run|holds the lock": "locked by run, has the lock",
    r"(?-i:TS)(?! was too small)": "the final bound",
    r"shuts? (\w+ ){0,3}out": "lock out",
    r"lets? (it|them|the old login) in": "enable the login",
    r"li(ve|ves) on": "uses",
    r"look(s|ed)? at": "check, read",
    r"strangers?": "another process",
    r"(a|the|its|this) trials?": "test",
    r"vouch(es|ed)?|your word": "confirm",
    r"witness(es)?|by wall clock|punches": "the timestamps in the table _punch",
    r"(store|TimeLock) (is|was) away": "unavailable",
    r"patience": "timeout",
    r"heritage": "saved environment",
}
STORED = "((on the )?way back|(would be )?put back|shut out|reversed)"
VALUES = re.compile(rf"^(\S+|{STORED})$|['\"]{STORED}['\"]|procedure: {STORED}|\b[CVO]\([^)]*\)|choices: \[[^\]]*\]")
"""Keys and values in JSON, in stored data and in modules' results keep their spelling."""


def texts_of(path: Path) -> list[str]:
    """A file's texts, without its comments and docstrings."""
    if path.suffix == ".py":
        return find_texts(path)
    return [re.sub(r"(?m)^\s*#.*", "", path.read_text(encoding="utf-8"))]


def test_no_message_task_or_reference_has_a_retired_word():
    folders, kinds = ("plugins", "roles", "playbooks"), ("py", "yml", "j2")
    paths = [path for folder in folders for kind in kinds for path in (ROOT / folder).rglob(f"*.{kind}")]
    paths.remove(ROOT / "plugins/module_utils/planning/old_texts.py")
    wrong = []
    for path in paths:
        text = " | ".join(VALUES.sub("", " ".join(one.split())) for one in texts_of(path))
        for retired, word in RETIRED.items():
            if found := re.search(rf"\b{retired}\b", text, re.IGNORECASE):
                wrong.append(f"{path.relative_to(ROOT)}: say '{word}' for '{found[0]}'")
    assert wrong == [] and len(paths) > 100
