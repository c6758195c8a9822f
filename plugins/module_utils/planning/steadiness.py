# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the nodes that a run has started have stayed up for long enough (timelock_steady_seconds)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..refusal import Refusal
from .node_state import SERVING, UNKNOWN, NodeState, in_words, some_of, states_of
from .way_out import causes

Voice = Mapping[str, Any]
"""What a service's coordinator has recorded; see verdict.voice_of."""


def up_since(voice: Voice) -> float | None:
    """When the steps ended, by the controller's clock, if they have started all nodes or put them back."""
    left = voice.get("timelock_left") or {}
    if left:
        return left.get("ended") if left.get("as_it_was") and left.get("way") != "untouched" else None
    return (voice.get("timelock_released") or {}).get("ended")


def is_urgent(voices: Mapping[str, Voice]) -> bool:
    """Whether a failed service was not put back, and so waits for the operator."""
    return any((voice.get("timelock_left") or {}).get("as_it_was") is False for voice in voices.values())


def seconds_to_wait(voices: Mapping[str, Voice], steady_seconds: Mapping[str, float], now: float) -> float:
    """The time until the last service has served for long enough; none while a failed one waits for the operator."""
    if is_urgent(voices):
        return 0.0
    ends = [since + steady_seconds[name] for name, voice in voices.items() if (since := up_since(voice))]
    return max([now, *ends]) - now


def watched_for(plan: Mapping[str, Any], voice: Voice, steady_seconds: float) -> int | None:
    """For how many seconds the nodes had served when the ``plan`` read them, if that is less than they should."""
    seconds = _watched(states_of(plan), voice)
    return int(seconds) if seconds < steady_seconds else None


def unsteady(plan: Mapping[str, Any], voice: Voice, steady_seconds: float) -> Refusal | None:
    """Why the nodes, as the ``plan`` has read them, have not all served since the steps ended."""
    states = states_of(plan)
    return not_all_up(states, min(steady_seconds, _watched(states, voice)))


def _watched(states: Mapping[str, NodeState], voice: Voice) -> float:
    since, read = up_since(voice), [one.read_at for one in states.values() if one.read_at]
    return max(0.0, min(read) - since) if since and read else 0.0


def not_all_up(states: Mapping[str, NodeState], seconds: float) -> Refusal | None:
    """A refusal unless every node serves, with a process that has run for the last ``seconds``."""
    if unread := [node for node, one in states.items() if one.state == UNKNOWN]:
        return Refusal("node-lost", f"It is not known whether {some_of(unread)} still serves: it could not be read.")
    if down := {node: one for node, one in states.items() if one.state != SERVING}:
        return Refusal("node-unhealthy", " ".join(causes(down)) or f"{in_words(down)}.")
    if young := [node for node, one in states.items() if one.has_restarted(seconds)]:
        found = f"The process of {some_of(young)} has ended after it began to serve, and something has restarted it."
        return Refusal("node-unhealthy", found, "See in its log why it ends.")
    return None
