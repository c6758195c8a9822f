# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A printed command repeats the variables of its call, so units that compare one go without those of the tests."""

from __future__ import annotations

import os

import pytest


@pytest.fixture(autouse=True)
def _new_shell(monkeypatch):
    for name in [name for name in os.environ if name.startswith(("ANSIBLE_", "KUBECONFIG", "TIMELOCK_", "PYTHONPATH"))]:
        monkeypatch.delenv(name)
