# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Resolves a path in a container to the key of the ConfigMap or Secret that is mounted there."""

from __future__ import annotations

import base64
import posixpath
from collections.abc import Iterator
from typing import NamedTuple

from ..refusal import Refusal
from .kubectl import ApiObject

_MOUNT_ADVICE = (
    "Mount the file from a ConfigMap or a Secret, and deploy that. A Deployment of one embedded pod needs the"
    " strategy Recreate first, or timestamps go back during that rollout."
)


class MountedKey(NamedTuple):
    """One key of a ConfigMap or a Secret. ``source`` names that object, such as ``configmap/orders``."""

    source: str
    key: str

    def __str__(self) -> str:
        return f"{self.key} of {self.source}"

    @property
    def is_secret(self) -> bool:
        return self.source.startswith("secret/")

    def get_content(self, source: ApiObject) -> bytes | None:
        field, is_encoded = self.find_data_field(source)
        value = source.get(field, {}).get(self.key)
        return None if value is None else base64.b64decode(value) if is_encoded else value.encode()

    def build_patch(self, source: ApiObject, content: bytes) -> ApiObject:
        """Return the patch that sets this key of ``source`` to ``content``, and leaves the other keys alone."""
        field, is_encoded = self.find_data_field(source)
        return {field: {self.key: (base64.b64encode(content) if is_encoded else content).decode()}}

    def find_data_field(self, source: ApiObject) -> tuple[str, bool]:
        """Return the field of ``source`` with this key, ``data`` or ``binaryData``, and whether it is base64."""
        return ("binaryData", True) if self.key in source.get("binaryData", {}) else ("data", self.is_secret)


def find_service_container(spec: ApiObject, path: str, named: str) -> ApiObject:
    """Return the container of the pod ``spec`` that is ``named``, or else the only one that mounts ``path``."""
    containers = spec["containers"]
    matches = [
        container for container in containers if (container["name"] == named if named else find_mount(container, path))
    ]
    if len(matches) == 1 or not (named or matches):
        return dict((matches or containers)[0])
    names = ", ".join(container["name"] for container in matches or containers)
    found = f"The pod has no container {named}, only {names}." if named else f"The containers {names} all mount {path}."
    raise Refusal("probe-blind", found, "Set atlasdb_kubernetes_container to the service's container.")


def find_keys_mounted_at(spec: ApiObject, container: ApiObject, path: str) -> list[MountedKey]:
    """Return the ConfigMap and Secret keys that may be mounted at ``path``. Raises Refusal.

    The last key that exists is the mounted one.
    """
    mount = find_mount(container, path)
    if mount is None:
        found = f"The container {container['name']} mounts no volume at {path}: the file is in the image, or missing."
        raise Refusal(
            "config-not-writable", found, f"If the path is wrong, correct it in the inventory. {_MOUNT_ADVICE}"
        )
    volume = find_volume(spec, mount)
    if mount.get("subPathExpr") or not volume.keys() & {"configMap", "secret", "projected"}:
        raise Refusal("config-not-writable", f"{path} {_describe_unsupported_mount(mount, volume)}.", _MOUNT_ADVICE)
    inside = get_path_in_volume(mount, path)
    keys: list[MountedKey] = []
    for source, items in list_volume_sources(volume):
        listed = [item["key"] for item in items if posixpath.normpath(item["path"]) == inside]
        keys += [MountedKey(source, key) for key in (listed if items else [inside])]
    return keys


def is_key_mounted_in_pod(spec: ApiObject, key: MountedKey) -> bool:
    """Return whether a container of the pod ``spec`` mounts ``key`` as a file."""
    containers = [*spec.get("initContainers", []), *spec["containers"]]
    for volume in spec.get("volumes", []):
        used = [
            mount
            for container in containers
            for mount in container.get("volumeMounts", [])
            if mount["name"] == volume["name"]
        ]
        for source, items in list_volume_sources(volume):
            paths = [item["path"] for item in items if item["key"] == key.key] if items else [key.key]
            if source == key.source and any(
                is_within_folder(path, mount.get("subPath", "")) for path in paths for mount in used
            ):
                return True
    return False


def is_within_folder(path: str, folder: str) -> bool:
    return f"{posixpath.normpath(f'/./{path}')}/".startswith(f"{posixpath.normpath(f'/./{folder}').rstrip('/')}/")


def find_mount(container: ApiObject, path: str) -> ApiObject | None:
    above = [mount for mount in container.get("volumeMounts", []) if is_within_folder(path, mount["mountPath"])]
    return max(above, key=lambda mount: len(mount["mountPath"].rstrip("/")), default=None)


def find_volume(spec: ApiObject, mount: ApiObject) -> ApiObject:
    return next((volume for volume in spec.get("volumes", []) if volume["name"] == mount["name"]), {})


def get_path_in_volume(mount: ApiObject, path: str) -> str:
    return posixpath.normpath(posixpath.join(mount.get("subPath", ""), posixpath.relpath(path, mount["mountPath"])))


def list_volume_sources(volume: ApiObject) -> Iterator[tuple[str, list[ApiObject]]]:
    """Yield the ConfigMaps and Secrets of a volume, each with the items that it lists. No items means all keys."""
    for part in volume["projected"].get("sources", []) if "projected" in volume else [volume]:
        for kind in ("configMap", "secret"):
            if source := part.get(kind):
                yield f"{kind.lower()}/{source.get('secretName') or source['name']}", source.get("items", [])


def _describe_unsupported_mount(mount: ApiObject, volume: ApiObject) -> str:
    if mount.get("subPathExpr"):
        return "is mounted by subPathExpr, which may give each pod a different file"
    kind = next((field for field in volume if field != "name"), "persistentVolumeClaim")
    return f"is in the volume {mount['name']} ({kind}), which is neither a ConfigMap nor a Secret"
