# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A module of the collection runs in a fork of its worker, if its host is this machine with the lab's Python.

Three quarters of such a call would go to starting Python and importing what the worker has already. The module is still
a process of its own, with Ansible's loader, arguments and result. With become or an environment it runs as usual.
"""

from __future__ import annotations

import ast
import atexit
import os
import re
import signal
import sys
import tempfile
import traceback
from typing import Any, NoReturn

from ansible.module_utils import _internal
from ansible.module_utils._internal._ansiballz import _loader

PLAIN_CALL = re.compile(r"/bin/sh -c (/[\w/.-]+)")
ARGUMENT = re.compile(rb"^(module_fqn|profile|params)=(.*),$", re.MULTILINE)
MODULES = "ansible_collections.atlasdb.timelock.plugins.modules."


def use_in(connection: Any) -> None:
    """Patch the class of Ansible's local connection."""
    execute = connection.exec_command

    def exec_command(self: Any, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> Any:
        call = PLAIN_CALL.fullmatch(cmd)
        if call and in_data and _is_lab_python(call[1]):
            written = in_data.rpartition(b"_ansiballz_main(\n")[2].partition(b"\nzip_data=")[0]
            given = {name.decode(): ast.literal_eval(value.decode()) for name, value in ARGUMENT.findall(written)}
            if given.get("module_fqn", "").startswith(MODULES):
                return _run_forked(self.cwd, **given)
        return execute(self, cmd, in_data=in_data, sudoable=sudoable)

    connection.exec_command = exec_command


def _is_lab_python(path: str) -> bool:
    """Whether it lies in a lab's folder. A test's own wrapper lies elsewhere, and must run."""
    return os.path.exists(os.path.join(os.path.dirname(path), "lab.json"))


def _run_forked(folder: str | None, module_fqn: str, profile: str, params: str) -> tuple[int, bytes, bytes]:
    reading, writing = os.pipe()
    with open(reading, "rb") as stdout, tempfile.TemporaryFile() as stderr:
        if not (pid := os.fork()):
            _be_module(folder, writing, stderr.fileno(), module_fqn, profile, params)
        os.close(writing)
        printed = stdout.read()
        status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
        stderr.seek(0)
        return status, printed, stderr.read()


def _be_module(folder: str | None, stdout: int, stderr: int, module_fqn: str, profile: str, params: str) -> NoReturn:
    status = 1
    try:
        os.chdir(folder or ".")
        os.dup2(stdout, 1)
        os.dup2(stderr, 2)
        os.closerange(3, os.sysconf("SC_OPEN_MAX"))
        sys.stdout, sys.stderr = os.fdopen(1, "w", closefd=False), os.fdopen(2, "w", closefd=False)
        signal.signal(signal.SIGINT, signal.default_int_handler)
        for number in (signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_DFL)
        atexit._clear()
        _internal.is_controller = False
        # The fork knows its worker's secrets already.
        _loader.run_module(
            json_params=params.encode(), profile=profile, module_fqn=module_fqn, modlib_path="", extensions={},
            secrets=frozenset(),
        )  # fmt: skip
    except SystemExit as end:
        status = end.code if isinstance(end.code, int) else int(end.code is not None)
    except BaseException:
        traceback.print_exc()
    finally:
        try:
            atexit._run_exitfuncs()
            sys.stdout.flush()
            sys.stderr.flush()
        finally:
            os._exit(status)
