# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the template, in a ConfigMap or a Secret, from which an init container renders a configuration file.

The file is in an emptyDir, and the template is found by its name. That the file is made of it is proved by reading the
file in a pod that serves: see planning/checks/templates.py.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Iterator, Mapping

from ..refusal import Refusal
from .kubectl import ApiObject, Kubectl, RetryableRefusal
from .mounts import MountedKey, find_keys_mounted_at, find_mount, find_volume, list_volume_sources

_ABSOLUTE_PATH_PATTERN = re.compile(r"(?:/[\w.@+-]+)+")
_NAME_TEMPLATE_ADVICE = (
    "Name the template in atlasdb_kubernetes_templates, as {{{path}: TEMPLATE PATH IN THE INIT CONTAINER}}."
)


class ConfigTemplateFinder:
    """Finds the templates from which init containers render a workload's configuration files.

    ``named`` has the templates that the inventory names, by the path of the rendered file.
    """

    def __init__(self, named: Mapping[str, str], kubectl: Kubectl) -> None:
        self._named = {
            posixpath.normpath(str(path)): posixpath.normpath(str(template)) for path, template in named.items()
        }
        self._kubectl = kubectl
        self._listed: dict[str, list[str]] = {}
        self.renderers: dict[str, ApiObject] = {}
        """The init container that writes each file which has a template, by the path of that file."""

    def find_source_keys(self, spec: ApiObject, container: ApiObject, path: str) -> list[MountedKey]:
        """Return the ConfigMap and Secret keys that may hold the file ``path`` or its template. Raises Refusal."""
        self.renderers.pop(path, None)
        writers = _find_init_containers_writing_path(spec, container, path)
        if not writers:
            return find_keys_mounted_at(spec, container, path)
        template, self.renderers[path] = self._choose_template(spec, writers, path)
        return find_keys_mounted_at(spec, self.renderers[path], template)

    def _choose_template(self, spec: ApiObject, writers: list[ApiObject], path: str) -> tuple[str, ApiObject]:
        """Return the path of the template for the file ``path``, and the init container that mounts it there."""
        names = ", ".join(writer["name"] for writer in writers)
        if named := self._named.get(path):
            if candidates := [writer for writer in writers if _is_configmap_or_secret_file(spec, writer, named)]:
                return named, candidates[0]
            found = f"The init container {names} does not mount {named} from a ConfigMap or a Secret."
            raise Refusal("config-missing", found, "Correct atlasdb_kubernetes_templates.")
        files = {file: writer for writer in writers for file in _find_files_named_in_command(spec, writer)}
        if len(likely := _find_similarly_named_files(files, path)) != 1:
            files = {file: writer for writer in writers for file in self._list_mounted_files(spec, writer)}
            likely = _find_similarly_named_files(files, path) or sorted(files)
        if len(likely) == 1:
            return likely[0], files[likely[0]]
        found = f"The init container {names} writes {path}"
        if likely:
            found += f", and its template may be any of {', '.join(likely)}."
            raise Refusal("config-not-writable", found, _NAME_TEMPLATE_ADVICE.format(path=path))
        found += ", but mounts no template from a ConfigMap or a Secret that your Kubernetes login may read."
        raise Refusal("config-not-writable", found, "Mount it from one of those, and let that login read it.")

    def _list_mounted_files(self, spec: ApiObject, container: ApiObject) -> Iterator[str]:
        """Yield the path of each file that the ``container`` has from a ConfigMap or a Secret."""
        for mount in container.get("volumeMounts", []):
            for source, items in list_volume_sources(find_volume(spec, mount)):
                for name in [item["path"] for item in items] or self._list_object_data_keys(source):
                    inside = posixpath.relpath(f"/{name}", f"/{mount.get('subPath', '')}")
                    if inside.partition("/")[0] != "..":
                        yield posixpath.normpath(posixpath.join(mount["mountPath"], inside))

    def _list_object_data_keys(self, source: str) -> list[str]:
        """Return the keys of a ConfigMap or a Secret; none if the login may not read it, as with certificates."""
        if source not in self._listed:
            try:
                found = self._kubectl.get([source]).get(source, {})
            except RetryableRefusal:
                raise
            except Refusal:
                found = {}
            self._listed[source] = [*found.get("data", {}), *found.get("binaryData", {})]
        return self._listed[source]


def _find_init_containers_writing_path(spec: ApiObject, container: ApiObject, path: str) -> list[ApiObject]:
    """Return the init containers that can write the file ``path``, by sharing its emptyDir volume.

    Only an emptyDir counts, since no new pod finds a file there.
    """
    mount = find_mount(container, path)
    if mount is None or mount.get("subPathExpr") or "emptyDir" not in find_volume(spec, mount):
        return []
    return [
        other
        for other in spec.get("initContainers", [])
        if any(
            other_mount["name"] == mount["name"] and not other_mount.get("readOnly")
            for other_mount in other.get("volumeMounts", [])
        )
    ]


def _is_configmap_or_secret_file(spec: ApiObject, container: ApiObject, path: str) -> bool:
    """Return whether ``path`` can be a file of a ConfigMap or a Secret. The folder of a mount cannot."""
    mount = find_mount(container, path)
    if mount is None or not any(list_volume_sources(find_volume(spec, mount))):
        return False
    return bool(mount.get("subPath")) or path != posixpath.normpath(mount["mountPath"])


def _find_files_named_in_command(spec: ApiObject, container: ApiObject) -> list[str]:
    """Return the files from ConfigMaps and Secrets that the command or the variables of the ``container`` name."""
    values = (variable.get("value", "") for variable in container.get("env", []))
    words = " ".join([*container.get("command", []), *container.get("args", []), *values])
    return [
        path for path in _ABSOLUTE_PATH_PATTERN.findall(words) if _is_configmap_or_secret_file(spec, container, path)
    ]


def _find_similarly_named_files(files: Collection[str], path: str) -> list[str]:
    """Return the ``files`` whose names are closest to that of ``path``, such as install.yml.tpl for install.yml."""
    name = posixpath.basename(path)
    stem, extension = posixpath.splitext(name)
    for pattern in (re.escape(name), f".*{re.escape(stem)}.*{re.escape(extension)}.*", rf"{re.escape(stem)}\.t\w*"):
        if matches := sorted(file for file in files if re.fullmatch(pattern, posixpath.basename(file))):
            return matches
    return []
