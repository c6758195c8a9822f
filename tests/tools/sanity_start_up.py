# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each Python of ansible-test's environments imports this first, so that no text is compiled or parsed twice."""

from __future__ import annotations

import builtins
import dataclasses
import functools
import gc
import os
import typing

_compile = compile
_compile_once = functools.cache(compile)

# The linters keep most of what they allocate, so collecting it often is in vain.
gc.set_threshold(100_000)

# The import test imports each file alone, with all that it needs. Each time, Ansible's loader compiles those files, and
# their classes compile generated methods and annotations. Only the loader passes the source by keyword.
vars(builtins)["compile"] = lambda *words, **keys: _compile(*words, **keys) if words else _compile_once(**keys)
vars(dataclasses)["exec"] = lambda source, *scopes: exec(_compile_once(source, "<string>", "exec", 0, True), *scopes)
vars(typing)["compile"] = _compile_once

# pylint would start a process for each core, and each of them would parse nearly all files.
vars(os)["sched_getaffinity"] = lambda pid: {0}
