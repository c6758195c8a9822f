# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How long the pods of a template may take to end and to start, by what it says itself."""

from __future__ import annotations

from .kubectl import Object

_KILL_SECONDS = 10
"""What a kubelet gets after the grace period, to kill a pod and to say so."""


def seconds_to_end(spec: Object, timeout: int) -> int:
    """How long to wait for the end of a pod with this ``spec``: the ``timeout``, or its grace period if longer."""
    return max(timeout, _grace_of(spec) + min(timeout, _KILL_SECONDS))


def seconds_before_stop(spec: Object) -> int:
    """How long a pod is likely to go on once it is told to end. Without a preStop hook, the signal comes at once."""
    hooks = [one.get("lifecycle", {}).get("preStop") for one in (*spec.get("initContainers", []), *spec["containers"])]
    grace = _grace_of(spec)
    return max((min(hook.get("sleep", {}).get("seconds", grace), grace) for hook in hooks if hook), default=0)


def seconds_to_start(spec: Object, timeout: int) -> int:
    """How long to wait for a pod's next progress: the ``timeout``, or what the probes allow a container if longer."""
    containers = (*spec.get("initContainers", []), *spec["containers"])
    return max(
        timeout, *(_allowed(one.get("startupProbe")) + _allowed(one.get("readinessProbe")) for one in containers)
    )


def _allowed(probe: Object | None) -> int:
    """The API has filled in the defaults."""
    given = probe or {}
    tries = max(given.get("failureThreshold", 0), given.get("successThreshold", 0))
    return int(given.get("initialDelaySeconds", 0) + tries * given.get("periodSeconds", 0))


def _grace_of(spec: Object) -> int:
    return int(spec.get("terminationGracePeriodSeconds", 0))
