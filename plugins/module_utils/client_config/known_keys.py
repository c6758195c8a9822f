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

VARIABLE = "atlasdb_config_harmless_keys"
NULL_IS_NO_TEXT = (0, 107, 0)
_LEAVE_IT_OUT = "Take the key out of every node's file, or write what the service really uses in quotes."
_WRITE_THEM_DOWN = "Write the keys that the service uses into the block itself, in every node's file."


@dataclass(frozen=True)
class Refused:
    """A key that the collection cannot follow.

    ``why`` is the end of a sentence that begins with the key. An operator who gives all options of kvs that the key
    ``decides`` has settled it. A key that ``is_remark`` decides only how a connection is made, and not where it leads.
    """

    why: str
    decides: tuple[str, ...] = ()
    is_remark: bool = False


@dataclass(frozen=True)
class Keys:
    """The keys of one block.

    ``followed`` are read, or judged by their value; ``ignored`` do not affect where the bound is. All others are
    refused, unless the list is not closed: a service may keep keys of its own in such a block. If their reader
    ``skips_others``, those get a remark. ``within`` has the keys of nested blocks: one list, or one for each ``type``
    that such a block can have. A block without a list is not looked into.
    """

    followed: tuple[str, ...] = ()
    ignored: tuple[str, ...] = ()
    refused: dict[str, Refused] = field(default_factory=dict)
    within: dict[str, Keys | dict[str, Keys]] = field(default_factory=dict)
    is_closed: bool = True
    skips_others: bool = False

    def inner(self, name: str, block: Mapping) -> Keys | None:
        """The keys of ``block``, which stands under ``name``."""
        found = self.within.get(name)
        if not isinstance(found, dict):
            return found
        kind = block.get("type")
        return found.get(kind.value) if isinstance(kind, Scalar) else None


@dataclass(frozen=True)
class Objection:
    """A ``problem`` with one ``key``, which is a full dotted path.

    It holds until the operator declares the key harmless or gives all options that the key ``decides``.
    """

    key: str
    problem: Finding
    decides: tuple[str, ...] = ()

    def is_settled(self, overrides: dict[str, Any]) -> bool:
        """Whether the operator's ``overrides`` of kvs say all that the key decides."""
        return bool(self.decides) and set(self.decides) <= set(given_of(overrides))


def objections(block: Mapping, keys: Keys, version: str | None, path: str = "") -> Iterator[Objection]:
    """Objections to the keys of ``block`` and its nested blocks.

    ``path`` is the block's path with a trailing dot. ``version`` is the client's, None for the newest.
    """
    yield from objections_to(block.names(), keys, path, block)
    for name in block.names():
        entry = block.entry(name)
        value = resolved(entry.value) if entry else None
        if name in keys.followed and isinstance(value, Scalar) and is_null(value) and _is_text(value, version):
            found = f"{path}{name} is {value.value}, which AtlasDB takes for a text before 0.107.0{at(value)}."
            yield Objection(f"{path}{name}", Finding("config-invalid", found, _LEAVE_IT_OUT))
        inner = keys.inner(name, value) if isinstance(value, Mapping) else None
        if isinstance(value, Mapping) and inner is not None:
            yield from objections(value, inner, version, f"{path}{name}.")


def _is_text(null: Scalar, version: str | None) -> bool:
    """Whether AtlasDB's parser reads this ``null`` as literal text."""
    return bool(null.value and version) and parse_version(version or "") < NULL_IS_NO_TEXT


def objections_to(
    names: Iterable[str], keys: Keys, path: str, block: Mapping | None = None
) -> Iterator[Objection]:
    """Objections to the key ``names`` alone. ``block`` is the mapping that holds them, if any."""
    for name in names:
        key = path + name
        entry = block.entry(name) if block else None
        place = at(entry.key) if entry else ""
        if name == "<<":
            found = f"The configuration has {key}, and AtlasDB does not merge what it stands for{place}."
            yield Objection(key, Finding("config-invalid", found, _WRITE_THEM_DOWN))
        elif name in keys.refused:
            yield objection(key, keys.refused[name])
        elif keys.is_closed and name not in keys.followed and name not in keys.ignored:
            shown = path + key_name(name)
            is_remark = keys.skips_others and not is_unresolved(name)
            who = "PostgreSQL's driver 42.7 ignores" if is_remark else "the collection does not know"
            found = f"The configuration has {shown}, a key that {who}{place}."
            do = f"Correct its name. If the key decides neither store nor namespace, put {shown} into {VARIABLE}."
            yield Objection(key, Finding("config-invalid", found, do, NOTE if is_remark else REFUSAL))


def objection(key: str, refused: Refused) -> Objection:
    """The objection to a ``key`` that the collection cannot follow."""
    do = f"If that changes neither store nor namespace, put {key} into {VARIABLE}."
    if refused.decides:
        do = f"Give {' and '.join(refused.decides)} with atlasdb_kvs_overrides, as it is for the service."
    problem = Finding("config-store-unsupported", f"{key} {refused.why}.", do, NOTE if refused.is_remark else REFUSAL)
    return Objection(key, problem, refused.decides)


# PostgreSQL

_LOCKED_KEY = Refused("is for a client key that the collection cannot open", ("client_cert",), is_remark=True)

PARAMETERS = Keys(
    followed=(
        "channelBinding", "currentSchema", "gssEncMode", "options", "password", "ssl", "sslcert", "sslfactory",
        "sslkey", "sslmode", "sslrootcert", "targetServerType", "user",
    ),
    ignored=(
        "ApplicationName", "adaptiveFetch", "adaptiveFetchMaximum", "adaptiveFetchMinimum", "allowEncodingChanges",
        "assumeMinServerVersion", "autosave", "binaryTransfer", "binaryTransferDisable", "binaryTransferEnable",
        "cancelSignalTimeout", "charSet", "cleanupSavepoints", "compatible", "connectTimeout",
        "databaseMetadataCacheFields", "databaseMetadataCacheFieldsMiB", "defaultRowFetchSize",
        "disableColumnSanitiser", "escapeSyntaxCallMode", "groupStartupParameters", "gssResponseTimeout", "gsslib",
        "hideUnprivilegedObjects", "hostRecheckSeconds", "jaasApplicationName", "jaasLogin", "kerberosServerName",
        "loadBalanceHosts", "localSocketAddress", "logLevel", "logServerErrorDetail", "logUnclosedConnections",
        "loggerFile", "loggerLevel", "loginTimeout", "loglevel", "maxResultBuffer", "maxSendBufferSize",
        "preferQueryMode", "prepareThreshold", "preparedStatementCacheQueries", "preparedStatementCacheSizeMiB",
        "protocolVersion", "quoteReturningIdentifiers", "reWriteBatchedInserts", "readOnly", "readOnlyMode",
        "receiveBufferSize", "replication", "sendBufferSize", "socketTimeout", "sslNegotiation", "sslResponseTimeout",
        "sslfactoryarg", "sslhostnameverifier", "sspiServiceClass", "stringtype", "tcpKeepAlive", "tcpNoDelay",
        "unknownLength", "useSpnego", "xmlFactoryFactory",
        # These are for a socketFactory, which is refused itself.
        "cloudSqlInstance", "socketFactoryArg",
    ),
    refused={
        "PGDBNAME": Refused("decides the database, whatever dbName says", ("database",)),
        "PGHOST": Refused("decides the server, whatever host says", ("hosts",)),
        "PGPORT": Refused("decides the port, whatever port says", ("port",)),
        "authenticationPluginClassName": Refused("gives the service another password", ("password",), is_remark=True),
        "dbname": Refused("decides the database, whatever dbName says", ("database",)),
        "host": Refused("decides the server, whatever else names one", ("hosts",)),
        "port": Refused("decides the port, whatever else names one", ("port",)),
        "service": Refused("takes settings from a file on the node"),
        "socketFactory": Refused("decides the server, whatever host says", ("hosts",)),
        "sslpassword": _LOCKED_KEY,
        "sslpasswordcallback": _LOCKED_KEY,
    },
    skips_others=True,
)  # fmt: skip
"""What PostgreSQL's driver takes: in ``connectionParameters``, in ``hikariProperties``, and after the ? of ``url``."""

IN_URL_ALONE = ("PGDBNAME", "PGHOST", "PGPORT", "dbname", "host", "port", "service")
"""The parameters that have an effect only in ``url``, as long as the URL names a server and a database."""

CONNECTION = Keys(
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

DDL = Keys(
    followed=("tablePrefix", "type"),
    ignored=(
        "compactInterval", "fetchBatchSize", "metadataTable", "mutationBatchCount", "mutationBatchSizeBytes",
        "poolQosSize", "poolSize",
    ),
)  # fmt: skip

RELATIONAL = Keys(
    followed=("connection", "ddl", "namespace", "type"),
    ignored=(
        "concurrentGetRangesThreadPoolSize", "defaultGetRangesConcurrency",
        "enableNamespaceDeletionDangerousIKnowWhatIAmDoing", "sharedResourcesConfig",
    ),
    within={"connection": {"postgres": CONNECTION}, "ddl": {"postgres": DDL}},
)  # fmt: skip

RELATIONAL_RUNTIME = Keys(followed=("dbPassword", "type"))

# Cassandra

CASSANDRA = Keys(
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
    within={
        "credentials": Keys(followed=("password", "username")),
        "servers": Keys(
            followed=("cqlHosts", "cqlPort", "hosts", "thriftHosts", "thriftPort", "type"), ignored=("tuning",)
        ),
    },
)  # fmt: skip

CASSANDRA_RUNTIME = Keys(
    followed=("servers", "type"),
    ignored=(
        "cellLoadingConfig", "conservativeRequestExceptionHandler", "fetchBatchCount", "fetchReadLimitPerRow",
        "mutationBatchCount", "mutationBatchSizeBytes", "numberOfRetriesOnAllHosts", "numberOfRetriesOnSameHost",
        "replicationFactor", "sweepReadThreads", "tracing", "unresponsiveHostBackoffTimeSeconds",
    ),
    within={"servers": CASSANDRA.within["servers"]},
)  # fmt: skip

CASSANDRA_RUNTIME_TYPES = ("cassandra", "CassandraKeyValueServiceRuntimeConfig")

STORES = {"cassandra": CASSANDRA, "relational": RELATIONAL}
"""The keys of ``keyValueService`` in the install configuration, by its ``type``."""

RUNTIME_STORES = {"relational": RELATIONAL_RUNTIME, **dict.fromkeys(CASSANDRA_RUNTIME_TYPES, CASSANDRA_RUNTIME)}
"""The keys of ``keyValueService`` in the runtime configuration, where a block of any other type is ignored."""

# The enclosing blocks

_OTHER_DATA = Refused("keeps the service's data in a second store, of which the collection sees nothing")

INSTALL = Keys(
    followed=("namespace",),
    refused={"dataKeyValueService": _OTHER_DATA, "transactionKeyValueService": _OTHER_DATA},
    within={"keyValueService": STORES},
    is_closed=False,
)
RUNTIME = Keys(
    refused={"dataKeyValueService": _OTHER_DATA, "transactionKeyValueService": _OTHER_DATA},
    within={"keyValueService": RUNTIME_STORES},
    is_closed=False,
)
