# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Pins a run to the Kubernetes clusters, namespaces and workloads that its plan has read.

kubectl reads the kubeconfig anew at each call, and the operator may change it meanwhile. So the first use of a context
is recorded, in memory that the run's workers share, and every later call names that context.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import tempfile
from collections.abc import Mapping
from contextlib import suppress
from functools import cache
from multiprocessing.util import Finalize
from typing import Any, NamedTuple

from ..module_utils.kubernetes.kubectl import CommandRunner
from ..module_utils.refusal import Refusal
from .memory_files import append_json_line, open_memory_file, read_json_lines, read_whole_file

CONTEXTS_VARIABLE = "TIMELOCK_KUBE_CONTEXTS"
"""The environment variable that passes the pinned kubectl contexts on to a printed command.

Each is written as NAME:NAMESPACE:CLUSTER. A star marks the current one.
"""
_CONTEXT_ENTRY = re.compile(r"(\*?)(.+?):([a-z0-9-]*):([0-9a-f]{8})(?:,|$)")
_KUBECTL_TIMEOUT_SECONDS = 30
_RUN, _CONTEXT, _WORKLOAD = "run", "context", "workload"
_BINDINGS_FILE = open_memory_file()
"""The in-memory file in which a run's workers share the contexts and workloads that the run is pinned to.

Ansible loads this module in its main process, together with the first action.
"""


class KubeContext(NamedTuple):
    """A snapshot of a kubectl context, taken when a run first uses it. An empty field means kubectl's default."""

    name: str
    namespace: str = ""
    cluster: str = ""
    """A digest of the server's address and of its certificate authority."""
    kubeconfig: str = ""
    """The text of a kubeconfig that has only this context, with its credentials."""
    files: str = ""
    """The inode, change time and size of the operator's kubeconfig files when the context was read."""


def start_pinning_for_new_run(previous_run: str) -> None:
    """Start a new run's record of the kubectl contexts and workloads it uses, and forget an earlier playbook's."""
    append_json_line(_BINDINGS_FILE, [_RUN, previous_run, "", ""])


def pin_kubectl_context(name: str, runner: CommandRunner) -> KubeContext:
    """Return the kubectl context ``name`` as this run first read it, and pin it on first use.

    An empty name is the current context. Raises Refusal ``plan-stale`` if it leads to another cluster than
    CONTEXTS_VARIABLE says.
    """
    if bound := _read_pinned_values(_CONTEXT).get(name):
        return KubeContext(*bound)
    if not read_whole_file(_BINDINGS_FILE):  # a module is called outside the playbooks
        return KubeContext(name)
    inherited = _parse_pinned_contexts_env_var().get(name, KubeContext(name))
    found = _read_kube_context(inherited.name, _stat_kubeconfig_files(), runner)
    if inherited.cluster and found.cluster not in ("", inherited.cluster):
        message = f"kubectl's context {found.name} points to a different cluster than this command was printed for."
        do = (
            f"Use the kubeconfig of the run that printed it. If only the address has changed, omit {CONTEXTS_VARIABLE}."
        )
        raise Refusal("plan-stale", message, do)
    return KubeContext(
        *_pin_value_if_unset(_CONTEXT, name, found._replace(namespace=inherited.namespace or found.namespace))
    )


def build_kubeconfig_option(context: KubeContext, runner: CommandRunner) -> list[str]:
    """Return a --kubeconfig option for a saved kubeconfig, if the user's own no longer leads to the same cluster.

    While it does, the list is empty and the operator's kubeconfig is used: it may have a newer login.
    """
    files = _stat_kubeconfig_files()
    if (
        not context.cluster
        or files == context.files
        or _read_kube_context(context.name, files, runner).cluster == context.cluster
    ):
        return []
    return [f"--kubeconfig={_write_private_file(context.kubeconfig)}"]


def pin_workload_uid(key: str, uid: str) -> None:
    """Record the UID of the Kubernetes workload ``key``, unless this run has recorded one already."""
    if read_whole_file(_BINDINGS_FILE):
        _pin_value_if_unset(_WORKLOAD, key, uid)


def find_pinned_workload_uid(key: str) -> str:
    """Return the UID that this run first recorded for the Kubernetes workload ``key``; empty if there is none."""
    return str(_read_pinned_values(_WORKLOAD).get(key, ""))


def format_pinned_contexts_env_var() -> str:
    """Return the value of TIMELOCK_KUBE_CONTEXTS that pins another run to this run's clusters and namespaces."""
    bound = {name: KubeContext(*context) for name, context in _read_pinned_values(_CONTEXT).items()}
    known = {
        **_parse_pinned_contexts_env_var(),
        **{name: context for name, context in bound.items() if context.cluster},
    }
    return ",".join(
        f"{'' if name else '*'}{context.name}:{context.namespace}:{context.cluster}"
        for name, context in sorted(known.items())
    )


def _parse_pinned_contexts_env_var() -> dict[str, KubeContext]:
    entries = _CONTEXT_ENTRY.findall(os.environ.get(CONTEXTS_VARIABLE, ""))
    return {"" if star else name: KubeContext(name, namespace, cluster) for star, name, namespace, cluster in entries}


@cache
def _read_kube_context(name: str, files: str, runner: CommandRunner) -> KubeContext:
    """Read the context ``name`` with ``kubectl config view``. If that fails, return a context with only its name.

    In a pod kubectl needs no kubeconfig, and otherwise its next call reports the problem.
    """
    command = ["kubectl", *([f"--context={name}"] if name else []), "config", "view", "--minify", "--flatten"]
    with suppress(OSError, ValueError, LookupError, TypeError):
        text = runner([*command, "--output=json"], "", _KUBECTL_TIMEOUT_SECONDS).output
        config = json.loads(text)
        context, cluster = config["contexts"][0], config["clusters"][0]["cluster"]
        digest = hashlib.sha256(f"{cluster['server']} {cluster.get('certificate-authority-data')}".encode())
        # In a pod, kubectl takes the pod's namespace if the context has none.
        usual = "" if "KUBERNETES_SERVICE_HOST" in os.environ else "default"
        namespace = context["context"].get("namespace") or usual
        return KubeContext(context["name"], namespace, digest.hexdigest()[:8], text, files)
    return KubeContext(name)


def _stat_kubeconfig_files() -> str:
    states = []
    for path in (os.environ.get("KUBECONFIG") or os.path.expanduser("~/.kube/config")).split(os.pathsep):
        with suppress(OSError):
            status = os.stat(path)
            states.append((status.st_ino, status.st_ctime_ns, status.st_size))
    return repr(states)


@cache
def _write_private_file(text: str) -> str:
    """Return the path of a file with this ``text``, which ends with this process. With /proc, it is only in memory."""
    if os.path.isdir(descriptors := f"/proc/{os.getpid()}/fd"):
        descriptor = open_memory_file()
        path = f"{descriptors}/{descriptor}"
    else:
        descriptor, path = tempfile.mkstemp()
        Finalize(None, os.unlink, (path,), exitpriority=0)  # Ansible's workers do not run atexit.
    os.write(descriptor, text.encode())
    return path


def _read_log_of_pinned_values() -> tuple[str, list[list[Any]]]:
    """Read the log of kubectl contexts and workloads that runs have used: return this run's key, and all entries."""
    entries = read_json_lines(_BINDINGS_FILE)
    return next((run for kind, run, _key, _value in reversed(entries) if kind == _RUN), ""), entries


def _read_pinned_values(wanted_kind: str) -> Mapping[str, Any]:
    """Return the kubectl contexts, or the workload UIDs, that this run has recorded at their first use, by key.

    Of two workers that have recorded a key, the first counts.
    """
    current, entries = _read_log_of_pinned_values()
    return {key: value for kind, run, key, value in reversed(entries) if (kind, run) == (wanted_kind, current)}


def _pin_value_if_unset(kind: str, key: str, value: object) -> Any:
    """Record a kubectl context or workload UID under ``key`` unless this run has one there; return the first one."""
    if key not in _read_pinned_values(kind):
        append_json_line(_BINDINGS_FILE, [kind, _read_log_of_pinned_values()[0], key, value])
    return _read_pinned_values(kind)[key]
