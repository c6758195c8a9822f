# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the template of a workload becomes the file that its service reads."""

from __future__ import annotations

from ...findings import note
from ...refusal import Refusal
from ..course import MOVES, Course
from ..facts import Findings, Service

_LET_IT_READ = (
    "Give the login the right to create pods/exec, and see that the image has cat. Or compare that file with its"
    " template, and say in timelock_accept_unproven that they have the same store, namespace and timestamp source."
)
_OVERRIDE = "Give the real value in atlasdb_kvs_overrides."
_LEAVE_IT = (
    "Write the real value into the template, or ${NAME} for a variable of the container, and deploy that. If the pod is"
    " older than the template, restart it. If this is the wrong template, name another in atlasdb_kubernetes_templates."
)
_OF_THE_LOGIN = {"hosts", "port", "user", "service_user", "password"}


def check_templates(service: Service, course: Course) -> Findings:
    """Refuse a workload unless the file in a pod that serves says what its template says.

    A run that goes on with an unfinished one has had that proof. So has a workload that it does not stop.
    """
    if course.todo not in MOVES or service.record.unfinished:
        return []
    found: Findings = []
    for node in service.read:
        template = node.workload.get("template")
        if not template or node.name not in course.stop:
            continue
        made = f"{node.name}: the init container {template['container']} is taken to make its file of {template['key']}"
        if template["why_unread"]:
            refusal = Refusal("proof-missing", f"{made}. No pod has shown that: {template['why_unread']}", _LET_IT_READ)
            found.append(service.request.unless_accepted(refusal))
        elif differences := node.config.get("differs_in_pod"):
            said = f"{made}, but the file in {template['pod']} differs from that in: {', '.join(differences)}."
            found.append(Refusal("config-invalid", said, _OVERRIDE if {*differences} <= _OF_THE_LOGIN else _LEAVE_IT))
        else:
            found.append(note(f"{made}. The run changes that template"))
    return found
