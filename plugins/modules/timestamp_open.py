#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timestamp_open
short_description: For the roles only. Open a closed store for the client that is about to migrate it
version_added: 0.6.0
description:
  - A rollback leaves the store closed to AtlasDB's own migration. This opens it, with the same proofs as
    M(atlasdb.timelock.timestamp_invalidate).
  - Without a proof that nobody has a session, it first watches for a client that waits to migrate the store, as
    M(atlasdb.timelock.timestamp_restore) does.
  - A store that is open or invalidated at O(expected_bound) is left alone.
options:
  expected_bound:
    description: The bound that was read after the nodes had stopped, in decimal digits.
    type: str
    required: true
extends_documentation_fragment:
  - atlasdb.timelock.kvs
  - atlasdb.timelock.proofs
  - atlasdb.timelock.proofs.opening
  - atlasdb.timelock.attributes
"""

EXAMPLES = r"""
- name: Let the first node migrate the store
  atlasdb.timelock.timestamp_open:
    kvs: "{{ orders_kvs }}"
    expected_bound: "{{ store.bound }}"
    nodes: "{{ groups.orders }}"
    offline_proofs: "{{ offline_proofs }}"
    timelock_proof: "{{ forwarded.timelock_proof }}"
"""

RETURN = r"""
guarded:
  description: Whether the store is closed, as read back. The other keys are also those of
    M(atlasdb.timelock.timestamp_restore).
  returned: success
  type: bool
"""

from ..module_utils.operations.timestamp_open import ARGUMENT_SPEC, timestamp_open
from ..module_utils.run.operation import run_module


def main() -> None:
    """Run the Ansible module that unblocks a store, so that an AtlasDB client may migrate it to TimeLock by itself."""
    run_module(ARGUMENT_SPEC, timestamp_open)


if __name__ == "__main__":
    main()
