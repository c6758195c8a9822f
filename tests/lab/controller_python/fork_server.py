# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An ansible-playbook that has done its imports, and forks for each run before it has read a command line.

Importing Ansible and the collection is half of what a plan or a status costs. Only the collection's `module_utils` are
imported here: its plugins look at the run that imports them. `forked_runs.py` is the other end.
"""

from __future__ import annotations

import atexit
import importlib
import json
import os
import shutil
import signal
import socket
import sys
import tempfile
from multiprocessing.connection import Connection
from pathlib import Path

LONGEST_REQUEST = 1 << 20
PLUGINS = "ansible_collections.atlasdb.timelock.plugins"
OF_ANSIBLE = {
    "action": ("set_fact", "debug", "fail", "normal"),
    "become": ("sudo",),
    "cache": ("memory",),
    "callback": ("default", "junit", "minimal"),
    "connection": ("local", "ssh"),
    "inventory": ("host_list", "script", "auto", "yaml", "ini"),
    "shell": ("sh",),
    "strategy": ("linear",),
}


def serve(descriptor: int) -> None:
    """Fork for each request on that socket. Returns only in a run, which then goes on as any ansible-playbook."""
    _import_all()
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with socket.socket(fileno=descriptor) as requests:
        while True:
            request, descriptors, _flags, _address = socket.recv_fds(requests, LONGEST_REQUEST, 2)
            if not request:
                os._exit(0)
            if os.fork() == 0:
                break
            for one in descriptors:
                os.close(one)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    with Connection(descriptors[1], readable=False) as news:
        if run := os.fork():
            status = os.waitstatus_to_exitcode(os.waitpid(run, 0)[1])
            try:
                news.send(status)
            finally:
                os._exit(0)
        os.setsid()
        news.send(os.getpid())
    _become_run(descriptors[0], *json.loads(request))


def _import_all() -> None:
    import ansible.cli.playbook
    from ansible import constants
    from ansible.plugins import loader

    loader.init_plugin_loader()
    vars(ansible.cli)["init_plugin_loader"] = lambda _paths: None
    for kind, names in OF_ANSIBLE.items():
        for name in names:
            getattr(loader, f"{kind}_loader").get(f"ansible.builtin.{name}", class_only=True)
    loader.filter_loader.get("default")
    loader.test_loader.get("defined")
    plugins = Path(importlib.import_module(PLUGINS).__path__[0])
    for path in sorted(plugins.glob("module_utils/**/[!_]*.py")):
        importlib.import_module(".".join((PLUGINS, *path.relative_to(plugins).with_suffix("").parts)))
    shutil.rmtree(constants.DEFAULT_LOCAL_TMP)


def _become_run(output: int, command: list[str], environment: dict[str, str]) -> None:
    from ansible import constants

    for stream in (sys.stdout, sys.stderr):
        os.dup2(output, stream.fileno())
    os.close(output)
    sys.argv[:] = command
    os.environ.update(environment)
    # Ansible makes this folder as it is imported, and the workers of one run keep their notes there.
    own = tempfile.mkdtemp(prefix="ansible-local-", dir=os.path.dirname(constants.DEFAULT_LOCAL_TMP))
    constants.DEFAULT_LOCAL_TMP = own
    atexit.register(shutil.rmtree, own, ignore_errors=True)
