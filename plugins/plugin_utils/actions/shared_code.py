# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compiled templates, which the workers of a run share.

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


class SharedCode:
    """A table in the memory of this process and all that it forks. Only pages that are written take room.

    It has no lock, which a killed worker would keep. A slot's digest covers the text and its code, so a slot that is
    half written, or has gone to another text, counts as empty.
    """

    def __init__(self, slots: int = 2048):
        self._slots = slots
        self._memory = mmap.mmap(-1, slots * _SLOT_BYTES)

    def code_of(self, text: str, compile_anew: Callable[[], CodeType]) -> CodeType:
        """The code that any of the processes has compiled for ``text``, or else that of ``compile_anew``."""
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
