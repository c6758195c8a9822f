# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A name or an address leads to the pod that a pod's own connection would reach, and to no other."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.cluster_names import (
    ClusterResolver,
    ClusterRouteError,
    ConnectionTarget,
    PodName,
)
from hypothesis import given, strategies as st

LABELS = st.from_regex(r"[a-z][a-z0-9-]{0,8}[a-z0-9]", fullmatch=True)


class Cluster:
    def __init__(self):
        self.objects, self.pods = {}, {}

    def service(self, namespace, name, address="None", members=(), ports=((5432, 6432),), **spec):
        """`members`: name, address, and whether it is ready. One without a name is no pod."""
        about = {"name": name, "namespace": namespace, "labels": {"kubernetes.io/service-name": name}}
        spec["ports"] = [{"name": f"p{port}", "port": port, "protocol": "TCP"} for port, _target in ports]
        endpoints = [
            {"addresses": [at], "conditions": {"ready": ready}}
            | ({"hostname": pod, "targetRef": {"kind": "Pod", "name": pod}} if pod else {})
            for pod, at, ready in members
        ]
        part = {"addressType": "IPv4", "endpoints": endpoints or None}
        part["ports"] = [{"name": f"p{port}", "port": target} for port, target in reversed(ports)]
        for resource, one in (("services", {"spec": {"clusterIPs": [address], **spec}}), ("endpointslices", part)):
            self.objects.setdefault((resource, namespace), []).append({"metadata": about, **one})
        return self

    def list(self, resource, namespace, selector):
        if resource == "pods":
            name = self.pods.get((namespace, selector))
            return [{"metadata": {"name": name}}] if name else []
        return self.objects.get((resource, namespace), [])

    def targets(self, host, port=5432, home=None, namespaces=("shop", "db")):
        return ClusterResolver(namespaces, self.list).find_connection_targets(host, port, lambda: home)


@given(st.lists(LABELS, min_size=4, max_size=4, unique=True), st.integers(1, 30000), st.integers(30001, 65535))
def test_each_spelling_leads_to_the_ready_pod_of_its_own_namespace(names, port, target):
    name, pod, own, other = names
    cluster, ports = Cluster(), ((port, target), (port + 1, 1))
    cluster.service(other, name, "10.96.0.2", [(pod, "10.1.0.2", True)], ports)
    cluster.service(own, name, "10.96.0.1", [("0", "10.1.0.0", False), (pod, "10.1.0.1", True)], ports)
    endings = ("", f".{own}", f".{own}.svc", f".{own}.svc.cluster.local", f".{own}.svc.cluster.local.".upper())
    of_service = [*(name + ending for ending in endings), "10.96.0.1"]
    of_pod = [*(f"{first}.{name}{ending}" for ending in endings for first in (pod, "10-1-0-1")), "10.1.0.1"]
    for hosts, arrives in ((of_service, target), (of_pod, port)):
        for host in hosts:
            assert cluster.targets(host, port, own, (other, own)) == [
                ConnectionTarget("10.1.0.1", arrives, PodName(own, pod))
            ]


def test_a_headless_service_has_the_addresses_of_its_ready_pods_and_another_one_its_own():
    members = [("c-0", "10.1.0.1", True), ("c-1", "10.1.0.2", False), ("c-2", "10.1.0.3", True)]
    cluster = Cluster().service("db", "c", members=members).service("db", "any", "10.96.0.1", members)
    names = ClusterResolver(["db"], cluster.list)
    assert names.resolve_addresses("c.db", lambda: None) == ["10.1.0.1", "10.1.0.3"]
    assert names.resolve_addresses("any.db", lambda: None) == ["10.96.0.1"]
    assert [(one.pod.name, one.port) for one in cluster.targets("c.db")] == [("c-0", 5432), ("c-2", 5432)]


def test_an_announced_address_is_that_of_a_pod_that_runs_also_if_no_service_has_it():
    cluster = Cluster()
    cluster.pods["db", "status.podIP=10.1.0.9,status.phase=Running"] = "c-9"
    assert cluster.targets("10.1.0.9") == [ConnectionTarget("10.1.0.9", 5432, PodName("db", "c-9"))]


@pytest.mark.parametrize(
    "host", ["pg", "pg.other", "pg.db.svc.clusterset.local", "pg.db.example.org", "a.b.pg.db", "localhost", "10.9.9.9"]
)
def test_what_is_not_surely_in_the_named_namespaces_is_outside(host):
    cluster = Cluster()
    for namespace, name in (("db", "pg"), ("other", "pg"), ("shop", "localhost")):
        cluster.service(namespace, name, "10.96.0.1", [("pg-0", "10.1.0.1", True)])
    assert cluster.targets(host, home="shop") == [ConnectionTarget(host, 5432)]


def test_another_domain_counts_once_it_is_named():
    cluster = Cluster().service("db", "pg", "10.96.0.1", [("pg-0", "10.1.0.1", True)])
    assert cluster.targets("pg.db.svc.k8s.example", namespaces=["db.svc.k8s.example"])[0].pod == PodName("db", "pg-0")


def test_a_service_may_stand_for_another_name_or_for_a_machine():
    cluster = Cluster().service("db", "pg", "10.96.0.1", [(None, "192.0.2.1", True)])
    cluster.service("shop", "near", externalName="pg.db.svc").service("shop", "far", externalName="pg.example.org")
    assert cluster.targets("near", home="shop") == [ConnectionTarget("192.0.2.1", 6432)]
    assert cluster.targets("far", home="shop") == [ConnectionTarget("pg.example.org", 5432)]


@pytest.mark.parametrize(
    ("host", "port"),
    [("pg.db", 1), ("pg.db", 5432), ("a.db", 1)],
)
def test_a_name_that_leads_nowhere_says_why(host, port, snapshot):
    cluster = Cluster().service("db", "pg", "10.96.0.1").service("db", "a", externalName="a.db")
    with pytest.raises(ClusterRouteError) as raised:
        cluster.targets(host, port)
    assert str(raised.value) == snapshot
