# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pod of a workload. Python, its libraries and the lab's code are this machine's."""

from __future__ import annotations

import json
import sys
from dataclasses import dataclass
from pathlib import Path

from lab.hosts.image import TESTS
from lab.kubernetes import programs
from lab.kubernetes.shape import MOUNTED, NATIVE, PLAIN, SECRET, TEMPLATE, VARIABLE, Manifest, Shape
from lab.layout import Layout

CONTAINER = "service"
PORT = 8080
CONF = "/etc/service"
INSTALL, RUNTIME = "install.yml", "runtime.yml"
TRUST_STORE = Path("/etc/security/ca.pem")
PASSWORD_PLACEHOLDER = "password-placeholder"

_RENDER = """\
for file in {files}; do
  sed -e "s/[$$]{{POD_NAME}}/$$POD_NAME/" -e "s/{placeholder}/$$DB_PASSWORD/" "/templates/$$file" >"/made/$$file"
done
"""
_WRITE_AT_START = f'printf %s "$$INSTALL_TEXT" >{CONF}/{INSTALL} && exec "$$@"'
_TAKE_A_SEAT = """\
while /bin/grep -q '^  leader:' {file}; do
  for SEAT in {seats}; do
    exec 9>>{shared}/seat-$$SEAT && /usr/bin/flock -n 9 && export SEAT && exec "$$@"
  done
  /bin/sleep 0.5
done
exec "$$@"
"""
_NOT_ROOT = {"runAsNonRoot": True, "runAsUser": 1001, "runAsGroup": 1001, "seccompProfile": {"type": "RuntimeDefault"}}
_NO_PRIVILEGES = {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}}
_FAIL_AT_FIRST = 'echo >>/tries/count; [ "$(wc -l </tries/count)" -gt {failures} ] && [ ! -e {folder}/"$HOSTNAME" ]'


@dataclass(frozen=True)
class PodTemplate:
    """That of the service `name`, whose configuration is in the object `source`.

    `security` is the folder on this machine with its trust store.
    """

    layout: Layout
    name: str
    shape: Shape
    source: str
    security: Path

    def spec(self) -> Manifest:
        shape = self.shape
        probe = {"httpGet": {"path": "/health", "port": PORT}, "periodSeconds": 1, "timeoutSeconds": 30}
        service = self._container(
            CONTAINER, command=self._command(), env=self._environment(), ports=[{"containerPort": PORT}],
            volumeMounts=[*self._configuration_mounts(), *self._mounts()],
            readinessProbe={**probe, "failureThreshold": 5},
        )  # fmt: skip
        if shape.pre_stop_seconds:
            service["lifecycle"] = {"preStop": {"sleep": {"seconds": shape.pre_stop_seconds}}}
        if shape.liveness:
            listens = {"tcpSocket": {"port": PORT}, "periodSeconds": 2, "timeoutSeconds": 30}
            service |= {"startupProbe": {**listens, "failureThreshold": 300}, "livenessProbe": listens}
        volumes = [*self._configuration_volumes(), *self._volumes()]
        spec: Manifest = {"containers": [service], "volumes": volumes, "dnsPolicy": "Default"}
        if shape.sidecar == PLAIN:
            spec["containers"].insert(0, self._container("metrics"))
        if shape.sidecar == NATIVE:
            spec["initContainers"] = [self._container("logs", restartPolicy="Always")]
        if shape.init_failures is not None:
            mounts = [*self._mounts(), {"name": "tries", "mountPath": "/tries"}]
            command = ["/bin/sh", "-c", _FAIL_AT_FIRST.format(failures=shape.init_failures, folder=TRUST_STORE.parent)]
            spec.setdefault("initContainers", []).append(self._container("wait", command=command, volumeMounts=mounts))
            spec["volumes"].append({"name": "tries", "emptyDir": {}})
        if shape.origin == TEMPLATE:
            spec.setdefault("initContainers", []).append(self._renderer())
        if shape.hosts:
            spec["hostAliases"] = [{"ip": address, "hostnames": [name]} for name, address in shape.hosts]
        if shape.grace_seconds is not None:
            spec["terminationGracePeriodSeconds"] = shape.grace_seconds
        if shape.restricted:
            spec["securityContext"] = dict(_NOT_ROOT)
        return spec

    def job_spec(self) -> Manifest:
        """That of a pod which reads the configuration, and ends."""
        mounts = [{"name": "source", "mountPath": CONF}, *self._mounts()]
        command = ["/bin/grep", "-q", "atlasdb", f"{CONF}/{INSTALL}"]
        container = self._container("job", command=command, volumeMounts=mounts)
        spec: Manifest = {"containers": [container], "volumes": [self._configuration("source"), *self._volumes()]}
        spec |= {"securityContext": dict(_NOT_ROOT)} if self.shape.restricted else {}
        return {**spec, "restartPolicy": "Never", "dnsPolicy": "Default"}

    def folders(self) -> dict[str, Manifest]:
        """The `hostPath` of each folder of this machine that it has, by the name of its volume.

        A restricted pod may have no such volume. It has claims of these names.
        """
        paths = self._places().values()
        return {self._volume(number): {"path": path, "type": "DirectoryOrCreate"} for number, path in enumerate(paths)}

    def _container(self, name: str, **content: object) -> Manifest:
        container = {"name": name, "image": programs.IMAGE, "imagePullPolicy": "Never", **content}
        if self.shape.restricted:
            container["securityContext"] = dict(_NO_PRIVILEGES)
        if self.shape.quota:
            container["resources"] = {"requests": {"memory": "16Mi"}}
        return container

    @property
    def _compiled(self) -> str:
        return sys.pycache_prefix or str(self.layout.folder / "compiled")

    @property
    def _written(self) -> list[str]:
        return [str(self.layout.journal), str(self.layout.shared(self.name)), self._compiled]

    @property
    def _read(self) -> set[str]:
        return {"/usr", str(TESTS), sys.prefix, sys.base_prefix}

    def _places(self) -> dict[str, str]:
        same = (*sorted(self._read), *self._written)
        return {**{one: one for one in same}, str(TRUST_STORE.parent): str(self.security)}

    def _volume(self, number: int) -> str:
        return f"{self.name}-lab-{number}"

    def _volumes(self) -> list[Manifest]:
        if self.shape.restricted:
            return [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in self.folders()]
        return [{"name": name, "hostPath": folder} for name, folder in self.folders().items()]

    def _mounts(self) -> list[Manifest]:
        return [
            {"name": self._volume(number), "mountPath": place, "readOnly": place not in self._written}
            for number, place in enumerate(self._places())
        ]

    @property
    def _keys(self) -> tuple[str, ...]:
        return (INSTALL, RUNTIME) if self.shape.runtime_file else (INSTALL,)

    def _configuration(self, name: str) -> Manifest:
        if self.shape.source == SECRET:
            return {"name": name, "secret": {"secretName": self.source}}
        return {"name": name, "configMap": {"name": self.source}}

    def _configuration_volumes(self) -> list[Manifest]:
        if self.shape.origin == MOUNTED:
            return [self._configuration("config")]
        templates = [self._configuration("templates")] if self.shape.origin == TEMPLATE else []
        return [{"name": "config", "emptyDir": {}}, *templates]

    def _renderer(self) -> Manifest:
        script = _RENDER.format(files=" ".join(self._keys), placeholder=PASSWORD_PLACEHOLDER)
        mounts = [{"name": "templates", "mountPath": "/templates"}, {"name": "config", "mountPath": "/made"}]
        variables = [*self._environment(), *([self._password()] if self.shape.password_placeholder else [])]
        command = ["/bin/sh", "-ec", script]
        return self._container("render", command=command, env=variables, volumeMounts=[*mounts, *self._mounts()])

    def _password(self) -> Manifest:
        return {"name": "DB_PASSWORD", "valueFrom": {"secretKeyRef": {"name": f"{self.name}-db", "key": "password"}}}

    def _configuration_mounts(self) -> list[Manifest]:
        if self.shape.sub_path:
            return [{"name": "config", "mountPath": f"{CONF}/{key}", "subPath": key} for key in self._keys]
        return [{"name": "config", "mountPath": CONF}]

    def _program(self) -> list[str]:
        options = {
            "config": f"{CONF}/{INSTALL}", **({"runtime": f"{CONF}/{RUNTIME}"} if self.shape.runtime_file else {}),
            "service": self.name, "node": "$(POD_NAME)", "shared": self.layout.shared(self.name),
            "journal": self.layout.journal, "listen": "$(POD_IP)", "reached-at": f"http://$(POD_IP):{PORT}",
            "start-seconds": self.shape.start_seconds,
        }  # fmt: skip
        words = [word for name, value in options.items() for word in (f"--{name}", str(value))]
        return [sys.executable, "-m", "lab.node", "--substitute", *words]

    def _command(self) -> list[str]:
        first = ["/bin/sh", "-c", _WRITE_AT_START, "sh"] if self.shape.origin == VARIABLE else []
        if self.shape.seats:
            seats, shared = " ".join(map(str, range(self.shape.seats))), self.layout.shared(self.name)
            first += ["/bin/sh", "-c", _TAKE_A_SEAT.format(file=f"{CONF}/{INSTALL}", seats=seats, shared=shared), "sh"]
        return [programs.INIT, "--", *first, *self._program()]

    def _environment(self) -> list[Manifest]:
        fields = {"POD_NAME": "metadata.name", "POD_IP": "status.podIP"}
        values = {"PYTHONPATH": str(TESTS), "PYTHONPYCACHEPREFIX": self._compiled}
        if self.shape.seats:
            values["LEADERS"] = json.dumps([f"http://seat-{n}.{self.name}:{PORT}" for n in range(self.shape.seats)])
        variables = [{"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}} for name, path in fields.items()]
        variables += [{"name": name, "value": value} for name, value in values.items()]
        if self.shape.password_variable:
            variables.append(self._password())
        if self.shape.origin == VARIABLE:
            reference = "secretKeyRef" if self.shape.source == SECRET else "configMapKeyRef"
            variables.append({"name": "INSTALL_TEXT", "valueFrom": {reference: {"name": self.source, "key": INSTALL}}})
        return variables
