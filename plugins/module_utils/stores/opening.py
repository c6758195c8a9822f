# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Opens the store that the ``kvs`` options name, and says how its certificate is verified."""

from __future__ import annotations

from ..refusal import Refusal
from .interface import Store
from .postgres.parameters import choose_sslmode
from .postgres.store import PostgresStore


def open_store(kvs: dict) -> Store:
    """The store that ``kvs`` describes (options of modules, see arguments.KVS), connected.

    Raises Refusal: ``config-store-unsupported`` for a type that is not built, else what the store itself refuses.
    """
    if kvs["type"] == "postgres":
        return PostgresStore(kvs)
    if kvs["type"] == "cassandra":
        # The driver takes a third of a second to import, which a fleet on PostgreSQL need not wait for.
        from .cassandra.store import CassandraStore

        return CassandraStore(kvs)
    raise Refusal("config-store-unsupported", f"The store type {kvs['type']} is not supported.")


VERIFIED = "verified"
UNNAMED = "unnamed"
"""The certificate's authority is verified but its host name is not, as in the service itself."""

OFF = "off"
"""The operator has turned off verification of any certificate that the store presents."""
NONE = "none"
"""No certificate is required: there is no TLS or, for PostgreSQL, no authority to verify against."""


def trust_in(kvs: dict) -> str:
    """VERIFIED, UNNAMED, OFF or NONE, for the modules' option ``kvs``."""
    if not kvs.get("validate_certs", True):
        return OFF
    if kvs["type"] == "postgres":
        return {"verify-full": VERIFIED, "verify-ca": UNNAMED}.get(choose_sslmode(kvs), NONE)
    if not (kvs.get("ca_path") or kvs.get("tls") or kvs.get("client_cert")):
        return NONE
    return UNNAMED if kvs.get("verify_names") is False else VERIFIED
