# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns the files and probes of a node into input for the plan."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import shlex
from dataclasses import asdict
from typing import cast

from ..findings import Finding, FindingData
from ..node.files.switching import SWITCHED
from ..refusal import CODES, Refusal
from ..snapshot import (
    ConfigContents,
    ConfigFiles,
    ConfiguredTimelockServers,
    NodeConfigSummary,
    NodeInfo,
    NodeSnapshot,
    PlannedConfigChange,
)
from .blocks import runtime_block_text
from .logins import NewLogin
from .reading import EMBEDDED, LEADER, TIMELOCK, ClientConfig, read_config
from .renaming import to_namespace
from .reversal import Former, to_embedded
from .server_list import replace_servers
from .side_effects import check_secret_stays_private, refuse_unmeant_changes
from .store_settings import NAMESPACE, given_of, with_placeholders
from .templated import list_foreign_changes, templated, without_comments
from .transform import SSL_OPTIONS, TimelockBlock, Transformed, tls_problems, to_timelock
from .undone_edits import InstallFile, find_undone_edits

_FROM_ENVIRONMENT = ("hosts", "port", "database", "user", "password", "service_user")
"""The options of ``kvs`` that a workload's variables may give, in the place of the operator."""
_UNRESOLVED_CODE = "config-secret-encrypted"


def text_of(content_b64: str | None, name: str = "The file") -> str | None:
    """The text of a file as a node module returns it; ``name`` is what a message calls it. Raises Refusal
    ``config-invalid`` where it is not UTF-8."""
    if content_b64 is None:
        return None
    content = base64.b64decode(content_b64)
    try:
        return content.decode("utf-8")
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        do = "Save it as UTF-8, as AtlasDB reads it."
        raise Refusal("config-invalid", f"{name} is not UTF-8 text: see line {line}.", do) from None


class NodeConfig:
    """A node's client configuration, from a result of ``node_info``. For a held node it is the kept file."""

    def __init__(self, probe: NodeInfo, options: dict, rendered: str | None = None):
        """``options``: config_root, runtime_config_root, kvs_overrides, harmless_keys, atlasdb_version; timelock and
        new_login (or None).

        ``rendered``: what the fleet's own template gives for the install configuration with TimeLock, if it has one.
        """
        files = probe["files"]
        self.held = bool(probe["hold"])
        self._options = options
        self._rendered = rendered
        self._unmeant: list[str] = []
        self._files = files
        self._refuse_unreadable(files)
        self.why_unwritable = self._why_unwritable(files)
        self.names = files["install"]["path"], (files["runtime"] or {}).get("path", "")
        content = probe["kept_content_b64"] if self.held else files["install"]["content_b64"]
        self.install = text_of(content, self.names[0])
        self.runtime = text_of((files["runtime"] or {}).get("content_b64"), self.names[1])
        former = probe.get("embedded")
        install = text_of(former["install_b64"]) if former else None
        self.former = Former(install, text_of(former["runtime_b64"])) if install is not None else None
        own = probe["hold"]["sha256"] if self.held else files["install"].get("sha256")
        switched = probe.get("switched") or {}
        self._as_switched = switched.get("how") == SWITCHED and switched["sha256"] == own
        self._java_options = probe["java_options"]
        self.version = options["atlasdb_version"] or (probe["atlasdb_version"] or {}).get("version") or ""
        self._overrides = options["kvs_overrides"] or {}
        self._environment = probe.get("environment") or {}
        self._is_template = bool((probe.get("workload") or {}).get("template"))
        self._unread_sources = (probe.get("workload") or {}).get("unread_sources", [])
        filled = self.read_as_service() if self._environment else None
        self._problems_when_filled = filled.problems if filled else []
        self.filled = None if self._problems_when_filled else filled
        if self.filled and self.filled.kvs:
            resolved = {key: self.filled.kvs[key] for key in _FROM_ENVIRONMENT if key in self.filled.kvs}
            self._overrides = {**resolved, NAMESPACE: self.filled.namespace, **given_of(self._overrides)}

    def list_problems(self, config: ClientConfig) -> list[Finding]:
        """Return the problems of ``config`` that a workload's variables do not settle, and name what was not read."""
        problems, left = config.problems, self._problems_when_filled
        # Any other problem comes of a variable's value, and could quote a secret.
        if problems and left and all(one.code == _UNRESOLVED_CODE or one in problems for one in left):
            problems = left
        unresolved = [one for one in problems if one.code == _UNRESOLVED_CODE]
        if not (unresolved and self._unread_sources):
            return problems
        sources = ", ".join(self._unread_sources)
        found = " ".join([f"Your kubectl login cannot read variables in {sources}.", *(p.found for p in unresolved)])
        do = f"Allow the login to get {sources}, or set the values in atlasdb_kvs_overrides."
        return [Finding(_UNRESOLVED_CODE, found, do), *(one for one in problems if one not in unresolved)]

    @staticmethod
    def _refuse_unreadable(files: ConfigFiles) -> None:
        named = ((files["install"], "atlasdb_config_path"), (files["runtime"], "atlasdb_runtime_config_path"))
        for found, variable in named:
            if found is None:
                continue
            if found.get("refusal"):
                raise Refusal.from_data(found["refusal"])
            if not found["exists"] or found["content_b64"] is None:
                why = found.get("error") or f"{found['path']} does not exist, or cannot be read."
                do = f"Correct {variable}. If it is right, let Ansible read the file: set ansible_become."
                raise Refusal("config-missing", why, do)
            if found["is_symlink"] or found["is_mount"]:
                what = "a symbolic link" if found["is_symlink"] else "a mount point"
                raise Refusal("hold-impossible", f"{found['path']} is {what}.")

    @staticmethod
    def _why_unwritable(files: ConfigFiles) -> Refusal | None:
        for found in filter(None, (files["install"], files["runtime"])):
            if not (writable := found["writable"])["ok"]:
                return Refusal("config-not-writable", f"{found['path']}: {writable['detail']}.", writable.get("do"))
        return None

    def read(self, planned: Transformed | None = None) -> ClientConfig:
        """The parsed configuration: the current one, or the ``planned`` one if given."""
        return read_config(
            planned.install_text if planned else self.install,
            planned.runtime_text if planned else self.runtime,
            version=self.version or None,
            java_options=self._java_options,
            names=self.names,
            **self._where(),
            **self._word_of_operator(),
        )

    def read_as_service(self, planned: Transformed | None = None) -> ClientConfig:
        """Like ``read``, with the placeholders filled in whose values are known."""
        return self.read(_fill_in(planned or Transformed(self.install, self.runtime, [], "", []), self._environment))

    def describe_election(self, config: ClientConfig, planned: Transformed | None = None) -> NodeConfigSummary:
        """Return ``leaderless`` and ``leader_block`` of the embedded file: the ``planned``, present or former one.

        ``config`` is what the planned files say, or else the present ones.
        """
        files = planned or Transformed(self.install, self.runtime, [], "", [])
        if config.mode == TIMELOCK and self.former:
            files = Transformed(self.former.install, None, [], "", [])
            config = self.read(files)
        block = config.leader_block
        if block and self._environment:
            block = self.read(_fill_in(files, self._environment)).leader_block or block
        if block and self._is_template:
            # An init container may replace any word, so that each pod has a localServer of its own.
            leaders = () if block.leaders == (block.local_server,) else block.leaders
            block = block._replace(local_server="", leaders=leaders)
        return {"leaderless": config.mode == EMBEDDED, "leader_block": block.as_data() if block else None}

    def _where(self) -> dict:
        return {"root": self._options["config_root"], "runtime_root": self._options["runtime_config_root"]}

    def _word_of_operator(self) -> dict:
        """The operator's settings for the store, which supplement the files."""
        return {
            "overrides": self._overrides,
            "harmless_keys": self._options.get("harmless_keys") or (),
        }

    def digest(self) -> str:
        """A hexadecimal hash of the files' content and of the rendered template, if any."""
        texts = (self.install, self.runtime, *([self._rendered] if self._rendered is not None else []))
        return hashlib.sha256(repr(texts).encode("utf-8")).hexdigest()

    def own_digest(self, planned: Transformed | None) -> str:
        """The same, and of what is ``planned``, without the runtime file's other blocks, which may be another's.

        The comments of a template do not count either.
        """
        files = [(self.install, self.runtime), *([(planned.install_text, planned.runtime_text)] if planned else [])]
        root = self._options["runtime_config_root"]
        texts = [(install, runtime_block_text(runtime, root)) for install, runtime in files]
        rendered = self._rendered
        if planned and planned.install_text == rendered:
            rendered = without_comments(planned.install_text)
            texts[-1] = (rendered, texts[-1][1])
        return hashlib.sha256(repr((texts, rendered)).encode("utf-8")).hexdigest()

    def transformed(self, embedded: bool = False, namespace: str | None = None, new_list: bool = False) -> Transformed:
        """The configuration rewritten for TimeLock, for ``embedded`` timestamps, or for another ``namespace``.

        With ``new_list`` only the list of servers changes.
        """
        if new_list:
            servers, said = self._options["timelock"]["servers"], {**self._word_of_operator(), "names": self.names}
            about = {"version": self.version, "java_options": self._java_options, **self._where(), **said}
            return replace_servers(self.install, self.runtime, servers, **about)
        if namespace:
            return self._rename(self.install, self.runtime, namespace)
        if embedded:
            return to_embedded(self.install, self.runtime, self.former, names=self.names, **self._about())
        return self._for_timelock(self.install, self.runtime)

    def list_undone_edits(self, planned: Transformed) -> list[FindingData]:
        """Return a refusal for each Java option that would undo the ``planned`` edit, even a harmless one."""
        if not self._java_options:
            return []

        def read_alone(install: str, runtime: str | None) -> InstallFile:
            about = {"version": self.version or None, **self._where(), **self._word_of_operator()}
            return InstallFile(install, read_config(install, runtime, **about))

        before = read_alone(self.install, self.runtime)
        after = read_alone(planned.install_text, planned.runtime_text)
        return [finding.as_data() for finding in find_undone_edits(self._java_options, before, after)]

    @property
    def can_be_made_anew(self) -> bool:
        """Whether the file is one that a run made for TimeLock, and its source is kept."""
        return self._as_switched and self.former is not None

    def anew(self) -> Transformed:
        """The files for TimeLock, made once more from those that the node had before, as the options say now.

        The runtime file is not taken from before, since others may have written into it. Nor is the namespace, which
        may have been renamed since.
        """
        about = {**self._about(), "login": None}
        runtime = to_embedded(self.install, self.runtime, self.former, names=self.names, **about).runtime_text
        made = self._for_timelock(self.former.install, runtime)
        new = self._rename(made.install_text, made.runtime_text, self.read().namespace)
        return Transformed.between((self.install, self.runtime), (new.install_text, new.runtime_text), made.summary)

    def _rename(self, install: str, runtime: str | None, namespace: str) -> Transformed:
        about = {"version": self.version, "names": self.names, **self._where(), **self._word_of_operator()}
        return to_namespace(install, runtime, namespace, **about)

    def _about(self) -> dict:
        timelock = self._options["timelock"]
        ssl = {option: timelock["ssl"][key] for option, key in SSL_OPTIONS.items() if timelock["ssl"].get(key)}
        return {
            "version": self.version,
            "timelock": TimelockBlock(timelock["servers"], ssl),
            "login": NewLogin.of(self._options.get("new_login")),
            "overrides": self._word_of_operator()["overrides"],
            **self._where(),
        }

    def _for_timelock(self, install: str, runtime: str | None) -> Transformed:
        if self._rendered is None:
            return to_timelock(install, runtime, names=self.names, **self._about())
        before = self.read(Transformed(install, runtime, [], "", []))
        harmless = self._word_of_operator()["harmless_keys"]
        made = templated(before, install, self._rendered, runtime, harmless_keys=harmless, **self._about())
        meant = self._options.get("template_changes") or ()
        self._unmeant = list_foreign_changes(before, self.read(made), install, self._rendered, meant)
        if self._unmeant:
            # The plan refuses that. A run that must bring the service up edits the file instead, if it can be edited.
            with contextlib.suppress(Refusal):
                return to_timelock(install, runtime, names=self.names, **self._about())
        return made

    def list_side_effects(self, planned: Transformed) -> list[FindingData]:
        """Return a refusal for each setting or secret that the files which ``transformed`` has ``planned`` endanger."""
        findings = [refuse_unmeant_changes(self._unmeant) if self._unmeant else None]
        findings.append(check_secret_stays_private(self._files["install"], self.install, planned.install_text))
        if self._files["runtime"]:
            findings.append(check_secret_stays_private(self._files["runtime"], self.runtime, planned.runtime_text))
        return [finding.as_data() for finding in findings if finding]


def _fill_in(files: Transformed, environment: dict[str, str]) -> Transformed:
    """Return the ``files`` as a service with this ``environment`` reads them."""

    def value_of(placeholder: str) -> str:
        return environment.get(placeholder[2:-1].partition(":-")[0], placeholder)

    runtime = files.runtime_text and with_placeholders(files.runtime_text, value_of)
    return Transformed(with_placeholders(files.install_text, value_of), runtime, [], "", [])


_CONTENT = ("files", "kept_content_b64", "embedded", "last_change", "environment", "in_pod")
"""The keys of a node module's result that hold the files' text, which no plan needs."""


def describe(probe: NodeInfo, options: dict, rendered: str | None = None) -> NodeSnapshot:
    """What the result of client_config_info says of the files. ``rendered`` as in NodeConfig."""
    look: NodeSnapshot = {
        "config": None,
        "digest": None,
        "kvs": None,
        "problems": [],
        "anew": None,
        "planned": {"diff": "", "changed": False, "files": []},
        "probe": cast("NodeInfo", {key: one for key, one in probe.items() if key not in (*_CONTENT, "invocation")}),
        "content": cast(ConfigContents, {key: one for key, one in probe.items() if key in _CONTENT}),
    }
    try:
        node = NodeConfig(probe, options, rendered)
        look["problems"] += [node.why_unwritable.as_data()] if node.why_unwritable else []
        look["digest"] = node.digest()
        config = node.read()
        look["kvs"] = config.kvs
        look["config"] = {
            "mode": "held" if node.held else config.mode,
            "namespace": config.namespace,
            "namespace_explicit": config.namespace_explicit,
            "login": config.login,
            "way": (node.filled or config).way,
            "timelock": cast(ConfiguredTimelockServers, asdict(config.timelock)) if config.timelock else None,
            "shared": config.shared(),
            "version": node.version,
            "from_template": rendered is not None,
            "former": node.former is not None,
            "quorum": config.quorum,
            "local_server": config.local_server,
            "punch_interval": config.punch_interval,
            "runtime_root": config.runtime_root,
            "harmless_keys": config.harmless_keys,
            "remarks": config.remarks,
            "differs_in_pod": _compare_with_pod(config, probe, options),
        }
        look["config"].update(node.describe_election(config))
        look["problems"] += [_name_file(problem, node.names) for problem in node.list_problems(config)]
        if config.mode != TIMELOCK:
            look["problems"] += _of_tls_files(probe)
        reverse, namespace = bool(options.get("reverse")), options.get("rename_to")
        leaving = reverse or bool(namespace)
        to_move = leaving == (config.mode == TIMELOCK)
        if probe["why_not_startable"] and to_move:
            look["problems"].append({"code": "probe-blind", **probe["why_not_startable"], "predicts_start": True})
        if options["timelock"] and to_move and not leaving:
            look["problems"] += [problem.as_data() for problem in tls_problems(options["timelock"]["ssl"])]
        planned = None
        if options["timelock"] and not config.problems and to_move:
            planned = node.transformed(embedded=reverse, namespace=namespace)
            files = planned.changed_files
            look["planned"] = {"diff": planned.diff_redacted, "changed": bool(files), "files": files}
            look["planned"]["problems"] = node.list_undone_edits(planned)
            look["planned"]["side_effects"] = node.list_side_effects(planned)
            if reverse:
                embedded = node.read(planned)
                look["config"].update(node.describe_election(embedded, planned))
                look["config"]["quorum"] = embedded.quorum
                look["config"]["leaders_back"] = embedded.leader_count if embedded.mode == LEADER else None
        if options.get("new_list") and options["timelock"] and not config.problems and probe["java_options"]:
            with contextlib.suppress(Refusal):  # The staging says why there is no new list.
                look["planned"]["problems"] = node.list_undone_edits(node.transformed(new_list=True))
        look["config"]["own_digest"] = None if config.problems else node.own_digest(planned)
        if options["timelock"] and not config.problems and not leaving and node.can_be_made_anew:
            look["anew"] = _anew(node, probe)
    except Refusal as refusal:
        look["problems"].append(refusal.as_data())
    for change in filter(None, (look["planned"], look["anew"])):
        change["diff"] = diff_to_show(change["diff"], probe)
    return look


def find_config_in_pod(probe: NodeInfo, options: dict) -> NodeConfig | None:
    """Return the files that a pod has made of a workload's template; None if no pod has shown any."""
    if not (in_pod := probe.get("in_pod")):
        return None
    files = {
        name: file and {**file, "content_b64": base64.b64encode(in_pod[name].encode()).decode()}
        for name, file in probe["files"].items()
    }
    return NodeConfig(cast("NodeInfo", {**probe, "files": files, "environment": in_pod["environment"]}), options)


def _compare_with_pod(template: ClientConfig, probe: NodeInfo, options: dict) -> list[str]:
    """Return the names of the settings in which the file that a pod has made of the ``template`` differs from it."""
    if template.problems or not (in_pod := find_config_in_pod(probe, options)):
        return []
    made = in_pod.read()
    if made.problems:
        return sorted({f"a setting that is refused as {problem.code}" for problem in made.problems})
    given, found = (
        {**config.shared(), **(config.kvs or {}), "quorum": config.quorum, "kvs": None} for config in (template, made)
    )
    # A placeholder may hide the leaders, and no override corrects the password in the service's own login.
    unknown = [key for key in ("leader_count", "quorum") if not given[key]] + ["service_login"]
    return sorted(key for key in {*given, *found}.difference(unknown) if given.get(key) != found.get(key))


def info_of(look: NodeSnapshot) -> NodeInfo:
    """The result of node_info that ``describe`` has taken apart."""
    return cast("NodeInfo", {**look["probe"], **look["content"]})


def diff_to_show(diff: str, probe: NodeInfo) -> str:
    """The ``diff`` loses its unchanged lines if the file is in a Secret of Kubernetes."""
    is_secret = (probe.get("workload") or {}).get("is_secret")
    return "".join(line for line in diff.splitlines(keepends=True) if not (is_secret and line.startswith(" ")))


def _anew(node: NodeConfig, probe: NodeInfo) -> PlannedConfigChange:
    """What a switched node would get now. Its ``problems`` count only if it has not come to serve."""
    try:
        new = node.anew()
    except Refusal as refusal:
        return {"diff": "", "changed": False, "problems": [refusal.as_data()]}
    problems = [*_of_tls_files(probe), *node.list_undone_edits(new)]
    return {"diff": new.diff_redacted, "changed": bool(new.changed_files), "problems": problems}


def _of_tls_files(probe: NodeInfo) -> list[FindingData]:
    problems = []
    if probe["missing_files"]:
        found = f"{', '.join(probe['missing_files'])} does not exist on the node, or is not a file."
        do = "Put the file on the node, or correct its path in timelock_client_ssl."
        problems.append(Finding("config-tls-missing", found, do))
    if paths := probe["unreadable_files"]:
        uid = probe["process"]["user"]["uid"]
        found = f"{', '.join(paths)} cannot be read by the service, which runs as the user {uid}."
        do = f"Give that user access to the file and its parent folders. Check with: namei -l {shlex.quote(paths[0])}"
        problems.append(Finding("config-tls-missing", found, do))
    return [problem.copy_with(predicts_start=True).as_data() for problem in problems]


def _name_file(problem: Finding, paths: tuple[str, str]) -> FindingData:
    """Return a problem as data. One that names neither of the ``paths``, and has the usual advice, gets the first."""
    is_general = problem.code == "config-invalid" and problem.do in (None, CODES[problem.code])
    if is_general and not any(path and path in problem.found for path in paths):
        problem = problem.copy_with(found=f"{paths[0]}: {problem.found}")
    return problem.as_data()
