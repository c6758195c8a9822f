# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""From a file that an init container writes into an emptyDir to its template, in a ConfigMap or a Secret.

The template is found by its name. That the file is made of it is proved by reading the file in a pod that serves: see
planning/checks/templates.py.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Iterator, Mapping

from ..refusal import Refusal
from .kubectl import Kubectl, Object, Unsettled
from .mounts import Key, keys_at, mount_of, sources_of, volume_of

_PATH = re.compile(r"(?:/[\w.@+-]+)+")
_NAME_IT = "Name the template in atlasdb_kubernetes_templates, as {{{path}: ITS PATH IN THE INIT CONTAINER}}."


class Templates:
    """The look-up for one workload. ``named`` has the templates that the inventory names, by the path of their file."""

    def __init__(self, named: Mapping[str, str], kubectl: Kubectl) -> None:
        self._named = {posixpath.normpath(str(path)): posixpath.normpath(str(one)) for path, one in named.items()}
        self._kubectl = kubectl
        self._listed: dict[str, list[str]] = {}
        self.renderers: dict[str, Object] = {}
        """The init container that writes each file which has a template, by the path of that file."""

    def find_keys(self, spec: Object, container: Object, path: str) -> list[Key]:
        """Return the keys that may be the source of ``path``, as ``keys_at`` does. Raises Refusal."""
        self.renderers.pop(path, None)
        writers = _find_writers(spec, container, path)
        if not writers:
            return keys_at(spec, container, path)
        template, self.renderers[path] = self._choose(spec, writers, path)
        return keys_at(spec, self.renderers[path], template)

    def _choose(self, spec: Object, writers: list[Object], path: str) -> tuple[str, Object]:
        """Return the template's path, and the init container that has it there."""
        names = ", ".join(writer["name"] for writer in writers)
        if named := self._named.get(path):
            if having := [writer for writer in writers if _is_from_object(spec, writer, named)]:
                return named, having[0]
            found = f"The init container {names} has no {named} from a ConfigMap or a Secret."
            raise Refusal("config-missing", found, "Correct atlasdb_kubernetes_templates.")
        files = {one: writer for writer in writers for one in _find_mentioned(spec, writer)}
        if len(likely := _find_likely(files, path)) != 1:
            files = {one: writer for writer in writers for one in self._list_files(spec, writer)}
            likely = _find_likely(files, path) or sorted(files)
        if len(likely) == 1:
            return likely[0], files[likely[0]]
        found = f"The init container {names} writes {path}"
        if likely:
            found += f", and its template may be any of {', '.join(likely)}."
            raise Refusal("config-not-writable", found, _NAME_IT.format(path=path))
        found += ", and has no template from a ConfigMap or a Secret that the login may read."
        raise Refusal("config-not-writable", found, "Mount the template from one, and let the login read it.")

    def _list_files(self, spec: Object, container: Object) -> Iterator[str]:
        """Yield the path of each file that the ``container`` has from a ConfigMap or a Secret."""
        for mount in container.get("volumeMounts", []):
            for source, items in sources_of(volume_of(spec, mount)):
                for name in [item["path"] for item in items] or self._list_keys(source):
                    inside = posixpath.relpath(f"/{name}", f"/{mount.get('subPath', '')}")
                    if inside.split("/")[0] != "..":
                        yield posixpath.normpath(posixpath.join(mount["mountPath"], inside))

    def _list_keys(self, source: str) -> list[str]:
        """Return the keys of ``source``; none if the login may not read it, as with a Secret of certificates."""
        if source not in self._listed:
            try:
                found = self._kubectl.get([source]).get(source, {})
            except Unsettled:
                raise
            except Refusal:
                found = {}
            self._listed[source] = [*found.get("data", {}), *found.get("binaryData", {})]
        return self._listed[source]


def _find_writers(spec: Object, container: Object, path: str) -> list[Object]:
    """Return the init containers that can write ``path``. Only an emptyDir counts: no new pod finds a file there."""
    mount = mount_of(container, path)
    if mount is None or mount.get("subPathExpr") or "emptyDir" not in volume_of(spec, mount):
        return []
    return [
        other
        for other in spec.get("initContainers", [])
        if any(its["name"] == mount["name"] and not its.get("readOnly") for its in other.get("volumeMounts", []))
    ]


def _is_from_object(spec: Object, container: Object, path: str) -> bool:
    """Return whether ``path`` can be a file of a ConfigMap or a Secret. The folder of a mount cannot."""
    mount = mount_of(container, path)
    if mount is None or not any(sources_of(volume_of(spec, mount))):
        return False
    return bool(mount.get("subPath")) or path != posixpath.normpath(mount["mountPath"])


def _find_mentioned(spec: Object, container: Object) -> list[str]:
    """Return the files from ConfigMaps and Secrets that the command or the variables of the ``container`` name."""
    values = (variable.get("value", "") for variable in container.get("env", []))
    words = " ".join([*container.get("command", []), *container.get("args", []), *values])
    return [path for path in _PATH.findall(words) if _is_from_object(spec, container, path)]


def _find_likely(files: Collection[str], path: str) -> list[str]:
    """Return the ``files`` whose names are closest to that of ``path``, such as install.yml.tpl for install.yml."""
    name = posixpath.basename(path)
    stem, ending = posixpath.splitext(name)
    for pattern in (re.escape(name), f".*{re.escape(stem)}.*{re.escape(ending)}.*", rf"{re.escape(stem)}\.t\w*"):
        if fitting := sorted(file for file in files if re.fullmatch(pattern, posixpath.basename(file))):
            return fitting
    return []
