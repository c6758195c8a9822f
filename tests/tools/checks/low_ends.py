# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The oldest supported versions, which `make test-long PART=oldest` uses. requirements.txt has those of libraries."""

from __future__ import annotations

ANSIBLE_CORE = "2.19.4"
CONTROLLER_PYTHON = "3.11"
NODE_PYTHON = "3.8"
POSTGRESQL = "10"
