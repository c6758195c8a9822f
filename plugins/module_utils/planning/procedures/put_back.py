# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the course of putting back a service whose unfinished run has not passed its point of no return."""

from __future__ import annotations

from dataclasses import replace

from ...refusal import Refusal
from ..checks import fence
from ..checks.first_start import has_served
from ..course import MIGRATE, NEW_LIST, RENAME, REVERSE, Course
from ..facts import Findings, Service
from ..nodes import HELD, TIMELOCK
from . import migrate, rename, rollback, server_list
from .rehearsal import OF_TIMELOCK

_BEGUN = {MIGRATE: migrate, REVERSE: rollback, RENAME: rename, NEW_LIST: server_list}


def course(service: Service) -> Course:
    """The held nodes are proved gone. No node that serves is stopped."""
    direction = service.request.direction
    held = tuple(node.name for node in service.nodes if node.mode == HELD)
    begun: Course = _BEGUN[direction].course(service)
    return replace(begun, todo=direction, stop=held, watched=(), turns=())


def check_as_begun(service: Service, planned: Course) -> Findings:
    """What the unfinished procedure would find, except in its way forward."""
    checks = [check for check in _BEGUN[service.request.direction].CHECKS if check not in OF_TIMELOCK]
    checks = [fence.lets_the_old_login_in if one is fence.shuts_out_the_old_login else one for one in checks]
    return [finding for check in checks for finding in check(service, planned)]


def check_can_go_back(service: Service, _course: Course) -> list[Refusal]:
    """A refusal where the store alone does not show that the nodes may start as they were."""
    procedure, name = service.request.procedure, service.name
    is_switched = any(node.own_mode == TIMELOCK for node in service.read)
    if procedure.starts_embedded and (service.record.client_may_migrate or is_switched):
        found = f"The store of {name} is active, but a node was given its file for TimeLock, and may have used it."
        return [Refusal("reverse-not-migrated", found, "Finish the migration. It can be rolled back then.")]
    if procedure.enters_new_namespace and not has_served(service):
        found = f"No node of {name} is known to have served with the namespace that its rename began with."
        return [Refusal("rename-unfinished", found, "Finish the rename.")]
    return []


CHECKS = (check_as_begun, check_can_go_back)
