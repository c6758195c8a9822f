# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes a service's configuration files from TimeLock back to embedded timestamps."""

from __future__ import annotations

from dataclasses import dataclass, field

from .. import sentences
from ..refusal import Refusal
from ..sizes import CONFIG_LIMIT
from .blocks import Block, find_install, find_runtime
from .documents import DEEPEST, DocumentNode, Mapping, Scalar, Sequence, at, is_null, parse, resolved
from .edits import Unquoted
from .java_options import EMBEDDED_BLOCKS
from .logins import NewLogin, login_in, login_of, put_login, put_password_back
from .plans import Plan, unsafe
from .proofs import carried_out
from .reading import EMBEDDED, FILE_NAMES, LEADER, TIMELOCK, read_config
from .transform import TimelockBlock, Transformed, to_timelock
from .values import is_typed, mapping_of
from .versions import RUNTIME_ALONE_SWITCHES, parse_version

_SIGNS_OF_AN_ITEM = 2
"""What stands around a key or value at the least: a comma or colon, and a blank."""


@dataclass(frozen=True)
class Former:
    """The files from before the migration. ``runtime`` is None if the migration did not change that file."""

    install: str = field(repr=False)
    runtime: str | None = field(repr=False, default=None)


def to_embedded(
    install_text: str,
    runtime_text: str | None,
    former: Former | None,
    *,
    version: str,
    timelock: TimelockBlock,
    root: str | None = None,
    runtime_root: str | None = None,
    login: NewLogin | None = None,
    overrides: dict | None = None,
    names: tuple[str, str] = FILE_NAMES,
) -> Transformed:
    """The files of a node without TimeLock, and with the embedded timestamp settings of the ``former`` files.

    If the files contain ``login``, the migration put it there.

    If only the migration has changed the files, the result is ``former``, byte for byte. Otherwise the keys that it
    removed and the login that it replaced are copied from ``former``, the keys that it added are removed, and the rest
    is kept, such as the block of another service in the runtime file. Without ``former`` no leader block comes back.
    Raises Refusal as ``to_timelock`` does.
    """
    where = {"root": root, "runtime_root": runtime_root}
    if read_config(install_text, runtime_text, version=version or None, **where).mode != TIMELOCK:
        return Transformed(install_text, runtime_text, [], "", [])
    if login and _login(install_text, root) != login.username:
        login = None
    about = {**where, "version": version, "timelock": timelock, "login": login, "overrides": overrides}
    install, runtime = _former_files(install_text, runtime_text, former, about) or _edited_files(
        install_text, runtime_text, former, where, names, fenced=login is not None
    )
    if login and _login(install, root) == login.username:
        raise refuse_new_login(login.username)
    mode = read_config(install, runtime, version=version or None, **where).mode
    if mode not in (EMBEDDED, LEADER):
        raise unsafe(f"the edited file would still have the timestamp source '{mode}'.")
    return Transformed.between((install_text, runtime_text), (install, runtime), ["TimeLock removed."])


def _login(install_text: str, root: str | None) -> str | None:
    return login_of(mapping_of(find_install(parse(install_text), root).node, "keyValueService", "keyValueService"))


def refuse_new_login(username: str) -> Refusal:
    """Return the refusal for a file that would keep the fence's login after a rollback."""
    found = f"The fence's login {username} cannot be replaced: no kept file has the old login with a plain password."
    return Refusal("config-invalid", found, sentences.WRITE_OLD_LOGIN)


def _former_files(install_text, runtime_text, former, about: dict) -> tuple | None:
    """The former files, if migrating them gives exactly the current files, the runtime file's other blocks aside."""
    if former is None:
        return None
    runtime = former.runtime if former.runtime is not None else runtime_text
    try:
        again = to_timelock(former.install, runtime, **about)
    except Refusal:
        return None
    # A runtime file that named TimeLock before the migration was not kept, and would name it still.
    if former.runtime is None and runtime is not None and parse_version(about["version"]) >= RUNTIME_ALONE_SWITCHES:
        block = find_runtime(parse(runtime), about["runtime_root"], True)
        if block and block.node and block.node.entry("timelockRuntime"):
            return None
    if (again.install_text, again.runtime_text) == (install_text, runtime_text):
        return former.install, runtime
    if again.install_text != install_text or runtime_text is None:
        return None
    now, migrated, before = (
        find_runtime(parse(text), about["runtime_root"], True) for text in (runtime_text, again.runtime_text, runtime)
    )
    if not (now and migrated and before) or now.text != migrated.text:
        return None
    plan = Plan(now.document)
    _remove_switch(plan, now)
    put_password_back(plan, now, before)
    return former.install, carried_out(plan)


def _edited_files(
    install_text, runtime_text, former: Former | None, where: dict, names: tuple[str, str], fenced: bool
) -> tuple:
    document = parse(install_text, names[0])
    install = Plan(document)
    runtime = Plan(parse(runtime_text, names[1])) if runtime_text is not None else None
    block = find_install(document, where["root"])
    if block.node.entry("timelock"):
        install.remove(block, "timelock")
    if former is not None:
        old = find_install(parse(former.install), where["root"]).node
        for key in EMBEDDED_BLOCKS:
            if old.get(key) is not None:
                _require_writable(old.get(key))
                install.put(block, key, _plain(old.get(key)))
    of_runtime = runtime or install
    runtime_block = find_runtime(of_runtime.document, where["runtime_root"], runtime is not None)
    old_login = _former_login(former, runtime_text, where) if fenced and former else None
    if old_login:
        put_login(install, block, runtime, runtime_block, old_login)
    _remove_switch(of_runtime, runtime_block)
    return carried_out(install), carried_out(runtime) if runtime else None


def _former_login(former: Former, runtime_text: str | None, where: dict) -> NewLogin | None:
    install, runtime = parse(former.install), runtime_text if former.runtime is None else former.runtime
    separate = runtime is not None
    runtime_block = find_runtime(parse(runtime) if separate else install, where["runtime_root"], separate)
    return login_in(find_install(install, where["root"]), runtime_block)


def _remove_switch(plan: Plan, block: Block | None) -> None:
    """Remove timelockRuntime, and its block if left empty: that block was created for it, or is as good as absent.

    The last block of its mapping stays, as ``{}``.
    """
    entry = block.node.entry("timelockRuntime") if block and block.node else None
    if entry is None:
        return
    if len(block.node.entries) > 1:
        plan.remove(block, "timelockRuntime")
        return
    if not block.above:
        raise unsafe(f"{block.pointer} would be left without any key.")
    outer = Block(block.document, block.path[:-1], block.above[-1], block.above[:-1])
    if len(outer.node.entries) > 1:
        plan.remove(outer, block.path[-1])
    else:
        plan.replace(outer, outer.node, block.path[-1], {})


def _require_writable(node: DocumentNode) -> None:
    """Refuse a ``node`` that cannot be written out: its aliases may multiply each other, or contain themselves."""
    waiting, size = [(node, 0)], 0
    while waiting:
        one, depth = waiting.pop()
        one = resolved(one)
        if isinstance(one, Mapping):
            if len(one.names()) < len(one.entries):
                raise unsafe(f"a key of the kept file is not a single value{at(one)}.")
            inner = [part for entry in one.entries for part in (entry.key, entry.value)]
        else:
            inner = one.items if isinstance(one, Sequence) else []
        size += len(one.value) if isinstance(one, Scalar) else _SIGNS_OF_AN_ITEM * len(inner)
        if depth > DEEPEST or size > CONFIG_LIMIT.max_bytes:
            raise unsafe(f"the kept file's YAML aliases expand beyond the size limit{at(node)}.")
        waiting += [(part, depth + 1) for part in inner]


def _plain(node: DocumentNode):
    """``node`` as a value for a Plan. Unquoted numbers, booleans and nulls keep their type."""
    node = resolved(node)
    if isinstance(node, Mapping):
        return {entry.key.value: _plain(entry.value) for entry in node.entries}
    if isinstance(node, Sequence):
        return [_plain(item) for item in node.items]
    if is_null(node):
        return None
    return Unquoted(node.value) if isinstance(node, Scalar) and is_typed(node) else node.value
