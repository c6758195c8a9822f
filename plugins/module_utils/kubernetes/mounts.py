# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""From a path in a container to the key of a ConfigMap or a Secret that is mounted there."""

from __future__ import annotations

import base64
import posixpath
from collections.abc import Iterator
from typing import NamedTuple

from ..refusal import Refusal
from .kubectl import Object

_MOUNT_IT = "Mount the file from a ConfigMap or a Secret, and deploy that."


class Key(NamedTuple):
    """A ``key`` of the ``source``, such as ``configmap/orders``."""

    source: str
    key: str

    def __str__(self) -> str:
        return f"{self.key} of {self.source}"

    @property
    def is_secret(self) -> bool:
        return self.source.startswith("secret/")

    def content(self, source: Object) -> bytes | None:
        field, is_encoded = self.find_field(source)
        value = source.get(field, {}).get(self.key)
        return None if value is None else base64.b64decode(value) if is_encoded else value.encode()

    def patch(self, source: Object, content: bytes) -> Object:
        """What gives this key of ``source`` the ``content``, and leaves the others."""
        field, is_encoded = self.find_field(source)
        return {field: {self.key: (base64.b64encode(content) if is_encoded else content).decode()}}

    def find_field(self, source: Object) -> tuple[str, bool]:
        """Return the field of ``source`` that has this key, and whether its values are in base64."""
        return ("binaryData", True) if self.key in source.get("binaryData", {}) else ("data", self.is_secret)


def container_with(spec: Object, path: str, named: str) -> Object:
    """The container of the pod ``spec`` that is ``named``, or else the only one that has ``path`` from a volume."""
    containers = spec["containers"]
    fitting = [one for one in containers if (one["name"] == named if named else mount_of(one, path))]
    if len(fitting) == 1 or not (named or fitting):
        return dict((fitting or containers)[0])
    names = ", ".join(one["name"] for one in fitting or containers)
    found = f"There is no container {named}, only {names}." if named else f"The containers {names} all mount {path}."
    raise Refusal("probe-blind", found, "Name the one with the service in atlasdb_kubernetes_container.")


def keys_at(spec: Object, container: Object, path: str) -> list[Key]:
    """The keys that may be at ``path``. Of those that exist the last one counts. Raises Refusal."""
    mount = mount_of(container, path)
    if mount is None:
        found = f"No volume of the container {container['name']} has {path}: the file is in the image, or nowhere."
        raise Refusal("config-not-writable", found, f"If the path is wrong, correct it in the inventory. {_MOUNT_IT}")
    volume = volume_of(spec, mount)
    if mount.get("subPathExpr") or not volume.keys() & {"configMap", "secret", "projected"}:
        raise Refusal("config-not-writable", f"{path} {_origin(mount, volume)}.", _MOUNT_IT)
    inside = path_in_volume(mount, path)
    keys: list[Key] = []
    for source, items in sources_of(volume):
        listed = [item["key"] for item in items if posixpath.normpath(item["path"]) == inside]
        keys += [Key(source, key) for key in (listed if items else [inside])]
    return keys


def mounts(spec: Object, key: Key) -> bool:
    """Whether a container of the pod ``spec`` has ``key`` as a file."""
    containers = [*spec.get("initContainers", []), *spec["containers"]]
    for volume in spec.get("volumes", []):
        used = [one for each in containers for one in each.get("volumeMounts", []) if one["name"] == volume["name"]]
        for source, items in sources_of(volume):
            paths = [item["path"] for item in items if item["key"] == key.key] if items else [key.key]
            if source == key.source and any(is_within(path, one.get("subPath", "")) for path in paths for one in used):
                return True
    return False


def is_within(path: str, folder: str) -> bool:
    return f"{posixpath.normpath(f'/./{path}')}/".startswith(f"{posixpath.normpath(f'/./{folder}').rstrip('/')}/")


def mount_of(container: Object, path: str) -> Object | None:
    above = [one for one in container.get("volumeMounts", []) if is_within(path, one["mountPath"])]
    return max(above, key=lambda one: len(one["mountPath"].rstrip("/")), default=None)


def volume_of(spec: Object, mount: Object) -> Object:
    return next((one for one in spec.get("volumes", []) if one["name"] == mount["name"]), {})


def path_in_volume(mount: Object, path: str) -> str:
    return posixpath.normpath(posixpath.join(mount.get("subPath", ""), posixpath.relpath(path, mount["mountPath"])))


def sources_of(volume: Object) -> Iterator[tuple[str, list[Object]]]:
    """The ConfigMaps and Secrets of a volume, each with the keys that it lists. One that lists none gives all."""
    for part in volume["projected"].get("sources", []) if "projected" in volume else [volume]:
        for kind in ("configMap", "secret"):
            if source := part.get(kind):
                yield f"{kind.lower()}/{source.get('secretName') or source['name']}", source.get("items", [])


def _origin(mount: Object, volume: Object) -> str:
    if mount.get("subPathExpr"):
        return "is mounted by subPathExpr, which may give each pod another file"
    kind = next((field for field in volume if field != "name"), "persistentVolumeClaim")
    return f"is in the volume {mount['name']} ({kind}), which is neither a ConfigMap nor a Secret"
