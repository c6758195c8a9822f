#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: release_pods
short_description: For the roles only. Remove the finalizers from the pods of a deleted workload
version_added: 0.5.0
description:
  - A run gives the pods of a Kubernetes workload a finalizer, until it has seen their end. This module removes it, but
    only if the workload has been deleted.
options:
  path:
    description: The install configuration, as in M(atlasdb.timelock.node_info).
    type: path
    required: true
  service_name:
    description: The name of the service.
    type: str
    required: true
  service:
    description: The workload, as the role C(atlasdb) describes it.
    type: dict
    required: true
extends_documentation_fragment:
  [atlasdb.timelock.attributes, atlasdb.timelock.roles_only, atlasdb.timelock.attributes.no_diff]
attributes:
  check_mode:
    description: Reports whether a pod has such a finalizer.
    support: full
"""

EXAMPLES = r"""
- name: Remove the finalizers, if the workload was deleted
  atlasdb.timelock.release_pods:
    path: /etc/orders/install.yml
    service_name: orders
    service: {manager: kubernetes, unit: deployment/orders}
"""

RETURN = r""" # """
