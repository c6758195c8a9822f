# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cluster's API, through the operator's own ``kubectl``. What is written goes by standard input."""

from __future__ import annotations

import itertools
import json
import re
from collections.abc import Iterator, Sequence
from typing import Any, Callable, Dict, List, NamedTuple

from ..findings import NO_PROGRAM
from ..node.commands.program import Answer
from ..refusal import Refusal

Object = Dict[str, Any]
"""An object of the API, as JSON gives it."""
Runner = Callable[[List[str], str, float], Answer]
"""Runs a command with a text as its standard input, for some seconds at most. Raises TimeoutError, or another OSError.

The action provides it, since ansible-test forbids ``subprocess`` in ``module_utils``.
"""

FIELD_MANAGER = "atlasdb-timelock"
_SECONDS = 30
_AS_JSON = ("--output=json", "--show-managed-fields")
_CHANGED = re.compile(r"\((Conflict|AlreadyExists|NotFound)\)|object has been modified|no new finalizers")
_DENIED = re.compile(r"[Ff]orbidden|Unauthorized|must be logged in|[Ii]nvalid|BadRequest|denied the request")
_NOT_ADMITTED = re.compile(r"(exceeded|failed) quota|denied (the )?request|violates PodSecurity")
_NO_ROOM = re.compile(r"exceeded quota: [a-z0-9.-]+")
_RULE = re.compile(r"""ValidatingAdmissionPolicy '[a-z0-9.-]+'|admission webhook "[a-z0-9.-]+\"""")
PROGRAM_NOT_FOUND = re.compile(r"exec: .*(executable file not found|no such file)")
_QUOTES_OBJECT = re.compile(r"(map\[|[{]|\[\]byte).*", re.DOTALL)
_WRITE_OPTIONS = {
    "create": ("--filename=-", "--validate=false", f"--field-manager={FIELD_MANAGER}"),
    "patch": ("--type=merge", "--patch-file=/dev/stdin", f"--field-manager={FIELD_MANAGER}", "--output=json"),
    "delete": ("--wait=false", "--ignore-not-found"),
}
_REACH_IT = "See that kubectl reaches the cluster from here, and check atlasdb_kubernetes_context."
_ADMIT_IT = "Have the cluster's administrator raise the quota, or make an exception in the rule that rejects this."


class Unsettled(Refusal):
    """A call that may or may not have had its effect, or whose object has changed. Only reading again tells."""


class WouldChange(Exception):
    """Raised in check mode, in place of the first write."""


class Write(NamedTuple):
    """A request that would change the cluster."""

    verb: str
    """``create``, ``patch`` or ``delete``."""
    names: tuple[str, ...]
    body: Object | None = None
    """The object to create, or a JSON merge patch."""


class Rejection(NamedTuple):
    """The answer to a dry run that has failed. ``printed`` may quote a secret, and ``refusal`` does not."""

    refusal: Refusal
    printed: str


def name_of(found: Object) -> str:
    """The object as kubectl calls it, such as ``deployment/orders``."""
    return f"{found['kind'].lower()}/{found['metadata']['name']}"


class Kubectl:
    """One namespace of one cluster. An empty ``context`` or ``namespace`` is the one that kubectl takes by itself.

    Every method raises Unsettled, or Refusal ``workload-denied`` or ``controller-requirements``.
    """

    def __init__(self, context: str, namespace: str, check_mode: bool, runner: Runner) -> None:
        named = {"context": context, "namespace": namespace}
        self.command = ["kubectl", *(f"--{option}={value}" for option, value in named.items() if value)]
        self._check_mode, self._runner = check_mode, runner

    def get(self, names: Sequence[str]) -> dict[str, Object]:
        """Those of the objects that exist. They are read in this order."""
        return {name_of(one): one for one in self._objects("get", *names, "--ignore-not-found", *_AS_JSON)}

    def find(self, kinds: str, *selectors: str) -> list[Object]:
        return self._objects("get", kinds, *selectors, "--output=json")

    def log(self, pod: str, container: str, *options: str) -> str:
        return self._run("logs", pod, f"--container={container}", "--tail=600", "--limit-bytes=600000", *options)

    def read_file(self, pod: str, container: str, path: str) -> str:
        """Return the text of a file in a container that runs."""
        return self._run("exec", pod, f"--container={container}", "--", "cat", path)

    def may(self, requests: Sequence[Object]) -> list[bool]:
        """Whether the login may do each of ``requests``, which are the resource attributes of a review."""
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview"}
        items = [{**review, "spec": {"resourceAttributes": request}} for request in requests]
        given = {"apiVersion": "v1", "kind": "List", "items": items}
        answers = self._run("create", "--filename=-", "--validate=false", "--output=jsonpath={.status.allowed} ",
                            given=given)  # fmt: skip
        return [answer == "true" for answer in answers.split()]

    def create(self, new: Object) -> Object:
        return self._write("create", "--filename=-", "--validate=false", given=new)

    def admitted(self, new: Object) -> Object:
        """What the cluster would make of ``new``."""
        return self._objects("create", "--filename=-", "--validate=false", "--dry-run=server", *_AS_JSON, given=new)[0]

    def dry_run(self, write: Write) -> Rejection | None:
        """Have the API server admit the ``write`` without storing it. Return why it does not, or not as it is.

        Raises Unsettled if the server was not reached.
        """
        names = () if write.verb == "create" else write.names
        arguments = (write.verb, *names, *_WRITE_OPTIONS[write.verb], "--dry-run=server")
        call = f"kubectl {write.verb} {' '.join(write.names)}"
        answer = self._call(call, arguments, write.body, _SECONDS)
        if answer.status and answer.words.startswith(("Unable to connect", "The connection to the server")):
            raise _failure(call, answer.words, write.body)
        if answer.status:
            return Rejection(_failure(call, answer.words, write.body), answer.words)
        if write.verb != "patch":
            return None
        if undone := ", ".join(_find_undone(write.body or {}, _read_first_object(call, answer.output))):
            found = f"{call} is admitted, but a mutating rule undoes {undone}."
            return Rejection(Refusal("workload-denied", found, _ADMIT_IT), "")
        return None

    def execute(self, pod: str, container: str, command: Sequence[str], seconds: float) -> str:
        """What the ``command`` prints in a container that runs."""
        self._require_effects()
        return self._run("exec", pod, f"--container={container}", "--", *command, seconds=seconds)

    def debug(self, pod: str, name: str, target: Object, command: Sequence[str], fields: Object) -> None:
        """Add an ephemeral container with these ``fields``, and with the image and the processes of the ``target``."""
        self._require_effects()
        named = {"container": name, "target": target["name"], "image": target["image"], "profile": "baseline"}
        options = [f"--{option}={value}" for option, value in named.items()]
        self._run("debug", pod, *options, "--attach=false", "--custom=/dev/stdin", "--", *command, given=fields)

    def patch(self, found: Object, patch: Object) -> Object:
        """The object after a strategic merge, which is made only if it is still as it was ``found``."""
        metadata = {**patch.get("metadata", {}), "resourceVersion": found["metadata"]["resourceVersion"]}
        return self._write("patch", name_of(found), "--patch-file=/dev/stdin", given={**patch, "metadata": metadata})

    def patch_each(self, names: Sequence[str], patch: Object) -> None:
        self._require_effects()
        self._run("patch", *names, "--patch-file=/dev/stdin", f"--field-manager={FIELD_MANAGER}", given=patch)

    def delete(self, names: Sequence[str]) -> None:
        self._require_effects()
        self._run("delete", *names, "--wait=false", "--ignore-not-found")

    def _require_effects(self) -> None:
        if self._check_mode:
            raise WouldChange

    def _write(self, *arguments: str, given: Object) -> Object:
        self._require_effects()
        return self._objects(*arguments, f"--field-manager={FIELD_MANAGER}", *_AS_JSON, given=given)[0]

    def _objects(self, *arguments: str, given: Object | None = None) -> list[Object]:
        try:
            answer = json.loads(self._run(*arguments, given=given).strip() or '{"items": []}')
        except ValueError:
            raise Unsettled("node-unreachable", f"kubectl {arguments[0]} has printed no JSON.", _REACH_IT) from None
        return list(answer.get("items", [answer]))

    def _run(self, *arguments: str, given: Object | None = None, seconds: float = _SECONDS) -> str:
        own = itertools.takewhile(lambda word: word != "--", arguments)
        call = f"kubectl {' '.join(word for word in own if not word.startswith('-'))}"
        answer = self._call(call, arguments, given, seconds)
        if answer.status:
            raise _failure(call, answer.words, given)
        return answer.output

    def _call(self, call: str, arguments: Sequence[str], given: Object | None, seconds: float) -> Answer:
        try:
            return self._runner([*self.command, *arguments], json.dumps(given) if given else "", seconds)
        except TimeoutError:
            raise Unsettled("node-unreachable", f"{call} has had no answer in {seconds} s.", _REACH_IT) from None
        except OSError as error:
            found = f"kubectl cannot be run on the controller: {error.strerror}."
            raise Refusal("controller-requirements", found, "Install kubectl, in a folder of PATH.") from None


def _read_first_object(call: str, printed: str) -> Object:
    try:
        return dict(json.JSONDecoder().raw_decode(printed.lstrip())[0])
    except ValueError:
        raise Unsettled("node-unreachable", f"{call} has printed no JSON.", _REACH_IT) from None


def _find_undone(patch: Object, admitted: Object) -> Iterator[str]:
    """Return the paths of the fields that a ``patch`` sets, and the ``admitted`` object lacks. Lists may have grown."""
    for key, value in patch.items():
        there = admitted.get(key)
        if value is None or key == "managedFields":
            continue
        if isinstance(value, dict):
            yield from (f"{key}.{path}" for path in _find_undone(value, there or {}))
        elif any(item not in (there or []) for item in value) if isinstance(value, list) else value != there:
            yield key


def _failure(call: str, printed: str, given: Object | None) -> Refusal:
    """The API and its webhooks may quote what they were ``given``, in any spelling. So little is told of data."""
    lines = printed.strip().splitlines() or ["no reason given"]
    # A webhook may give its reasons in the lines that follow.
    first = next((number for number, line in enumerate(lines) if _NOT_ADMITTED.search(line)), -1)
    said = _QUOTES_OBJECT.sub("...", " ".join(" ".join(lines[first:]).split()))[:400]
    if given and given.keys() & {"data", "binaryData"}:
        reason = _CHANGED.search(printed) or _NO_ROOM.search(printed) or _DENIED.search(printed)
        rule = _RULE.search(printed)
        said = (reason[0] if reason else "no answer") + (f", by {rule[0]}" if rule else "")
        said += " (the rest is hidden, since it may quote the configuration)"
    found = f"{call} has failed: {said.rstrip('.')}."
    concerns = NO_PROGRAM if PROGRAM_NOT_FOUND.search(said) else ""
    if _CHANGED.search(printed):
        do = "Find what changes the workload all the time, and pause that."
        return Unsettled("config-changed", found, do, concerns)
    if _DENIED.search(printed) and not printed.startswith("Unable to connect"):
        return Refusal("workload-denied", found, _ADMIT_IT if _NOT_ADMITTED.search(printed) else None, concerns)
    return Unsettled("node-unreachable", found, _REACH_IT, concerns)
