# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes the list of TimeLock servers in the configuration files of a node on TimeLock."""

from __future__ import annotations

from typing import Any

from ..refusal import Refusal
from ..snapshot import SharedServiceSettings
from ..timelock.servers import in_order
from .blocks import Block, find_install, find_runtime
from .documents import Document, parse
from .plans import Plan, unsafe
from .proofs import carried_out
from .reading import FILE_NAMES, TIMELOCK, ClientConfig, read_config
from .transform import Transformed
from .values import find_servers_list, texts_of


def replace_servers(
    install_text: str,
    runtime_text: str | None,
    servers: list[str],
    *,
    root: str | None = None,
    runtime_root: str | None = None,
    names: tuple[str, str] = FILE_NAMES,
    **options: Any,
) -> Transformed:
    """Return a node's configuration files with every list of TimeLock servers replaced by ``servers``.

    All else stays. So does a node that has that list, or is not on TimeLock. ``options`` are as for read_config. Raises
    Refusal ``config-invalid`` for files that cannot be edited safely.
    """
    read_options = {"root": root, "runtime_root": runtime_root, "names": names, **options}
    before = read_config(install_text, runtime_text, **read_options)
    if before.timelock is None or before.mode != TIMELOCK or in_order(before.timelock.servers) == in_order(servers):
        return Transformed(install_text, runtime_text, [], "", [])
    documents = {"install": parse(install_text, names[0])}
    if runtime_text is not None:
        documents["runtime"] = parse(runtime_text, names[1])
    plans = _plan_server_edits(documents, servers, root, runtime_root)
    after = carried_out(plans["install"]), carried_out(plans["runtime"]) if "runtime" in plans else None
    _require_only_servers_changed(before, read_config(*after, **read_options), servers)
    summary = [f"servers {', '.join(servers)} instead of {', '.join(before.timelock.servers)}."]
    return Transformed.between((install_text, runtime_text), after, summary)


def _plan_server_edits(
    documents: dict[str, Document], servers: list[str], root: str | None, runtime_root: str | None
) -> dict[str, Plan]:
    plans = {name: Plan(document) for name, document in documents.items()}
    runtime_file = "runtime" if "runtime" in documents else "install"
    _plan_list_replacement(plans["install"], find_install(documents["install"], root), "timelock", servers)
    runtime = find_runtime(documents[runtime_file], runtime_root, runtime_file == "runtime")
    if runtime is not None:
        _plan_list_replacement(plans[runtime_file], runtime, "timelockRuntime", servers)
    return plans


def _plan_list_replacement(plan: Plan, block: Block, name: str, servers: list[str]) -> None:
    """Add an edit to ``plan`` that replaces the server list under ``name`` in ``block``, if there is one."""
    listed = find_servers_list(block.node, name)
    if listed is not None and texts_of(listed, "servers", "serversList"):
        plan.replace(block, listed, "servers", servers)


def _require_only_servers_changed(before: ClientConfig, after: ClientConfig, servers: list[str]) -> None:
    if after.problems:
        raise Refusal(after.problems[0].code, after.problems[0].found, after.problems[0].do)
    listed = after.timelock.servers if after.timelock else []
    rest: SharedServiceSettings = {**after.shared(), "timelock_servers": before.shared()["timelock_servers"]}
    if in_order(listed) != in_order(servers) or rest != before.shared():
        raise unsafe("the edit would not change exactly the list of servers.")
