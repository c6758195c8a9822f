# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The code that needs Ansible. Every playbook loads some of it first, and none of it loads on an older ansible-core."""

from __future__ import annotations

from .supported_core import require_supported_ansible_core

require_supported_ansible_core()
