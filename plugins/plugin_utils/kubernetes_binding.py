# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Bind a run to the clusters, namespaces and workloads that its plan has read.

kubectl reads the kubeconfig anew at each call, and the operator may change it meanwhile. So the first use of a context
is noted, in memory that the run's workers share, and every later call is told where to go.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
from collections.abc import Mapping
from contextlib import suppress
from functools import cache
from typing import Any, NamedTuple

from ..module_utils.kubernetes.kubectl import Runner
from ..module_utils.refusal import Refusal
from .memory_files import append_note, open_in_memory, read_all, read_notes

VARIABLE = "TIMELOCK_KUBE_CONTEXTS"
"""Hands the contexts on to a printed command, each as NAME:NAMESPACE:CLUSTER. A star marks the current one."""
_ENTRY = re.compile(r"(\*?)(.+?):([a-z0-9-]*):([0-9a-f]{8})(?:,|$)")
_SECONDS = 30
_RUN, _CONTEXT, _WORKLOAD = "run", "context", "workload"
_NOTES = open_in_memory()
"""Ansible loads this file in its main process, together with the first action."""


class Context(NamedTuple):
    """A context of kubectl, as the run has first found it. What is empty is left to kubectl."""

    name: str
    namespace: str = ""
    cluster: str = ""
    """A digest of the server's address and of its certificate authority."""
    kubeconfig: str = ""
    """One that has only this context, with its login."""
    files: str = ""
    """The state of the operator's kubeconfig files at that time."""


def begin_binding(previous_run: str) -> None:
    """Bind from now on. What was noted for an earlier run of the same call of ansible-playbook counts no more."""
    append_note(_NOTES, [_RUN, previous_run, "", ""])


def bind_context(name: str, runner: Runner) -> Context:
    """Return the context that the inventory calls ``name``; an empty name is the current one.

    Raises Refusal ``plan-stale`` if it leads to another cluster than VARIABLE says.
    """
    if noted := _read(_CONTEXT).get(name):
        return Context(*noted)
    if not read_all(_NOTES):  # a module is called outside the playbooks
        return Context(name)
    handed = _read_variable().get(name, Context(name))
    found = _view(handed.name, _stat_files(), runner)
    if handed.cluster and found.cluster not in ("", handed.cluster):
        said = f"kubectl's context {found.name} leads to another cluster than the one that this command is for."
        do = f"Use the kubeconfig of the run that has printed it. If only the address is new, leave out {VARIABLE}."
        raise Refusal("plan-stale", said, do)
    return Context(*_keep(_CONTEXT, name, found._replace(namespace=handed.namespace or found.namespace)))


def choose_kubeconfig(context: Context, runner: Runner) -> list[str]:
    """Return the option for the kept kubeconfig, if the operator's no longer leads to the cluster of ``context``.

    As long as it does, it is used: it may have a newer login.
    """
    files = _stat_files()
    if not context.cluster or files == context.files or _view(context.name, files, runner).cluster == context.cluster:
        return []
    return [f"--kubeconfig=/proc/{os.getpid()}/fd/{_open_with(context.kubeconfig)}"]


def bind_workload(key: str, uid: str) -> None:
    """Note the UID of a workload, unless the run has seen one under this ``key``."""
    if read_all(_NOTES):
        _keep(_WORKLOAD, key, uid)


def find_uid(key: str) -> str:
    """Return the UID that is noted for a workload; empty if there is none."""
    return str(_read(_WORKLOAD).get(key, ""))


def describe_contexts() -> str:
    """Return the value of VARIABLE that leads another run to the same clusters and namespaces."""
    noted = {name: Context(*context) for name, context in _read(_CONTEXT).items()}
    known = {**_read_variable(), **{name: context for name, context in noted.items() if context.cluster}}
    return ",".join(
        f"{'' if name else '*'}{context.name}:{context.namespace}:{context.cluster}"
        for name, context in sorted(known.items())
    )


def _read_variable() -> dict[str, Context]:
    entries = _ENTRY.findall(os.environ.get(VARIABLE, ""))
    return {"" if star else name: Context(name, namespace, cluster) for star, name, namespace, cluster in entries}


@cache
def _view(name: str, files: str, runner: Runner) -> Context:
    """Read a context from the kubeconfig. In a pod kubectl needs none, and otherwise its next call says why not."""
    command = ["kubectl", *([f"--context={name}"] if name else []), "config", "view", "--minify", "--flatten"]
    with suppress(OSError, ValueError, LookupError, TypeError):
        text = runner([*command, "--output=json"], "", _SECONDS).output
        config = json.loads(text)
        context, cluster = config["contexts"][0], config["clusters"][0]["cluster"]
        digest = hashlib.sha256(f"{cluster['server']} {cluster.get('certificate-authority-data')}".encode())
        # In a pod, kubectl takes the pod's namespace if the context has none.
        usual = "" if "KUBERNETES_SERVICE_HOST" in os.environ else "default"
        namespace = context["context"].get("namespace") or usual
        return Context(context["name"], namespace, digest.hexdigest()[:8], text, files)
    return Context(name)


def _stat_files() -> str:
    states = []
    for path in (os.environ.get("KUBECONFIG") or os.path.expanduser("~/.kube/config")).split(os.pathsep):
        with suppress(OSError):
            status = os.stat(path)
            states.append((status.st_ino, status.st_ctime_ns, status.st_size))
    return repr(states)


@cache
def _open_with(text: str) -> int:
    descriptor = open_in_memory()
    os.write(descriptor, text.encode())
    return descriptor


def _read_notes() -> tuple[str, list[list[Any]]]:
    """Return the mark of the present run, and all notes."""
    notes = read_notes(_NOTES)
    return next((run for kind, run, _key, _value in reversed(notes) if kind == _RUN), ""), notes


def _read(wanted: str) -> Mapping[str, Any]:
    """Return the present run's notes of one kind. Of two workers that have noted a key, the first counts."""
    present, notes = _read_notes()
    return {key: value for kind, run, key, value in reversed(notes) if (kind, run) == (wanted, present)}


def _keep(kind: str, key: str, value: object) -> Any:
    """Note ``value`` unless ``key`` has one, and return the one that counts."""
    if key not in _read(kind):
        append_note(_NOTES, [kind, _read_notes()[0], key, value])
    return _read(kind)[key]
