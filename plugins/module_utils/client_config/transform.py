# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds TimeLock to a service's configuration files."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from ..findings import Finding
from ..node.files.names import is_hold
from ..refusal import Refusal
from ..timelock.servers import how_to_list, listed_as
from .blocks import Block, find_install, find_runtime
from .differences import NO_FINAL_NEWLINE, find_changes, format_hunk, group_into_hunks
from .documents import Document, Mapping, at, parse
from .edits import edited
from .java_options import EMBEDDED_BLOCKS
from .logins import NewLogin, put_login
from .namespaces import namespace_of
from .plans import Plan, unsafe
from .proofs import proved
from .reading import FILE_NAMES
from .redaction import MaskedChange
from .store_settings import is_unresolved
from .values import mapping_of, text_of, texts_of
from .versions import INSTALL_WITH_CLIENT, RUNTIME, shape_for

SSL_OPTIONS = {
    "trust_store_path": "trustStorePath",
    "trust_store_type": "trustStoreType",
    "key_store_path": "keyStorePath",
    "key_store_password": "keyStorePassword",
    "key_store_type": "keyStoreType",
    "key_store_key_alias": "keyStoreKeyAlias",
}
_STORE_TYPES = ("JKS", "PEM", "PKCS12", "PUPPET")

_BASE_URL = re.compile(r"https?://[^\s/?#@]+(?:/[^\s?#]*[^\s?#/])?\Z")


@dataclass(frozen=True)
class TimelockBlock:
    """The TimeLock to write down: base URLs with scheme, port and context path, and its ``ssl`` (keys of
    SSL_OPTIONS, paths on the node).

    A trust store is required for ``http`` URLs as well: since 0.230.0 a client does not start without sslConfiguration.
    """

    servers: list
    ssl: dict = field(repr=False)


@dataclass(frozen=True)
class Transformed:
    """``changed_files`` holds ``install``, ``runtime``, both or none; ``diff_redacted`` a unified diff without
    secrets; ``summary`` a sentence for each change.
    """

    install_text: str = field(repr=False)
    runtime_text: str | None = field(repr=False)
    changed_files: list
    diff_redacted: str
    summary: list

    @classmethod
    def between(cls, before: tuple[str, str | None], after: tuple[str, str | None], summary: list) -> Transformed:
        """From the texts of the install and the runtime configuration."""
        changed = {name: pair for name, pair in zip(("install", "runtime"), zip(before, after)) if pair[0] != pair[1]}
        words = "".join(diff(name, *map(parse, pair)) for name, pair in changed.items())
        return cls(*after, list(changed), words, summary)


def to_timelock(
    install_text: str,
    runtime_text: str | None = None,
    *,
    version: str,
    timelock: TimelockBlock,
    root: str | None = None,
    runtime_root: str | None = None,
    login: NewLogin | None = None,
    overrides: dict | None = None,
    names: tuple[str, str] = FILE_NAMES,
) -> Transformed:
    """The files of a node with ``timelock`` and any ``login`` added, and the blocks for embedded timestamps removed.

    The format depends on the client's ``version`` (AtlasDB's release notes 0.55.0, 0.67.0, 0.75.0). From 0.67.0 on the
    servers go into the runtime block, created where ``runtime_root`` names one that is not there; where no runtime
    block is known at all, they go into the install configuration, which every version reads. ``runtime_text`` is None
    for a service with one file. ``overrides`` of kvs say the namespace where only the service itself could resolve it;
    then it is written down. ``names`` are what refusals call the two files.

    Unrelated lines stay byte for byte. A second call changes nothing. Raises Refusal: ``config-invalid`` (also for
    files that cannot be edited safely), ``config-namespace-*``, ``config-version-unknown``, ``config-client-too-old``,
    ``config-other-timelock``, ``config-tls-missing``, ``inventory-empty``.
    """
    shape = shape_for(version)
    wanted = _servers_list(timelock)
    if is_hold(install_text.encode(errors="replace")):
        found = "A run has held this file to keep the node down. The real configuration is the kept file beside it."
        raise Refusal("config-invalid", found, "Edit neither file by hand. See 'Nodes stay held' in the manual.")

    def plan(install: Document, runtime: Document | None) -> _Work:
        return _Work(install, runtime, root, runtime_root, shape, wanted, login, overrides)

    work = plan(parse(install_text, names[0]), parse(runtime_text, names[1]) if runtime_text is not None else None)
    install, runtime = edited(work.install), edited(work.runtime) if work.runtime else None
    proven = proved(work.install, install), proved(work.runtime, runtime) if work.runtime else None
    again = plan(*proven)
    if again.install.changes or (again.runtime and again.runtime.changes):
        raise unsafe("repeating the edit would change the file again.")
    plans = [("install", work.install, again.install), ("runtime", work.runtime, again.runtime)]
    changed = [(name, before.document, after.document) for name, before, after in plans if before and before.changes]
    words = "".join(diff(name, before, after) for name, before, after in changed)
    return Transformed(install, runtime, [name for name, _before, _after in changed], words, work.summary)


class _Work:
    """The plans for both files; ``runtime`` is None for a service with one file."""

    def __init__(
        self, install: Document, runtime: Document | None, root, runtime_root, shape, wanted, login, overrides
    ):
        self.install = Plan(install)
        self.runtime = Plan(runtime) if runtime is not None else None
        self.summary = []
        self._block = find_install(install, root)
        runtime_block = find_runtime(install if runtime is None else runtime, runtime_root, runtime is not None)
        if runtime_block is not None and runtime_block.node is self._block.node:
            raise Refusal(
                "config-invalid",
                f"{runtime_block.pointer} is named both as the install block and as the runtime block.",
                "Correct atlasdb_config_root or atlasdb_runtime_config_root: they must name different blocks.",
            )
        namespace = namespace_of(self._block.node, overrides)
        for problem in namespace.problems:
            raise Refusal(problem.code, problem.found, problem.do)
        for key in EMBEDDED_BLOCKS:
            if self._block.node.entry(key):
                self.install.remove(self._block, key)
                self.summary.append(f"{self._block.pointer}: {key} removed.")
        if login:
            self.summary += put_login(self.install, self._block, self.runtime, runtime_block, login)
        settings = {}
        if shape == INSTALL_WITH_CLIENT:
            settings["client"] = namespace.name
        elif not namespace.explicit:
            self.install.put(self._block, "namespace", namespace.name)
            self.summary.append(f"{self._block.pointer}: namespace {namespace.name} added.")
        if shape == RUNTIME and runtime_block is not None:
            self._write_runtime(runtime_block, wanted)
        else:
            settings["serversList"] = wanted
        self._write_install(settings, wanted)

    def _write_install(self, settings: dict, wanted: dict) -> None:
        """Write the ``timelock`` block, even as ``timelock: {}`` beside a runtime block.

        The choice of TimeLock must not depend on the runtime file alone.
        """
        block = self._block
        existing = mapping_of(block.node, "timelock", "timelock")
        if existing is None:
            self.install.put(block, "timelock", settings)
            self.summary.append(f"{block.pointer}: timelock added.")
            return
        _check_same(existing.get("serversList"), wanted, f"{block.pointer}/timelock")
        for key, value in settings.items():
            if existing.get(key) is None:
                self.install.put_within(block, "timelock", key, value)
                self.summary.append(f"{block.pointer}: timelock.{key} added.")

    def _write_runtime(self, block: Block, wanted: dict) -> None:
        plan = self.runtime or self.install
        new = {"serversList": wanted}
        if block.node is None:
            plan.create(block, {"timelockRuntime": new})
        else:
            existing = mapping_of(block.node, "timelockRuntime", "timelockRuntime")
            if existing is not None and existing.get("serversList") is not None:
                _check_same(existing.get("serversList"), wanted, f"{block.pointer}/timelockRuntime")
                return
            if existing is not None:
                plan.put_within(block, "timelockRuntime", "serversList", wanted)
            else:
                plan.put(block, "timelockRuntime", new)
        self.summary.append(f"{block.pointer}: timelockRuntime added, with {', '.join(wanted['servers'])}.")


def _servers_list(timelock: TimelockBlock) -> dict:
    servers = list(timelock.servers)
    if not servers:
        do = "Put TimeLock's servers into the group timelock_servers, or list their URLs in timelock_server_urls."
        raise Refusal("inventory-empty", "There is no TimeLock server to write into the configuration.", do)
    for number, server in enumerate(servers, start=1):
        if not _BASE_URL.match(server):
            found = f"{listed_as(number, server)} is not a base URL."
            raise Refusal("timelock-not-timelock", found, how_to_list(server))
    ssl = {key: value for key, value in timelock.ssl.items() if value is not None}
    unknown = sorted(set(ssl) - set(SSL_OPTIONS))
    if unknown:
        do = "Correct or remove that key in timelock_client_ssl."
        raise Refusal("config-tls-missing", f"AtlasDB's sslConfiguration has no option {', '.join(unknown)}.", do)
    if not ssl.get("trust_store_path"):
        name = SSL_OPTIONS["trust_store_path"]
        raise Refusal(
            "config-tls-missing",
            f"timelock_client_ssl has no {name}. An AtlasDB client does not start without one, even with http.",
        )
    needy = [key for key in ("key_store_password", "key_store_key_alias") if ssl.get(key)]
    if needy and not ssl.get("key_store_path"):
        found = f"timelock_client_ssl has {SSL_OPTIONS[needy[0]]}, but no {SSL_OPTIONS['key_store_path']}."
        raise Refusal(
            "config-tls-missing", found, "Add keyStorePath, or remove the other key from timelock_client_ssl."
        )
    return {
        "servers": servers,
        "sslConfiguration": {SSL_OPTIONS[key]: str(ssl[key]) for key in SSL_OPTIONS if key in ssl},
    }


def tls_problems(ssl: dict) -> list[Finding]:
    """Why a client would not start with ``ssl``, which has AtlasDB's own keys (SslConfiguration.java)."""
    said = {option: str(ssl.get(key) or "") for option, key in SSL_OPTIONS.items()}
    wrong = {}
    for kind, path in (("trust_store_type", "trust_store_path"), ("key_store_type", "key_store_path")):
        if said[kind].upper() not in ("", *_STORE_TYPES) and not is_unresolved(said[kind]):
            wrong[kind] = f"is {said[kind]}", f"Write one of {', '.join(_STORE_TYPES)}."
        if said[path].startswith("~"):
            wrong[path] = f"is {said[path]}, and Java does not expand ~", "Write the absolute path."
    is_jks = said["key_store_type"] == "JKS" if said["key_store_type"] else said["key_store_path"].endswith(".jks")
    if said["key_store_path"] and is_jks and not said["key_store_password"]:
        wrong["key_store_password"] = "is missing, and a JKS key store needs it", "Add the password, from a vault."
    return [
        Finding("config-tls-missing", f"{SSL_OPTIONS[option]} in timelock_client_ssl {found}.", do)
        for option, (found, do) in wrong.items()
    ]


def _check_same(existing, wanted: dict, where: str) -> None:
    """Raise Refusal ``config-other-timelock`` if an existing serversList differs from ``wanted``.

    The message names the keys of sslConfiguration, not their values.
    """
    if existing is None:
        return
    if not isinstance(existing, Mapping):
        raise Refusal("config-invalid", f"serversList in {where} is not a block of keys{at(existing)}.")
    servers = texts_of(existing, "servers", "serversList")
    if set(servers) != set(wanted["servers"]):
        raise Refusal(
            "config-other-timelock",
            f"{where} lists {', '.join(servers) or 'no servers'} for TimeLock, not {', '.join(wanted['servers'])}.",
        )
    ssl = mapping_of(existing, "sslConfiguration", "sslConfiguration")
    keys = {_camel(name): name for name in ssl.names()} if ssl else {}
    said = {key: text_of(ssl, name, "sslConfiguration") for key, name in keys.items()}
    different = sorted(
        key for key in {*said, *wanted["sslConfiguration"]} if said.get(key) != wanted["sslConfiguration"].get(key)
    )
    if different:
        raise Refusal(
            "config-other-timelock",
            f"{where} has other TLS settings than timelock_client_ssl: {', '.join(different)}.",
            "Remove that block from the node's file, or change timelock_client_ssl to match it.",
        )


def _camel(key: str) -> str:
    return re.sub("-([a-z])", lambda found: found.group(1).upper(), key)


def diff(name: str, before: Document, after: Document) -> str:
    """The unified diff of a file, without secrets. It compares the true lines, so a changed secret is a change too."""
    old = (before.bom + before.text).splitlines(keepends=True)
    new = (after.bom + after.text).splitlines(keepends=True)
    hunks = group_into_hunks(find_changes(old, new), len(old))
    if not hunks:
        return ""

    masked = MaskedChange(before, after)
    shown_old = masked.show_before().splitlines(keepends=True)
    shown_new = masked.show_after().splitlines(keepends=True)
    lines = [f"--- {name} before\n", f"+++ {name} after\n"]
    for hunk in hunks:
        for line in format_hunk(hunk, shown_old, shown_new):
            text = line.splitlines()[0]
            lines.append(f"{text}\n")
            if text == line and not line.startswith(" "):
                lines.append(NO_FINAL_NEWLINE)
    return "".join(lines)
