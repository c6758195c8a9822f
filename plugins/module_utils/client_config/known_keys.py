# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every key that AtlasDB accepts where its key-value service is configured, and what the collection does with it.

The lists are closed. AtlasDB does not start with a key that it does not know, so one that is missing here is newer than
the lists, and may decide which database, table or namespace is meant. They hold for AtlasDB 0.49.0 to 0.1175.0. The
parameters are those of the PostgreSQL driver 42.7, which ignores any other.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any

from ..findings import NOTE, REFUSAL, Finding
from ..printable import key_name
from .documents import Mapping, Scalar, at, is_null, resolved
from .store_settings import given_of, is_unresolved
from .versions import parse_version

HARMLESS_KEYS_VARIABLE = "atlasdb_config_harmless_keys"
PARSES_NULL_SINCE = (0, 107, 0)
_REMOVE_NULL_ADVICE = "Remove the key from every node's file, or write the value that the service uses, in quotes."
_INLINE_MERGE_ADVICE = "Write the keys that the service uses into the block itself, in every node's file."


@dataclass(frozen=True)
class UnsupportedKey:
    """A configuration key whose effect the collection cannot reproduce, with the reason.

    ``reason`` is the end of a sentence that begins with the key. An operator who gives all options of kvs that the key
    ``decides`` has settled it. A key that ``is_note`` decides only how a connection is made, and not where it leads.
    """

    reason: str
    decides: tuple[str, ...] = ()
    is_note: bool = False


@dataclass(frozen=True)
class BlockSchema:
    """The known keys of one configuration block, grouped by what the collection does with them.

    ``followed`` are read, or judged by their value; ``ignored`` do not affect where the bound is. All others are
    refused, unless the list is not closed: a service may keep keys of its own in such a block. If their reader
    ``ignores_unknown`` keys, those get a note. ``nested`` has the schemas of nested blocks: one, or one for each
    ``type`` that such a block can have. A block without a schema is not checked.
    """

    followed: tuple[str, ...] = ()
    ignored: tuple[str, ...] = ()
    refused: dict[str, UnsupportedKey] = field(default_factory=dict)
    nested: dict[str, BlockSchema | dict[str, BlockSchema]] = field(default_factory=dict)
    is_closed: bool = True
    ignores_unknown: bool = False

    def get_nested_schema(self, name: str, block: Mapping) -> BlockSchema | None:
        """Return the known keys of the nested ``block`` under ``name``, or None if it has no schema."""
        schema = self.nested.get(name)
        if not isinstance(schema, dict):
            return schema
        kind = block.get("type")
        return schema.get(kind.value) if isinstance(kind, Scalar) else None


@dataclass(frozen=True)
class ConfigKeyFinding:
    """A refusal or a note about one configuration ``key``, which is a full dotted path.

    It holds until the operator declares the key harmless or gives all options that the key ``decides``.
    """

    key: str
    problem: Finding
    decides: tuple[str, ...] = ()

    def is_settled_by_overrides(self, overrides: dict[str, Any]) -> bool:
        """Return whether the operator has overridden every connection option that this configuration key affects."""
        return bool(self.decides) and set(self.decides) <= set(given_of(overrides))


def check_keys_recursively(
    block: Mapping, schema: BlockSchema, version: str | None, path: str = ""
) -> Iterator[ConfigKeyFinding]:
    """Yield a finding for each unknown, unsupported or misread key of ``block`` and its nested blocks.

    ``path`` is the block's path with a trailing dot. ``version`` is the client's, None for the newest.
    """
    yield from check_key_names(block.names(), schema, path, block)
    for name in block.names():
        entry = block.entry(name)
        value = resolved(entry.value) if entry else None
        if (
            name in schema.followed
            and isinstance(value, Scalar)
            and is_null(value)
            and _reads_null_as_text(value, version)
        ):
            found = f"{path}{name} is {value.value}, which AtlasDB before 0.107.0 reads as text{at(value)}."
            yield ConfigKeyFinding(f"{path}{name}", Finding("config-invalid", found, _REMOVE_NULL_ADVICE))
        inner = schema.get_nested_schema(name, value) if isinstance(value, Mapping) else None
        if isinstance(value, Mapping) and inner is not None:
            yield from check_keys_recursively(value, inner, version, f"{path}{name}.")


def _reads_null_as_text(null: Scalar, version: str | None) -> bool:
    """Return whether this ``version`` of AtlasDB reads the YAML ``null`` as literal text."""
    return bool(null.value and version) and parse_version(version or "") < PARSES_NULL_SINCE


def check_key_names(
    names: Iterable[str], schema: BlockSchema, path: str, block: Mapping | None = None
) -> Iterator[ConfigKeyFinding]:
    """Yield a finding for each unknown or unsupported key in ``names``. ``block`` is their mapping, if any."""
    for name in names:
        key = path + name
        entry = block.entry(name) if block else None
        position = at(entry.key) if entry else ""
        if name == "<<":
            found = f"The configuration has the YAML merge key {key}, which AtlasDB does not support{position}."
            yield ConfigKeyFinding(key, Finding("config-invalid", found, _INLINE_MERGE_ADVICE))
        elif name in schema.refused:
            yield build_unsupported_key_finding(key, schema.refused[name])
        elif schema.is_closed and name not in schema.followed and name not in schema.ignored:
            shown = path + key_name(name)
            is_note = schema.ignores_unknown and not is_unresolved(name)
            who = "PostgreSQL's driver 42.7 ignores" if is_note else "the collection does not know"
            found = f"The configuration has {shown}, a key that {who}{position}."
            do = (
                "Correct the key if it is misspelt. If it affects neither the store nor the namespace,"
                f" add {shown} to {HARMLESS_KEYS_VARIABLE}."
            )
            yield ConfigKeyFinding(key, Finding("config-invalid", found, do, NOTE if is_note else REFUSAL))


def build_unsupported_key_finding(key: str, unsupported: UnsupportedKey) -> ConfigKeyFinding:
    """Return the finding, with its advice, for a configuration ``key`` that the collection does not support."""
    do = f"If the key affects neither the store nor the namespace, add {key} to {HARMLESS_KEYS_VARIABLE}."
    do += " Otherwise the collection does not support this configuration."
    if unsupported.decides:
        do = f"Set {' and '.join(unsupported.decides)} in atlasdb_kvs_overrides to what the service uses."
    problem = Finding(
        "config-store-unsupported", f"{key} {unsupported.reason}.", do, NOTE if unsupported.is_note else REFUSAL
    )
    return ConfigKeyFinding(key, problem, unsupported.decides)


# PostgreSQL

_ENCRYPTED_CLIENT_KEY = UnsupportedKey(
    "is for a client key that the collection cannot open", ("client_cert",), is_note=True
)

NEUTRAL_PARAMETERS = (
    "ApplicationName", "adaptiveFetch", "adaptiveFetchMaximum", "adaptiveFetchMinimum", "allowEncodingChanges",
    "assumeMinServerVersion", "autosave", "binaryTransfer", "binaryTransferDisable", "binaryTransferEnable",
    "cancelSignalTimeout", "charSet", "cleanupSavepoints", "compatible", "connectTimeout",
    "databaseMetadataCacheFields", "databaseMetadataCacheFieldsMiB", "defaultRowFetchSize", "disableColumnSanitiser",
    "escapeSyntaxCallMode", "groupStartupParameters", "hideUnprivilegedObjects", "hostRecheckSeconds",
    "loadBalanceHosts", "logLevel", "logServerErrorDetail", "logUnclosedConnections", "loggerFile", "loggerLevel",
    "loginTimeout", "loglevel", "maxResultBuffer", "maxSendBufferSize", "preferQueryMode", "prepareThreshold",
    "preparedStatementCacheQueries", "preparedStatementCacheSizeMiB", "quoteReturningIdentifiers",
    "reWriteBatchedInserts", "readOnly", "readOnlyMode", "receiveBufferSize", "sendBufferSize", "socketTimeout",
    "sslResponseTimeout", "stringtype", "tcpKeepAlive", "tcpNoDelay", "unknownLength", "xmlFactoryFactory",
)  # fmt: skip
"""The parameters of the driver that choose no store, and cannot make a server accept a login that it would reject."""

DRIVER_PARAMETERS = BlockSchema(
    followed=(
        "channelBinding", "currentSchema", "gssEncMode", "options", "password", "ssl", "sslcert", "sslfactory",
        "sslkey", "sslmode", "sslrootcert", "targetServerType", "user",
    ),
    ignored=(
        *NEUTRAL_PARAMETERS,
        "gssResponseTimeout", "gsslib", "jaasApplicationName", "jaasLogin", "kerberosServerName", "localSocketAddress",
        "protocolVersion", "replication", "sslNegotiation", "sslfactoryarg", "sslhostnameverifier", "sspiServiceClass",
        "useSpnego",
        # These are for a socketFactory, which is refused itself.
        "cloudSqlInstance", "socketFactoryArg",
    ),
    refused={
        "PGDBNAME": UnsupportedKey("selects the database, and overrides dbName", ("database",)),
        "PGHOST": UnsupportedKey("selects the server, and overrides host", ("hosts",)),
        "PGPORT": UnsupportedKey("selects the port, and overrides port", ("port",)),
        "authenticationPluginClassName": UnsupportedKey(
            "gets the service's password from a plugin", ("password",), is_note=True
        ),
        "dbname": UnsupportedKey("selects the database, and overrides dbName", ("database",)),
        "host": UnsupportedKey("selects the server, and overrides other settings", ("hosts",)),
        "port": UnsupportedKey("selects the port, and overrides other settings", ("port",)),
        "service": UnsupportedKey("takes settings from a file on the node"),
        "socketFactory": UnsupportedKey("selects the server, and overrides host", ("hosts",)),
        "sslpassword": _ENCRYPTED_CLIENT_KEY,
        "sslpasswordcallback": _ENCRYPTED_CLIENT_KEY,
    },
    ignores_unknown=True,
)  # fmt: skip
"""The parameters that PostgreSQL's driver takes in ``connectionParameters``, ``hikariProperties`` or ``url``."""

URL_ONLY_PARAMETERS = ("PGDBNAME", "PGHOST", "PGPORT", "dbname", "host", "port", "service")
"""The parameters that have an effect only in ``url``, as long as the URL names a server and a database."""

CONNECTION_KEYS = BlockSchema(
    followed=(
        "connectionParameters", "dbLogin", "dbName", "dbPassword", "driverClass", "hikariProperties", "host", "port",
        "testQuery", "type", "url",
    ),
    ignored=(
        "checkoutTimeout", "connId", "connectionPoolIdentifier", "connectionTimeoutSeconds",
        "initializeFailTimeoutMillis", "maxConnectionAge", "maxConnections", "maxIdleTime", "minConnections",
        "socketTimeoutSeconds", "statementTimeoutSeconds", "testConnectionBeforeHandout",
        "unreturnedConnectionTimeout",
    ),
)  # fmt: skip

DDL_KEYS = BlockSchema(
    followed=("tablePrefix", "type"),
    ignored=(
        "compactInterval", "fetchBatchSize", "metadataTable", "mutationBatchCount", "mutationBatchSizeBytes",
        "poolQosSize", "poolSize",
    ),
)  # fmt: skip

RELATIONAL_KEYS = BlockSchema(
    followed=("connection", "ddl", "namespace", "type"),
    ignored=(
        "concurrentGetRangesThreadPoolSize", "defaultGetRangesConcurrency",
        "enableNamespaceDeletionDangerousIKnowWhatIAmDoing", "sharedResourcesConfig",
    ),
    nested={"connection": {"postgres": CONNECTION_KEYS}, "ddl": {"postgres": DDL_KEYS}},
)  # fmt: skip

RELATIONAL_RUNTIME_KEYS = BlockSchema(followed=("dbPassword", "type"))

# Cassandra

CASSANDRA_KEYS = BlockSchema(
    followed=(
        "addressTranslation", "credentials", "enableEndpointVerification", "keyspace", "servers", "ssl",
        "sslConfiguration", "type",
    ),
    ignored=(
        "autoRefreshNodes", "clusterMeetsNormalConsistencyGuarantees", "concurrentGetRangesThreadPoolSize",
        "consecutiveAbsencesBeforePoolRemoval", "cqlPoolTimeoutMillis", "defaultGetRangesConcurrency",
        "enableNamespaceDeletionDangerousIKnowWhatIAmDoing", "fetchBatchCount", "gcGraceSeconds",
        "idleConnectionTimeoutSeconds", "ignoreDatacenterConfigurationChecks", "ignoreInconsistentRingChecks",
        "ignoreNodeTopologyChecks", "ignorePartitionerChecks", "initialSocketQueryTimeoutMillis", "jmx",
        "localHostWeighting", "maxConnectionBurstSize", "mutationBatchCount", "mutationBatchSizeBytes",
        "numPoolRefreshingThreads", "overrideHostLocation", "poolRefreshIntervalSeconds", "poolSize",
        "proportionConnectionsToCheckPerEvictionRun", "rangesConcurrency", "rateLimiting", "replicationFactor",
        "safetyDisabled", "schemaMutationTimeoutMillis", "scyllaDb", "sharedResourcesConfig",
        "socketQueryTimeoutMillis", "socketTimeoutMillis", "sweepReadThreads",
        "timeBetweenConnectionEvictionRunsSeconds", "timeoutOnConnectionBorrow", "timeoutOnConnectionClose",
        "timestampsGetterBatchSize", "unresponsiveHostBackoffTimeSeconds",
    ),
    nested={
        "credentials": BlockSchema(followed=("password", "username")),
        "servers": BlockSchema(
            followed=("cqlHosts", "cqlPort", "hosts", "thriftHosts", "thriftPort", "type"), ignored=("tuning",)
        ),
    },
)  # fmt: skip

CASSANDRA_RUNTIME_KEYS = BlockSchema(
    followed=("servers", "type"),
    ignored=(
        "cellLoadingConfig", "conservativeRequestExceptionHandler", "fetchBatchCount", "fetchReadLimitPerRow",
        "mutationBatchCount", "mutationBatchSizeBytes", "numberOfRetriesOnAllHosts", "numberOfRetriesOnSameHost",
        "replicationFactor", "sweepReadThreads", "tracing", "unresponsiveHostBackoffTimeSeconds",
    ),
    nested={"servers": CASSANDRA_KEYS.nested["servers"]},
)  # fmt: skip

CASSANDRA_RUNTIME_TYPES = ("cassandra", "CassandraKeyValueServiceRuntimeConfig")

STORE_KEYS_BY_TYPE = {"cassandra": CASSANDRA_KEYS, "relational": RELATIONAL_KEYS}
"""The keys of ``keyValueService`` in the install configuration, by its ``type``."""

RUNTIME_STORE_KEYS_BY_TYPE = {
    "relational": RELATIONAL_RUNTIME_KEYS,
    **dict.fromkeys(CASSANDRA_RUNTIME_TYPES, CASSANDRA_RUNTIME_KEYS),
}
"""The keys of ``keyValueService`` in the runtime configuration, where a block of any other type is ignored."""

# The enclosing blocks

_SECOND_STORE = UnsupportedKey("puts the service's data into a second store, which a run cannot check")

INSTALL_KEYS = BlockSchema(
    followed=("namespace",),
    refused={"dataKeyValueService": _SECOND_STORE, "transactionKeyValueService": _SECOND_STORE},
    nested={"keyValueService": STORE_KEYS_BY_TYPE},
    is_closed=False,
)
RUNTIME_KEYS = BlockSchema(
    refused={"dataKeyValueService": _SECOND_STORE, "transactionKeyValueService": _SECOND_STORE},
    nested={"keyValueService": RUNTIME_STORE_KEYS_BY_TYPE},
    is_closed=False,
)
