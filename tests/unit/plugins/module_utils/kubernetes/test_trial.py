# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan finds of a pod's stores by reading objects, and when no pod is asked."""

from __future__ import annotations

import base64
import json
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.pods import Pod
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.preflight.pod_files import (
    FILE,
    FOLDER,
    MISSING,
    read_mounted_tree,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.preflight.reach import (
    check_pods_reach_timelock,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal

OBJECTS = {
    "secret/tls": {"data": {"ca.pem": base64.b64encode(b"first").decode(), "empty.jks": ""}},
    "configmap/more": {"data": {"ca.pem": "second"}},
}
SECRET = {"secret": {"secretName": "tls"}}
NESTED = {"secret": {"secretName": "tls", "items": [{"key": "ca.pem", "path": "certs/own.pem"}]}}


def get(names):
    if "secret/denied" in names:
        raise Refusal("workload-denied", "It is forbidden.")
    return {name: OBJECTS[name] for name in names if name in OBJECTS}


def workload(volume, mount, held=False, **container):
    """Its kubectl can only read."""
    container = {"name": "orders", "volumeMounts": [{"name": "tls", "mountPath": "/etc/tls", **mount}], **container}
    spec = {"containers": [container], "volumes": [{"name": "tls", **volume}]}
    return SimpleNamespace(
        kubectl=SimpleNamespace(get=get), pod_spec=spec, container=container, objects={},
        ready_pods=[Pod({"spec": spec})], saved=SimpleNamespace(hold=held),
    )  # fmt: skip


def projected(*sources):
    return {"projected": {"sources": [{"secret": {"name": "tls"}}, *sources]}}


@pytest.mark.parametrize(
    ("volume", "mount", "path", "expected"),
    [
        (SECRET, {}, "/etc/tls/ca.pem", (FILE, b"first")),
        (SECRET, {}, "/etc/tls/none.pem", (MISSING, b"")),
        (SECRET, {}, "/etc/tls", (FOLDER, b"")),
        (SECRET, {"mountPath": "/etc/trust.pem", "subPath": "ca.pem"}, "/etc/trust.pem", (FILE, b"first")),
        (NESTED, {}, "/etc/tls/ca.pem", (MISSING, b"")),
        (NESTED, {}, "/etc/tls/certs", (FOLDER, b"")),
        (NESTED, {"subPath": "certs"}, "/etc/tls/own.pem", (FILE, b"first")),
        (projected({"configMap": {"name": "more"}}), {}, "/etc/tls/ca.pem", (FILE, b"second")),
        (projected({"clusterTrustBundle": {"path": "bundle.pem"}}), {}, "/etc/tls/bundle.pem", None),
        ({"secret": {"secretName": "denied"}}, {}, "/etc/tls/ca.pem", None),
        ({"emptyDir": {}}, {}, "/etc/tls/ca.pem", None),
        (SECRET, {"subPathExpr": "$(POD_NAME)"}, "/etc/tls/ca.pem", None),
        (SECRET, {}, "/etc/tls/..data/ca.pem", None),
        (SECRET, {}, "/opt/in-the-image.pem", None),
        (SECRET, {}, "/etc", None),
    ],
)
def test_objects_show_a_path_only_if_they_give_all_of_it(volume, mount, path, expected):
    one = workload(volume, mount)
    tree = read_mounted_tree(one, one.pod_spec, one.container, path)
    assert (tree and tree[path]) == expected


def asked(one, may_try, path):
    question = {"servers": ["https://tl-1:8421"], "connect": True, "ssl_json": json.dumps({"trustStorePath": path})}
    return check_pods_reach_timelock(one, question, may_try)


@pytest.mark.parametrize(("may_try", "held"), [(False, False), (True, True)])
def test_no_pod_is_asked_by_the_plan_or_in_an_outage(may_try, held, snapshot):
    empty, untried = asked(workload(SECRET, {}, held), may_try, "/etc/tls/empty.jks")["findings"]
    assert (empty["weight"], untried["weight"]) == ("fails", "unchecked")
    assert [empty["found"], untried["found"]] == snapshot


def test_a_proxy_among_the_options_of_java_is_a_detour():
    one = workload(SECRET, {}, env=[{"name": "JAVA_OPTS", "value": "-Xmx1g -Dhttps.proxyHost=proxy"}])
    assert asked(one, False, "/etc/tls/ca.pem")["detours"] == ["https.proxyHost"]
