# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The refusal that a test expects of a call."""

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal


def refused(call, *arguments, **named) -> Refusal:
    with pytest.raises(Refusal) as raised:
        call(*arguments, **named)
    return raised.value
