# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cache of compiled Jinja templates, which the workers of a run share.

To compile a task's templates is half of what its worker does, and each host has a new worker.
"""

from __future__ import annotations

import hashlib
import marshal
import mmap
import zlib
from collections.abc import Callable
from types import CodeType

_SLOT_BYTES = 1 << 15
_DIGEST_BYTES, _LENGTH_BYTES = 32, 4


class SharedTemplateCache:
    """A cache of compiled templates, in memory that this process shares with all processes that it forks.

    It has no lock, which a killed worker would keep. A slot's digest covers the text and its code, so a slot that is
    half written, or has gone to another text, counts as empty. Only pages that are written take room.
    """

    def __init__(self, slots: int = 2048):
        self._slots = slots
        self._memory = mmap.mmap(-1, slots * _SLOT_BYTES)

    def get_or_compile(self, text: str, compile_anew: Callable[[], CodeType]) -> CodeType:
        """Return the cached code of the template ``text``, or else compile it with ``compile_anew`` and cache it."""
        key = hashlib.sha256(text.encode(errors="surrogatepass")).digest()
        slot = zlib.crc32(key) % self._slots * _SLOT_BYTES
        length_at, code_at = slot + _DIGEST_BYTES, slot + _DIGEST_BYTES + _LENGTH_BYTES
        length = min(int.from_bytes(self._memory[length_at:code_at], "big"), _SLOT_BYTES)
        packed = self._memory[code_at : code_at + length]
        if self._memory[slot:length_at] == hashlib.sha256(key + packed).digest():
            code: CodeType = marshal.loads(packed)
            return code
        code = compile_anew()
        packed = marshal.dumps(code)
        entry = hashlib.sha256(key + packed).digest() + len(packed).to_bytes(_LENGTH_BYTES, "big") + packed
        if len(entry) <= _SLOT_BYTES:
            self._memory[slot : slot + len(entry)] = entry
        return code
