# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks whether a workload's pods have their trust and key stores, and can reach and trust TimeLock.

node/tls/reach.py does the same on a host.
"""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Mapping, Sequence
from typing import Any

from ...findings import NOTE, UNCHECKED, Finding
from ...node.processes.java import ROUTING_OPTION
from ...node.tls.client_ssl import STORE_FINDING_CODE, read_tls_stores
from ...node.tls.reach import ROUTE_FINDING_CODE
from ...refusal import Refusal
from ...snapshot import TimelockReachability
from ..environment import join_command_and_variables, read_container_environment
from ..kubectl import ApiObject
from ..mounts import is_within_folder
from ..workload import Workload
from .handshake import RelayedHandshake
from .pod_files import DENIED, UNKNOWN, FileTree, PodTlsStoreFiles, read_mounted_tree
from .script import (
    PRINT_ALL,
    PRINT_CERTIFICATES,
    PRINT_NOTHING,
    PodConnectionAttempt,
    build_preflight_script,
    parse_script_output,
)
from .script_runners import (
    EphemeralContainerRunner,
    ImageHasNoShell,
    KubectlExecRunner,
    PodScriptRunner,
    ScriptNotRun,
    list_permitted_runners,
)

_LOGGABLE_CONTENT = {"trustStorePath": PRINT_CERTIFICATES, "keyStorePath": PRINT_NOTHING}
_CHECKED_LATER_REASON = "step 1 of the run tests that before the stop, if your Kubernetes login has the rights"
_NO_PERMISSION_REASON = "your Kubernetes login may not exec into a pod, create a pod, or add an ephemeral container"


def check_pods_reach_timelock(workload: Workload, question: Mapping[str, Any], may_try: bool) -> TimelockReachability:
    """Check whether the pods can reach and trust TimeLock, and return node_info's result ``reach``.

    ``question`` is its option ``timelock``. Without ``may_try`` only objects are read.
    """
    settings = json.loads(question["ssl_json"])
    paths = {
        key: path for key in _LOGGABLE_CONTENT if (path := settings.get(key) or "").startswith("/") and "${" not in path
    }
    stores = {posixpath.normpath(path): _LOGGABLE_CONTENT[key] for key, path in paths.items()}
    preflight = _TimelockConnectivityCheck(stores, question["servers"] if question["connect"] else [])
    # A workload that does not serve is in its outage.
    pod = None if workload.saved.hold else next(iter(workload.ready_pods), None)
    spec = pod.spec if pod else workload.pod_spec
    container: ApiObject = next(
        (candidate for candidate in spec["containers"] if candidate["name"] == workload.container["name"]), {}
    )
    preflight.trees = {path: tree for path in stores if (tree := read_mounted_tree(workload, spec, container, path))}
    words = join_command_and_variables(
        container, (variable.value for variable in read_container_environment(workload).values())
    )
    preflight.routing_options = {found[1] for found in re.finditer(f"-D({ROUTING_OPTION.pattern})", words)}
    if not (pod and container):
        return preflight.build_result(settings, "no pod is ready")
    return preflight.build_result(
        settings,
        preflight.try_runners_until_conclusive(list_permitted_runners(workload, pod, container, stores))
        if may_try
        else _CHECKED_LATER_REASON,
    )


class _TimelockConnectivityCheck:
    """Collects what pods see of their TLS ``stores`` and of the TimeLock ``servers``, and turns it into findings.

    An observation without a caveat replaces one that has a caveat.
    """

    def __init__(self, stores: Mapping[str, str], servers: Sequence[str]) -> None:
        self._stores, self._servers = stores, servers
        self.trees: dict[str, FileTree] = {}
        self.routing_options: set[str] = set()
        self._caveats: dict[str, str] = {}
        self._attempts: dict[str, PodConnectionAttempt] = {}
        self._route_caveat = ""
        self._user: int | None = None

    def try_runners_until_conclusive(self, allowed: Sequence[PodScriptRunner]) -> str:
        """Run the preflight script with each ``allowed`` runner in turn, until its results are conclusive.

        Return the reason to report for whatever remains unchecked.
        """
        errors, was_in_the_pod = [], False
        for runner in allowed:
            if was_in_the_pod and isinstance(runner, EphemeralContainerRunner):
                break
            try:
                missing_tool = self._run_script_and_keep_results(runner)
            except ImageHasNoShell as error:
                return str(error)
            except (ScriptNotRun, Refusal) as error:
                errors.append(error.found.rstrip(".") if isinstance(error, Refusal) else str(error))
                continue
            if missing_tool:
                return f"the image has no {missing_tool}"
            was_in_the_pod = was_in_the_pod or isinstance(runner, KubectlExecRunner)
            if not (self._list_unfinished_checks() or self._route_caveat or any(self._caveats.values())):
                break
        return "; ".join(errors) or ("the test cannot access their volume" if allowed else _NO_PERMISSION_REASON)

    def _run_script_and_keep_results(self, runner: PodScriptRunner) -> str:
        """Run the preflight script with one ``runner``, and store its results.

        Return the name of a program that the script needs and the image lacks; empty if there is none.
        """
        handshakes = {url: RelayedHandshake(url) for url in self._servers if self._route_caveat or not self._attempts}
        stores = {
            path: PRINT_NOTHING if self._is_tls_store_content_known(path) else logged if runner.is_logged else PRINT_ALL
            for path, logged in self._stores.items()
            if runner.can_see_path(path)
        }
        output = parse_script_output(
            runner.run_script(build_preflight_script(stores, handshakes, runner.root)), handshakes
        )
        if output is None:
            raise ScriptNotRun("the test in the pod did not finish")
        self._user = output.user
        self.routing_options.update(output.routing_options)
        if output.attempts:
            self._attempts, self._route_caveat = output.attempts, runner.route_caveat
        for path in stores:
            tree = {name: entry for name, entry in output.entries.items() if is_within_folder(name, path)}
            if self._is_tls_store_content_known(path):  # an object does not show who may read its files
                self.trees[path].update({name: entry for name, entry in tree.items() if entry.kind == DENIED})
            elif path in tree and tree[path].kind != UNKNOWN:
                self.trees[path], self._caveats[path] = (
                    tree,
                    runner.explain_why_files_may_differ(path, path in output.writable),
                )
        return output.missing_tool

    def _is_tls_store_content_known(self, path: str) -> bool:
        return path in self.trees and not self._caveats.get(path)

    def _list_unfinished_checks(self) -> list[str]:
        return [
            *(["reach TimeLock"] if self._servers and not self._attempts else []),
            *(["have the files of timelock_client_ssl"] if self._stores.keys() - self.trees.keys() else []),
        ]

    def build_result(self, settings: dict[str, str], unknown_reason: str) -> TimelockReachability:
        """Return the findings on the TLS stores and on each server. An uncertain failure becomes a note."""
        unknown = self._list_unfinished_checks()
        unseen = f"whether the pods {', and '.join(unknown)}: {unknown_reason}" if unknown else "a symlinked TLS file"
        entries = {name: entry for tree in self.trees.values() for name, entry in tree.items()}
        read = read_tls_stores(settings, PodTlsStoreFiles(entries, self._user, unseen))
        caveats = [f"the trust store and key store of a new pod: {doubt}" for doubt in self._caveats.values() if doubt]
        findings = [_downgrade_to_note(finding) if caveats else finding for finding in read.findings]
        if read.trust and read.trust.has_hidden_certificates and not self._attempts:
            findings.append(Finding(STORE_FINDING_CODE, read.trust.untrusted_message, read.trust.advice, NOTE))
        servers = {}
        for url, attempt in self._attempts.items():
            found = attempt.find_failure(read)
            is_unsure = found and (self._route_caveat if found.code == ROUTE_FINDING_CODE else caveats)
            servers[url] = (
                (_downgrade_to_note(found) if is_unsure else found).as_reachability_entry() if found else None
            )
        caveats += [f"the service's own route to TimeLock: {self._route_caveat}"] if self._route_caveat else []
        findings += [
            Finding(STORE_FINDING_CODE, text, kind=UNCHECKED) for text in (*([unseen] if unknown else []), *caveats)
        ]
        reported = [finding.as_reachability_entry() for finding in dict.fromkeys(findings)]
        return {"findings": reported, "servers": servers, "detours": sorted(self.routing_options)}


def _downgrade_to_note(finding: Finding) -> Finding:
    return finding.copy_with(kind=NOTE, sure_since="") if finding.kind != UNCHECKED else finding
