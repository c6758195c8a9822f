# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Merges a configuration's store settings with the operator's overrides, and reports missing values.

A Finding stands in for a value that cannot be read from the file.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass

from ..findings import Finding
from ..masking import is_secret_name
from ..printable import key_name
from ..refusal import Refusal
from .documents import Alias, DocumentNode, Mapping, Scalar, at, is_null, resolved
from .values import text_read

_TLS = ("ca_path", "client_cert", "client_key", "validate_certs")
_TRUE = ("true", "yes", "on", "1", "y", "t")
"""What Ansible takes as true."""
_FALSE = ("false", "no", "off", "0", "n", "f")
_CORRECT = "Correct atlasdb_kvs_overrides."
_PORT = re.compile(r"[0-9]{1,5}\Z")
_QUOTED_NUMBER = re.compile(r"\s*\+?[0-9]{1,9}\s*\Z", re.ASCII)
_PLACEHOLDER = re.compile(r"\$\{[^}]*\}")

NAMESPACE = "namespace"
"""A key of the overrides that is no option of ``kvs``."""


@dataclass(eq=False)
class Replaced(Scalar):
    """A tree node for a value that the running service gets from a Java ``option``."""

    option: str

    @classmethod
    def by(cls, option: str, at: DocumentNode) -> Replaced:
        """A value that ``option`` sets, at the position of the node ``at``."""
        return cls(at.start, at.end, None, None, f"${{-D{option}}}", False, option)


def drop_repeated(problems: list[Finding]) -> list[Finding]:
    """Return each of the ``problems`` once, with the first advice that was given for it."""
    first: dict[tuple[str, str], Finding] = {}
    for problem in problems:
        first.setdefault((problem.code, problem.found), problem)
    return list(first.values())


def is_unresolved(value: object) -> bool:
    """Whether ``value`` is a text with a placeholder in it."""
    return isinstance(value, str) and "}" in value.partition("${")[2]


def get_resolved_text(value: object) -> str | None:
    """Return ``value`` if it is a text without a placeholder."""
    return value if isinstance(value, str) and not is_unresolved(value) else None


def read_login(user: object, password: object) -> dict[str, str] | None:
    """Return the service's own login, even if the collection uses another; None if only the service can resolve it."""
    name, secret = get_resolved_text(user), get_resolved_text(password)
    return {"username": name, "password": secret} if name and secret else None


def with_placeholders(text: str, replaced_by: Callable[[str], str]) -> str:
    """``text`` with each placeholder replaced. None ends after the last brace, so the search does not go there."""
    head, brace, tail = text.rpartition("}")
    return _PLACEHOLDER.sub(lambda found: replaced_by(found.group()), head + brace) + tail


def unresolved(name: str, option: str) -> Finding:
    """The Finding for a placeholder under AtlasDB's key ``name``. Giving ``option`` of ``kvs`` settles it."""
    return Finding(
        "config-secret-encrypted",
        f"{name} of the store is encrypted or a placeholder.",
        f"Only the service can resolve it. Set {option} in atlasdb_kvs_overrides, and keep any secret in a vault.",
    )


def told(block: Mapping, key: str, name: str) -> str | Finding | None:
    """The text under ``key`` as AtlasDB reads it, None where it is absent; ``name`` is the block's, for the message.

    A Finding where AtlasDB reads another text than the one that is written.
    """
    entry = block.entry(key)
    return None if entry is None or is_null(entry.value) else told_by(entry.value, key, name)


def told_number(block: Mapping, key: str, name: str) -> str | Finding | None:
    """Like ``told``, for an integer. AtlasDB reads a quoted one as decimal."""
    value = told(block, key, name)
    return str(int(value)) if isinstance(value, str) and _QUOTED_NUMBER.match(value) else value


def told_by(node: DocumentNode, key: str, name: str) -> str | Finding:
    """Like ``told``, for a node, which may be a list item."""
    value = resolved(node)
    if not isinstance(value, Scalar):
        raise Refusal("config-invalid", f"{key} in {name} is not a single value{at(value)}.")
    if isinstance(value, Replaced):
        return Finding(
            "config-invalid",
            f"The Java option {value.option} replaces {key} in {name}.",
            "Set the value in atlasdb_kvs_overrides. Or write it into every node's file, and start without the option.",
        )
    if isinstance(node, Alias):
        return value.value if node.anchor == value.value else _misread(key, name, f"is the alias *{node.anchor}", node)
    if text_read(value) == value.value:
        return value.value
    return _misread(key, name, "is not quoted" if is_secret_name(key) else f"is {value.value} without quotes", value)


def _misread(key: str, name: str, how: str, node: DocumentNode) -> Finding:
    return Finding(
        "config-invalid",
        f"{key} in {name} {how}, so AtlasDB may read another value than is written{at(node)}.",
        f"Find out which {key} the service really uses, and write that in quotes into every node's file.",
    )


@dataclass(frozen=True)
class StoreAddress:
    """``kvs`` as the modules take it, None where ``problems`` say why.

    ``objections`` are against keys, and the operator may have settled them.
    """

    kvs: dict | None
    problems: list
    objections: tuple = ()


@dataclass(frozen=True)
class Options:
    """The options of ``kvs`` for one type.

    ``names`` may be overridden. ``needed`` maps each required option to its block and key in AtlasDB's configuration.
    ``ports`` are the options that hold ports.
    """

    kind: str
    names: tuple
    needed: dict
    ports: tuple

    def address(
        self, block: Mapping, said: dict, overrides: dict, objections: tuple, called: dict[str, str]
    ) -> StoreAddress:
        """The address from ``said`` with ``overrides`` applied, in which ``host`` may stand for ``hosts``.

        ``block`` is where the options stand in the file. ``called`` has AtlasDB's own names for options that are
        named otherwise.
        """
        unknown = sorted(set(map(key_name, overrides)) - {*self.names, *_TLS, "host", NAMESPACE})
        if unknown:
            found = f"atlasdb_kvs_overrides has the unknown key {', '.join(unknown)}."
            do = f"{_CORRECT} Its keys are {', '.join(sorted({*self.names, *_TLS, NAMESPACE}))}."
            return StoreAddress(None, [Finding("config-invalid", found, do)])
        given = given_of(overrides)
        if wrong := self._wrong_overrides(given):
            return StoreAddress(None, [Finding("config-invalid", found, _CORRECT) for found in wrong])
        kvs = {**said, **{key: value for key, value in given.items() if key != NAMESPACE}}
        untold = [value for value in kvs.values() if isinstance(value, Finding)]
        names = {**{key: name for key, (_block, name) in self.needed.items()}, **called}
        encrypted = _encrypted({key: value for key, value in said.items() if key not in given}, names)
        ports = filter(None, (wrong_port(kvs[name], block) for name in self.ports))
        problems = drop_repeated([*untold, *encrypted, *self._missing(block, kvs), *ports])
        if problems:
            return StoreAddress(None, problems, objections)
        return StoreAddress({"type": self.kind, **kvs, **{port: int(kvs[port]) for port in self.ports}}, [], objections)

    def _missing(self, block: Mapping, kvs: dict) -> list:
        return [
            Finding("config-invalid", f"{path} has no {name}{at(block)}.")
            for key, (path, name) in self.needed.items()
            if kvs[key] in (None, "", [], [""])
        ]

    def _wrong_overrides(self, given: dict) -> list[str]:
        """A sentence for each value that no module would take. Hosts and logins may hold a password."""
        wrong = {}
        for key, value in given.items():
            is_login = isinstance(value, dict) and {*value} == {"username", "password"}
            if key in self.ports and (is_unresolved(value) or wrong_port(value)):
                wrong[key] = f"is {value}, which is not a number from 1 to 65535"
            elif key in ("tls", "validate_certs", "verify_names") and str(value).lower() not in _TRUE + _FALSE:
                wrong[key] = f"is {value}, which is neither true nor false"
            elif key == "hosts" and any("://" in host or "@" in host[1:] for host in value):
                wrong[key] = "has a URL or a login, but takes only names or addresses"
            elif key == "service_login" and not is_login:
                wrong[key] = "must have username and password, and nothing else"
        return [f"{key} in atlasdb_kvs_overrides {found}." for key, found in wrong.items()]


def _encrypted(said: dict, names: dict[str, str]) -> list:
    """A Finding for each value with a placeholder, which only the service itself can resolve."""
    texts = {key: " ".join(value) if isinstance(value, list) else value for key, value in said.items()}
    return [unresolved(names.get(key, key), key) for key, text in texts.items() if is_unresolved(text)]


def given_of(overrides: dict) -> dict:
    """The operator's overrides of ``kvs``, without nulls. ``hosts`` may be a comma-separated string, as in a URL."""
    given = {"hosts" if key == "host" else key: value for key, value in overrides.items() if value is not None}
    if "hosts" in given:
        hosts = given["hosts"]
        given["hosts"] = [str(host).strip() for host in (hosts if isinstance(hosts, list) else str(hosts).split(","))]
    return given


def wants_all_verified(overrides: dict) -> bool:
    """Whether the operator asks for full certificate verification, even if the service verifies less."""
    return str(overrides.get("validate_certs")).lower() in _TRUE


def wrong_port(port: str | int | Finding, block: Mapping | None = None) -> Finding | None:
    """The Finding if ``port`` is no valid port. An unresolved value passes."""
    if isinstance(port, Finding) or is_unresolved(port) or (_PORT.match(str(port)) and 0 < int(port) < 65536):
        return None
    found = f"The port {port} of the store{at(block)} is not a number from 1 to 65535."
    return Finding("config-invalid", found)
