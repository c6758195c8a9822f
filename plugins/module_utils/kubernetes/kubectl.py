# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls the Kubernetes API through the operator's own ``kubectl``. Request bodies go by standard input."""

from __future__ import annotations

import itertools
import json
import re
from collections.abc import Iterator, Sequence
from typing import Any, Callable, NamedTuple

from ..findings import NO_PROGRAM
from ..node.commands.program import ProgramResult
from ..playbook_command import format_words
from ..refusal import Refusal

ApiObject = dict[str, Any]
"""A Kubernetes API object, or a part of one, as parsed from JSON."""
CommandRunner = Callable[[list[str], str, float], ProgramResult]
"""A function that runs a command with a standard input and a timeout. It raises TimeoutError or another OSError.

The action provides it, since ansible-test forbids ``subprocess`` in ``module_utils``.
"""

FIELD_MANAGER = "atlasdb-timelock"
_TIMEOUT_SECONDS = 30
_JSON_OPTIONS = ("--output=json", "--show-managed-fields")
_CONFLICT_PATTERN = re.compile(r"\((Conflict|AlreadyExists|NotFound)\)|object has been modified|no new finalizers")
_DENIED_PATTERN = re.compile(r"[Ff]orbidden|Unauthorized|must be logged in|[Ii]nvalid|BadRequest|denied the request")
_ADMISSION_ERROR_PATTERN = re.compile(r"(exceeded|failed) quota|denied (the )?request|violates PodSecurity")
_QUOTA_PATTERN = re.compile(r"exceeded quota: [a-z0-9.-]+")
_ADMISSION_RULE_PATTERN = re.compile(r"""ValidatingAdmissionPolicy '[a-z0-9.-]+'|admission webhook "[a-z0-9.-]+\"""")
PROGRAM_NOT_FOUND = re.compile(r"exec: .*(executable file not found|no such file)")
_QUOTED_OBJECT_PATTERN = re.compile(r"(map\[|[{]|\[\]byte).*", re.DOTALL)
_WRITE_OPTIONS = {
    "create": ("--filename=-", "--validate=false", f"--field-manager={FIELD_MANAGER}"),
    "patch": ("--type=merge", "--patch-file=/dev/stdin", f"--field-manager={FIELD_MANAGER}", "--output=json"),
    "delete": ("--wait=false", "--ignore-not-found"),
}
_UNREACHABLE_ADVICE = "Check atlasdb_kubernetes_context, and that kubectl on the controller reaches the cluster."
_QUOTA_ADVICE = "Ask the cluster's administrator to raise the quota, or to exempt the workload from it."
_ADMISSION_ADVICE = "Ask the cluster's administrator for an exception to that admission rule."


class RetryableRefusal(Refusal):
    """A failed call whose effect is unknown, or whose object has changed. The caller must read again and retry."""


class WriteBlockedInCheckMode(Exception):
    """Raised in check mode in place of the first write to the cluster."""


class WriteRequest(NamedTuple):
    """A request that would change the cluster."""

    verb: str
    """The kubectl command: ``create``, ``patch`` or ``delete``."""
    names: tuple[str, ...]
    body: ApiObject | None = None
    """The object to create, or a JSON merge patch."""
    as_user: str = ""
    """The user in whose name a dry run is sent; empty for the login itself."""


class DryRunRejection(NamedTuple):
    """Why a server-side dry run has failed. ``printed`` may quote a secret, and ``refusal`` does not."""

    refusal: Refusal
    printed: str

    @property
    def is_by_rule(self) -> bool:
        """Whether an admission policy or a webhook has rejected the request. Those may judge by who sends it."""
        return bool(_ADMISSION_RULE_PATTERN.search(self.printed))


def get_kind_and_name(manifest: ApiObject) -> str:
    """Return an object's name in kubectl's form KIND/NAME, such as ``deployment/orders``."""
    return f"{manifest['kind'].lower()}/{manifest['metadata']['name']}"


def format_patch_command(kubectl: Sequence[str], names: Sequence[str], patch: ApiObject, kubeconfig: str = "") -> str:
    """Return the shell command with which an operator applies a strategic merge ``patch`` to the named objects.

    ``kubeconfig`` is the value of KUBECONFIG, if the command is to set that.
    """
    words = [*kubectl, "patch", *names, f"--patch={json.dumps(patch, separators=(',', ':'))}"]
    return format_words(words, [("KUBECONFIG", kubeconfig)] if kubeconfig else [])


class Kubectl:
    """A client that runs kubectl against one namespace of one cluster.

    An empty ``context`` or ``namespace`` is kubectl's default. Every method raises RetryableRefusal, or Refusal
    ``workload-denied`` or ``controller-requirements``.
    """

    def __init__(self, context: str, namespace: str, check_mode: bool, runner: CommandRunner) -> None:
        named = {"context": context, "namespace": namespace}
        self.command = ["kubectl", *(f"--{option}={value}" for option, value in named.items() if value)]
        self._check_mode, self._runner = check_mode, runner

    def get(self, names: Sequence[str]) -> dict[str, ApiObject]:
        """Return those of the named objects that exist, by KIND/NAME. They are read in the given order."""
        return {
            get_kind_and_name(manifest): manifest
            for manifest in self._run_and_parse_objects("get", *names, "--ignore-not-found", *_JSON_OPTIONS)
        }

    def list_objects(self, kinds: str, *selectors: str) -> list[ApiObject]:
        return self._run_and_parse_objects("get", kinds, *selectors, "--output=json")

    def read_log(self, pod: str, container: str, *options: str) -> str:
        return self._run_for_output(
            "logs", pod, f"--container={container}", "--tail=600", "--limit-bytes=600000", *options
        )

    def read_file(self, pod: str, container: str, path: str) -> str:
        """Return the text of a file in a container that runs."""
        return self._run_for_output("exec", pod, f"--container={container}", "--", "cat", path)

    def query_permissions(self, requests: Sequence[ApiObject]) -> list[bool]:
        """Return whether the login is allowed each of the ``requests``, given as an access review's attributes."""
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview"}
        items = [{**review, "spec": {"resourceAttributes": request}} for request in requests]
        body = {"apiVersion": "v1", "kind": "List", "items": items}
        answers = self._run_for_output(
            "create", "--filename=-", "--validate=false", "--output=jsonpath={.status.allowed} ", body=body
        )
        return [answer == "true" for answer in answers.split()]

    def create(self, new: ApiObject) -> ApiObject:
        return self._run_write("create", "--filename=-", "--validate=false", body=new)

    def dry_run_create(self, new: ApiObject) -> ApiObject:
        """Create an object as a server-side dry run, and return it as it would be stored after admission."""
        return self._run_and_parse_objects(
            "create", "--filename=-", "--validate=false", "--dry-run=server", *_JSON_OPTIONS, body=new
        )[0]

    def dry_run(self, write: WriteRequest) -> DryRunRejection | None:
        """Send the ``write`` as a server-side dry run. Return why it is rejected or altered, or else None.

        Raises RetryableRefusal if the server was not reached.
        """
        names = () if write.verb == "create" else write.names
        user = [f"--as={write.as_user}"] if write.as_user else []
        arguments = (write.verb, *names, *_WRITE_OPTIONS[write.verb], *user, "--dry-run=server")
        call = f"kubectl {write.verb} {' '.join(write.names)}"
        answer = self._run_ignoring_exit_status(call, arguments, write.body, _TIMEOUT_SECONDS)
        if answer.status and answer.words.startswith(("Unable to connect", "The connection to the server")):
            raise _convert_error_to_refusal(call, answer, write.body)
        if answer.status:
            return DryRunRejection(_convert_error_to_refusal(call, answer, write.body), answer.words)
        if write.verb != "patch":
            return None
        if undone := ", ".join(_find_dropped_fields(write.body or {}, _parse_first_object(call, answer.output))):
            found = f"{call} is accepted, but a mutating admission rule undoes the change of {undone}."
            return DryRunRejection(Refusal("workload-denied", found, _ADMISSION_ADVICE), "")
        return None

    def exec_in_container(self, pod: str, container: str, command: Sequence[str], seconds: float) -> str:
        """Run the ``command`` in a running container, and return its output."""
        self._raise_in_check_mode()
        return self._run_for_output("exec", pod, f"--container={container}", "--", *command, seconds=seconds)

    def add_ephemeral_container(
        self, pod: str, name: str, target: ApiObject, command: Sequence[str], fields: ApiObject
    ) -> None:
        """Add an ephemeral container to a pod, with the image and process namespace of the ``target`` container.

        ``fields`` are further fields of its spec.
        """
        self._raise_in_check_mode()
        named = {"container": name, "target": target["name"], "image": target["image"], "profile": "baseline"}
        options = [f"--{option}={value}" for option, value in named.items()]
        self._run_for_output(
            "debug", pod, *options, "--attach=false", "--custom=/dev/stdin", "--", *command, body=fields
        )

    def patch(self, manifest: ApiObject, patch: ApiObject) -> ApiObject:
        """Apply a strategic merge patch if the object is unchanged since ``manifest`` was read; return the result."""
        metadata = {**patch.get("metadata", {}), "resourceVersion": manifest["metadata"]["resourceVersion"]}
        return self._run_write(
            "patch", get_kind_and_name(manifest), "--patch-file=/dev/stdin", body={**patch, "metadata": metadata}
        )

    def patch_objects(self, names: Sequence[str], patch: ApiObject) -> None:
        self._raise_in_check_mode()
        self._run_for_output("patch", *names, "--patch-file=/dev/stdin", f"--field-manager={FIELD_MANAGER}", body=patch)

    def delete(self, names: Sequence[str]) -> None:
        self._raise_in_check_mode()
        self._run_for_output("delete", *names, "--wait=false", "--ignore-not-found")

    def _raise_in_check_mode(self) -> None:
        if self._check_mode:
            raise WriteBlockedInCheckMode

    def _run_write(self, *arguments: str, body: ApiObject) -> ApiObject:
        self._raise_in_check_mode()
        return self._run_and_parse_objects(*arguments, f"--field-manager={FIELD_MANAGER}", *_JSON_OPTIONS, body=body)[0]

    def _run_and_parse_objects(self, *arguments: str, body: ApiObject | None = None) -> list[ApiObject]:
        try:
            answer = json.loads(self._run_for_output(*arguments, body=body).strip() or '{"items": []}')
        except ValueError:
            raise RetryableRefusal(
                "node-unreachable", f"kubectl {arguments[0]} printed no JSON.", _UNREACHABLE_ADVICE
            ) from None
        return list(answer.get("items", [answer]))

    def _run_for_output(self, *arguments: str, body: ApiObject | None = None, seconds: float = _TIMEOUT_SECONDS) -> str:
        words = itertools.takewhile(lambda word: word != "--", arguments)
        call = f"kubectl {' '.join(word for word in words if not word.startswith('-'))}"
        answer = self._run_ignoring_exit_status(call, arguments, body, seconds)
        if answer.status:
            raise _convert_error_to_refusal(call, answer, body)
        return answer.output

    def _run_ignoring_exit_status(
        self, call: str, arguments: Sequence[str], body: ApiObject | None, seconds: float
    ) -> ProgramResult:
        try:
            return self._runner([*self.command, *arguments], json.dumps(body) if body else "", seconds)
        except TimeoutError:
            raise RetryableRefusal(
                "node-unreachable", f"{call} got no answer in {seconds} s.", _UNREACHABLE_ADVICE
            ) from None
        except OSError as error:
            found = f"kubectl cannot be run on the controller: {error.strerror}."
            raise Refusal("controller-requirements", found, "Install kubectl in a directory on the PATH.") from None


def _parse_first_object(call: str, printed: str) -> ApiObject:
    try:
        return dict(json.JSONDecoder().raw_decode(printed.lstrip())[0])
    except ValueError:
        raise RetryableRefusal("node-unreachable", f"{call} printed no JSON.", _UNREACHABLE_ADVICE) from None


def _find_dropped_fields(patch: ApiObject, admitted: ApiObject) -> Iterator[str]:
    """Yield the paths of the fields that a ``patch`` sets and the ``admitted`` object lacks. Lists may have grown."""
    for key, value in patch.items():
        actual = admitted.get(key)
        if value is None or key == "managedFields":
            continue
        if isinstance(value, dict):
            yield from (f"{key}.{path}" for path in _find_dropped_fields(value, actual or {}))
        elif any(item not in (actual or []) for item in value) if isinstance(value, list) else value != actual:
            yield key


def _convert_error_to_refusal(call: str, answer: ProgramResult, body: ApiObject | None) -> Refusal:
    """Return the refusal for a failed kubectl call, classified by its error output and cleared of secrets.

    The API and its webhooks may quote the request's ``body``, in any spelling. So if that has data, little of the
    output is shown.
    """
    printed = answer.words
    lines = printed.strip().splitlines() or [f"it has ended with the status {answer.status}, and printed no error"]
    # A webhook may give its reasons in the lines that follow.
    first = next((number for number, line in enumerate(lines) if _ADMISSION_ERROR_PATTERN.search(line)), -1)
    summary = _QUOTED_OBJECT_PATTERN.sub("...", " ".join(" ".join(lines[first:]).split()))[:400]
    if body and body.keys() & {"data", "binaryData"}:
        reason = _CONFLICT_PATTERN.search(printed) or _QUOTA_PATTERN.search(printed) or _DENIED_PATTERN.search(printed)
        rule = _ADMISSION_RULE_PATTERN.search(printed)
        summary = (reason[0] if reason else "no answer") + (f", by {rule[0]}" if rule else "")
        summary += " (the rest is hidden, since it may quote the configuration)"
    found = f"{call} failed: {summary.rstrip('.')}."
    concerns = NO_PROGRAM if PROGRAM_NOT_FOUND.search(summary) else ""
    if _CONFLICT_PATTERN.search(printed):
        do = "Find the tool that keeps changing the workload, and pause it."
        return RetryableRefusal("config-changed", found, do, concerns)
    if _DENIED_PATTERN.search(printed) and not printed.startswith("Unable to connect"):
        admission = _ADMISSION_ERROR_PATTERN.search(printed)
        advice = (_QUOTA_ADVICE if admission[1] else _ADMISSION_ADVICE) if admission else None
        return Refusal("workload-denied", found, advice, concerns)
    return RetryableRefusal("node-unreachable", found, _UNREACHABLE_ADVICE, concerns)
