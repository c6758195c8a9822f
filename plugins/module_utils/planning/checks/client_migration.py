# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The automated migration at a client's first start on TimeLock: which clients support it, and whether it happened.

Sources: AtlasDB TimeLockMigrator.java, DbAtlasDbFactory.java (wired in at 0.253.2), AtlasDbFactory.java (the message
for a store without support), CassandraTimestampBackupRunner.java.
"""

from __future__ import annotations

from ...bound import ACTIVE
from ...client_config.versions import parse_version
from ...refusal import Refusal
from ...snapshot import NodeConfigSummary
from ..action_plan import ActionPlan
from ..facts import Findings, ServiceFacts
from ..grouping import group_by_key

MANUAL, AUTOMATED = "manual", "automated"
RELATIONAL_SINCE = (0, 253, 2)
BACKUP_TOLD_SINCE = (0, 65, 2)
"""Older Cassandra clients log a different number than the one that they back up."""

FORWARD_TOLD_SINCE = (0, 318, 0)
"""Older clients do not log that they fast-forward TimeLock."""

_NOT_DONE = "doesn't yet support automated migration"
_FORWARDED = "Now fast forwarding the timestamp"
_BACKUP = "[BACKUP]"


def suitable(service: ServiceFacts, course: ActionPlan) -> list:
    """A refusal where the client is to migrate its service, and cannot."""
    if (
        not service.readable_nodes
        or service.request.repair
        or (service.store_state is not None and not course.changes_store)
    ):
        return []
    found = unsuitable(service.request.migration, service.config)
    return [found] if found else []


def check_client_log_is_readable(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse a timelock_client_log that cannot be read. The run would notice that only after its point of no return."""
    if service.store_state != ACTIVE or not service.can_wait(action_plan):
        return []
    paths = ((path, node.name) for node in service.nodes if (path := node.facts.get("unreadable_client_log")))
    return [
        Refusal(
            "inventory-vars-invalid",
            f"timelock_client_log names {path}, which is no file that Ansible's user can read on {', '.join(names)}.",
            "Set it to the path of the service's log on the host, or remove it to skip the check of the log.",
        )
        for path, names in group_by_key(paths).items()
    ]


def unsuitable(migration: str, config: NodeConfigSummary) -> Refusal | None:
    """Why a service with ``config`` (of a look at a node) cannot be left to migrate itself, or None."""
    if migration not in (MANUAL, AUTOMATED):
        return Refusal("migration-unsuitable", f"timelock_migration is {migration!r}, neither manual nor automated.")
    if migration == MANUAL or config["shared"]["store"] != "relational":
        return None
    try:
        suits = parse_version(config["version"]) >= RELATIONAL_SINCE
    except Refusal as refusal:
        return refusal
    found = f"The service has AtlasDB {config['version']}. Before 0.253.2 a client cannot migrate a relational store."
    return None if suits else Refusal("migration-unsuitable", found)


def require_done(store: dict, ts: int) -> None:
    """Refuse ``migration-not-done`` where the client that was started has left the store active."""
    if store["state"] == ACTIVE:
        found = (
            f"The client was started on TimeLock, but did not invalidate its store. The bound is {store['bound']}, and "
            f"the final bound was {ts}."
        )
        raise Refusal("migration-not-done", found)


def said_since(lines: list, before: list) -> list:
    """The log ``lines`` that were not there ``before``, stripped of the line number and colon that ``grep -n`` adds.

    Every line includes its time, so a rotated log's lines differ from the old lines with the same numbers.
    """
    known = set(before)
    return [line.partition(":")[2] for line in lines if line not in known]


def require_told(lines: list, version: str, store: str, ts: int) -> None:
    """Refuse ``migration-not-done`` unless the client's log ``lines`` report a migration from ``ts``.

    Only messages that a client of ``version`` logs are required.
    """
    said = [line for line in lines if line.strip()]
    wrong = [line for line in said if _NOT_DONE in line]
    if wrong:
        raise Refusal("migration-not-done", f"The client's log says: {wrong[-1].strip()[:300]}.")
    numbers = parse_version(version)
    if numbers >= FORWARD_TOLD_SINCE and not any(_FORWARDED in line for line in said):
        raise Refusal("migration-not-done", "The client's log does not say that it has fast-forwarded TimeLock.")
    if store != "cassandra" or numbers < BACKUP_TOLD_SINCE:
        return
    if not any(_BACKUP in line and str(ts) in line for line in said):
        raise Refusal(
            "migration-not-done",
            f"The client's log does not say that it has backed up the final bound, {ts}.",
        )
