# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real Kubernetes cluster of one node on this machine, and the lab's services as workloads in it.

The cluster has mounts, processes, a network and a control group of its own. Its network has no link out: the stores,
TimeLock and the controller are in it too, at the address of its bridge.
"""
