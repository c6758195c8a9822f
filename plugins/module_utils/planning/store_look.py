# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a plan has read of a service's store."""

from __future__ import annotations

from collections.abc import Mapping


def never_held_a_bound(store: Mapping) -> bool:
    """Whether ``store`` (a result of timestamp_info) looks as if its client began on TimeLock."""
    return store.get("code") == "bound-unreadable" and bool(store.get("empty_table"))


def asks_for_fence(store: Mapping) -> bool:
    """Whether the inventory names a new login for the ``store``, so that a migration shuts the old one out."""
    return bool((store.get("fence") or {}).get("new"))
