# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads what a leader block says about its election, without any secret."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Collection

from ..timelock.servers import majority
from ..voters import LeaderBlock
from .documents import Mapping
from .store_settings import with_placeholders
from .values import text_of, texts_of

_LOGIN_IN_URL = re.compile(r"(?<=://)[^/]*@")
_WHOLE_PLACEHOLDER = re.compile(r"\$\{[^}]*\}")


def read_leader_block(leader: Mapping, overridden: Collection[str]) -> LeaderBlock:
    """Return what the block ``leader`` says. ``overridden`` are names of Java options, which may replace its values."""

    def is_given(key: str) -> bool:
        return not any(f".leader.{key}" in name for name in overridden)

    own = _mask(text_of(leader, "localServer", "leader") or "") if is_given("localServer") else ""
    leaders = tuple(dict.fromkeys(map(_mask, texts_of(leader, "leaders", "leader"))))
    # The service replaces a placeholder in the text, so one that stands for a whole entry may stand for several.
    if not is_given("leaders") or any(_WHOLE_PLACEHOLDER.fullmatch(url) and url != own for url in leaders):
        leaders = ()
    said = (text_of(leader, "quorumSize", "leader.quorumSize") or "") if is_given("quorumSize") else ""
    quorum = int(said) if said.isdecimal() and said.isascii() else len(leaders) and majority(len(leaders))
    return LeaderBlock(own, leaders, quorum)


def _mask(url: str) -> str:
    """Return the ``url`` without a login, and with a hash for each placeholder, which may be or hold a secret."""

    def hash_of(placeholder: str) -> str:
        return "${" + hashlib.sha256(placeholder.encode(errors="replace")).hexdigest()[:6] + "}"

    return _LOGIN_IN_URL.sub("", with_placeholders(url, hash_of))
