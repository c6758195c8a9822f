# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The plan that follows says why a cluster cannot be read.
- name: Remove a run's finalizers, if the workload was deleted
  atlasdb.timelock.release_pods:
    path: "{{ atlasdb_config_path }}"
    service_name: "{{ atlasdb_service_name }}"
    service: "{{ atlasdb_service }}"
  register: atlasdb_pods_released
  ignore_errors: true
