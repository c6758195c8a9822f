# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Computes how long pods may take to stop and to start, from their grace period, hooks and probes."""

from __future__ import annotations

from .kubectl import ApiObject

_KILL_MARGIN_SECONDS = 10
"""The time that a kubelet gets after the grace period, to kill a pod and to report it."""


def get_stop_timeout(spec: ApiObject, timeout: int) -> int:
    """Return the seconds to wait for a pod to end: the ``timeout``, or its grace period and a margin if longer."""
    return max(timeout, _get_grace_period(spec) + min(timeout, _KILL_MARGIN_SECONDS))


def estimate_prestop_seconds(spec: ApiObject) -> int:
    """Return how long a pod's preStop hooks are likely to delay the signal to end; 0 if there is no hook."""
    hooks = [
        container.get("lifecycle", {}).get("preStop")
        for container in (*spec.get("initContainers", []), *spec["containers"])
    ]
    grace = _get_grace_period(spec)
    return max((min(hook.get("sleep", {}).get("seconds", grace), grace) for hook in hooks if hook), default=0)


def get_start_timeout(spec: ApiObject, timeout: int) -> int:
    """Return the seconds to wait for a starting pod to progress: ``timeout``, or what its probes allow if longer."""
    containers = (*spec.get("initContainers", []), *spec["containers"])
    return max(
        timeout,
        *(
            _get_probe_timeout(container.get("startupProbe")) + _get_probe_timeout(container.get("readinessProbe"))
            for container in containers
        ),
    )


def _get_probe_timeout(probe: ApiObject | None) -> int:
    """Return the seconds that a ``probe`` allows: its initial delay and all its tries. The API fills in defaults."""
    fields = probe or {}
    tries = max(fields.get("failureThreshold", 0), fields.get("successThreshold", 0))
    return int(fields.get("initialDelaySeconds", 0) + tries * fields.get("periodSeconds", 0))


def _get_grace_period(spec: ApiObject) -> int:
    return int(spec.get("terminationGracePeriodSeconds", 0))
