# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a workload's configuration template matches the file that an init container makes of it in the pod."""

from __future__ import annotations

from ...findings import build_note
from ...refusal import Refusal
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..facts import Findings, ServiceFacts
from .manual_migration import CONFIRM_ADVICE

_ALLOW_POD_READ_ADVICE = (
    "Give the login the right to create pods/exec, and check that the image has cat. Or check yourself that the "
    f"pod's file and the template have the same store, namespace and timestamp source, and {CONFIRM_ADVICE}"
)
_OVERRIDE_ADVICE = "Give the value from the pod's file in atlasdb_kvs_overrides."
_TEMPLATE_ADVICE = (
    "Write the real value into the template, or ${NAME} for a variable of the container, and deploy that. If the pod is"
    " older than the template, use kubectl rollout restart, and delete no pod. If this is the wrong template, name"
    " another in atlasdb_kubernetes_templates."
)
_LOGIN_KEYS = {"hosts", "port", "user", "service_user", "password"}


def check_pods_match_templates(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse a workload unless the configuration file in a serving pod agrees with the template it is made from.

    A run that goes on with an unfinished one has had that proof. So has a workload that it does not stop.
    """
    if action_plan.todo not in RUN_ACTIONS or service.record.has_unfinished_run:
        return []
    findings: Findings = []
    for node in service.readable_nodes:
        template = node.workload.get("template")
        if not template or node.name not in action_plan.stop:
            continue
        made = (
            f"{node.name}: the plan assumes that the init container {template['container']} generates the "
            f"configuration file from {template['key']}"
        )
        if template["why_unread"]:
            refusal = Refusal(
                "proof-missing",
                f"{made}. No pod confirms that: {template['why_unread']}",
                _ALLOW_POD_READ_ADVICE,
            )
            findings.append(service.request.refuse_unless_accepted(refusal))
        elif differences := node.config.get("differs_in_pod"):
            found = f"{made}, but the file in {template['pod']} differs from it in: {', '.join(differences)}."
            findings.append(
                Refusal(
                    "config-invalid", found, _OVERRIDE_ADVICE if {*differences} <= _LOGIN_KEYS else _TEMPLATE_ADVICE
                )
            )
        else:
            findings.append(build_note(f"{made}. The run changes that template. No action is needed"))
    return findings
