# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What holds for all unit tests."""

from __future__ import annotations

from unittest import mock

import pytest


@pytest.fixture(scope="session", autouse=True)
def _errors_of_the_planner_fail_the_test():
    """The planner makes a refusal of an exception, which a test could take for the refusal that it expects."""

    def raise_it(_service, error):
        raise error

    planning = "ansible_collections.atlasdb.timelock.plugins.module_utils.planning"
    with mock.patch(f"{planning}.internal_errors.refuse_for_exception", raise_it):
        yield
