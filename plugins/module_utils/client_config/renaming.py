# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes the TimeLock namespace in a service's configuration files."""

from __future__ import annotations

from typing import Any

from ..refusal import Refusal
from ..timelock.namespace import why_illegal
from .blocks import find_install
from .documents import Document, parse
from .namespaces import OVERRIDE
from .plans import Plan, unsafe
from .proofs import carried_out
from .reading import FILE_NAMES, TIMELOCK, read_config
from .transform import Transformed, diff
from .values import flag_of, mapping_of
from .versions import parse_version

NAMESPACE_SINCE = (0, 55, 0)
"""From here on a client has a namespace, apart from timelock.client."""

OWN_OF_STORE_SINCE = (0, 575, 0)
"""From here on a relational key-value service may be given a namespace that is not its database's name."""


def to_namespace(
    install_text: str,
    runtime_text: str | None,
    namespace: str,
    *,
    version: str,
    root: str | None = None,
    names: tuple[str, str] = FILE_NAMES,
    **options: Any,
) -> Transformed:
    """The files of a node on TimeLock with ``namespace`` as its namespace there, and the same key-value service.

    A relational store is told the name too, since AtlasDB wants both to be the same. A service on Cassandra keeps the
    name of its keyspace. Nothing else changes, and nothing for a node that has that namespace, or is not on TimeLock.
    Raises Refusal: ``config-namespace-illegal``, ``config-namespace-mismatch``, ``config-client-too-old``,
    ``config-version-unknown``, ``config-invalid``. ``options`` are as for read_config.
    """
    where = {"root": root, "version": version or None, **options}
    before = read_config(install_text, runtime_text, **where)
    illegal = why_illegal(namespace)
    if illegal:
        raise Refusal("config-namespace-illegal", illegal, "Set timelock_rename_to to a name that TimeLock accepts.")
    if before.mode != TIMELOCK or before.namespace == namespace:
        return Transformed(install_text, runtime_text, [], "", [])
    numbers = parse_version(version)
    if numbers < NAMESPACE_SINCE:
        raise Refusal("config-client-too-old", f"AtlasDB {version} has no namespace in its configuration.")
    plan = _planned(parse(install_text, names[0]), root, namespace, before.store, numbers)
    text = carried_out(plan)
    _require_same_store(before, read_config(text, runtime_text, **where), namespace)
    summary = [f"namespace {namespace} instead of {before.namespace}."]
    return Transformed(text, runtime_text, ["install"], diff("install", plan.document, parse(text)), summary)


def _planned(document: Document, root: str | None, namespace: str, store: str | None, version: tuple) -> Plan:
    plan, block = Plan(document), find_install(document, root)
    kvs = mapping_of(block.node, "keyValueService", "keyValueService")
    timelock = mapping_of(block.node, "timelock", "timelock")
    plan.put(block, "namespace", namespace)
    if timelock is not None and timelock.get("client") is not None:
        plan.put_within(block, "timelock", "client", namespace)
    may_differ = flag_of(block.node, OVERRIDE, "the AtlasDB block")
    if not may_differ and store == "relational" and version >= OWN_OF_STORE_SINCE and kvs is not None:
        plan.put_within(block, "keyValueService", "namespace", namespace)
    return plan


def _require_same_store(before, after, namespace: str) -> None:
    keyspace = (before.kvs or {}).get("keyspace")
    if keyspace not in (None, namespace):
        found = f"The keyspace is {keyspace}, and AtlasDB requires the namespace to have the same name."
        raise Refusal(
            "config-namespace-mismatch", found, "Keep the namespace: a service on Cassandra cannot be renamed."
        )
    for problem in after.problems:
        raise Refusal(problem.code, problem.found, _MAY_DIFFER if problem.code == "config-namespace-mismatch" else None)
    if after.kvs != before.kvs:
        found = (
            f"The database takes its name from the namespace. With the namespace {namespace} the service would use"
            " another database."
        )
        raise Refusal(
            "config-namespace-mismatch", found, "Set dbName to the database's present name in every node's file."
        )
    if (after.mode, after.namespace) != (TIMELOCK, namespace):
        raise unsafe("the edited file would have the wrong namespace.")


_MAY_DIFFER = (
    f"AtlasDB 0.381.0 and later allows different names if {OVERRIDE} is true. Set that in every node's file first, or"
    " give the store the new name."
)
