# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Play the recorded histories, and show how they differ from their recordings. Exits with 1 if a difference remains."""

from __future__ import annotations

import argparse
import difflib
import fnmatch
import gc
import json
import sys
from collections.abc import Mapping

from .digests import Digests, compute_digests, find_differences, read_digests, summarize, write_digests
from .earlier import NoEarlierRecordings, play_as_recorded
from .inputs import read_inputs
from .playing import play_all
from .recording import WORDS, Recording


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tests/run.py net", description=__doc__)
    parser.add_argument("patterns", nargs="*", metavar="NAME", help="only these histories, such as 'rename/*'")
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--print", action="store_true", help="print the present recordings as JSON, and compare none")
    action.add_argument("--renew", action="store_true", help="accept the new words")
    parser.add_argument("--behaviour", action="store_true", help="with --renew: accept effects and stored bytes too")
    options = parser.parse_args(arguments)
    if options.behaviour and not options.renew:
        parser.error("--behaviour needs --renew")

    inputs, recorded = read_inputs(), read_digests()
    names = set()
    for pattern in options.patterns or ["*"]:
        names.update(fnmatch.filter([*inputs, *recorded], pattern) or parser.error(f"no history is named {pattern}"))
    recordings = play_all({name: history for name, history in inputs.items() if name in names})
    if options.print:
        print(json.dumps({name: recording.lines for name, recording in recordings.items()}, indent=1))
        return 0

    present = {name: digests for name, digests in recorded.items() if name not in names}
    present |= {name: compute_digests(recording.lines) for name, recording in recordings.items()}
    differences = find_differences(recorded, present)
    _show({name: kinds for name, kinds in differences.items() if name in recorded}, recorded, recordings)
    print(summarize(differences))
    if not (differences and options.renew):
        return bool(differences)

    # All or nothing, so that the commit with the new digests can make every recording again.
    obstacles = [f"{name}: {defect}" for name, recording in recordings.items() for defect in recording.defects]
    if not options.behaviour and any(kinds != [WORDS] for kinds in differences.values()):
        obstacles.append("More than words differs. If that is meant, add --behaviour.")
    if not obstacles:
        write_digests(present)
    print(*obstacles, "Nothing is renewed." if obstacles else "They are renewed.", sep="\n")
    return bool(obstacles)


def _show(differences: Mapping[str, list[str]], recorded: Digests, recordings: Mapping[str, Recording]) -> None:
    """Print the differences. A change that an earlier history has shown is left out, since most are in many."""
    try:
        earlier = play_as_recorded(differences) if differences else {}
    except NoEarlierRecordings as error:
        print(f"The differences cannot be shown. {error}")
        return
    shown: set[tuple[str, str]] = set()
    for name, kinds in differences.items():
        if compute_digests(earlier[name]) != recorded[name]:
            print(f"{name}: that commit does not give the digests in the checkout, so the diff may mislead.")
        for kind in kinds if name in recordings else ():
            diff = list(difflib.unified_diff(earlier[name][kind], recordings[name].lines[kind], lineterm=""))[2:]
            changes = {(kind, line) for line in diff if line.startswith(("+", "-"))}
            if not changes <= shown:
                print(f"{name}, {kind}:", *diff, "", sep="\n")
            shown |= changes


if __name__ == "__main__":
    gc.set_threshold(100_000)
    sys.exit(main(sys.argv[1:]))
