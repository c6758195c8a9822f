# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs statements on Cassandra at AtlasDB's consistency levels, with timeouts and without driver retries."""

from __future__ import annotations

import logging
import re
import ssl
import sys
import time
from collections import Counter
from collections.abc import Callable

from ...printable import brief
from ...refusal import Refusal
from ...route import NetworkRoute, add_route_diagnosis, get_current_route
from ...tls.context import create_client_context
from ..interface import REJECTED, stray_space
from ..session_names import StoreSession

_LACKING = (
    "is missing.",
    "Run: pip install 'cassandra-driver>=3.30.1'. If it has no build for your Python, pip needs a C compiler and"
    " libev's headers.",
)
try:
    from cassandra import (
        AuthenticationFailed,
        ConsistencyLevel,
        DependencyException,
        DriverException,
        FunctionFailure,
        InvalidRequest,
        OperationTimedOut,
        Timeout,
        Unauthorized,
        Unavailable,
        UnsupportedOperation,
    )
    from cassandra.auth import PlainTextAuthProvider
    from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile, NoHostAvailable
    from cassandra.connection import DRIVER_NAME, ConnectionException, DefaultEndPoint, DefaultEndPointFactory
    from cassandra.policies import DCAwareRoundRobinPolicy, FallthroughRetryPolicy
    from cassandra.protocol import ErrorMessage, ProtocolException, RequestValidationException, ServerError
    from cassandra.query import SimpleStatement, dict_factory
except ImportError:
    Cluster = None
except DependencyException:
    Cluster = None
    _LACKING = (
        "was built without libev, which it needs.",
        "Run: pip install --force-reinstall --no-cache-dir cassandra-driver. If it has no build for your Python,"
        " install libev's headers first.",
    )
else:
    # Without a handler of its own the driver's warnings would go to the terminal.
    logging.getLogger("cassandra").addHandler(logging.NullHandler())
    # DriverException covers neither lost connections nor server errors for which the driver has no class.
    _ERRORS = (DriverException, NoHostAvailable, ConnectionException, ErrorMessage)
    # These errors mean that the server rejected the statement before executing it.
    _REFUSED = (InvalidRequest, Unauthorized, RequestValidationException)
    # These are about the statement, and every node would answer alike. The others are about a node or its replicas.
    _LASTING = (*_REFUSED, FunctionFailure, ProtocolException, UnsupportedOperation)

    class _SilentLast(DCAwareRoundRobinPolicy):
        """Round robin that prefers the nodes with the fewest unanswered statements.

        The driver keeps using a hung node while its connections stay open. Plain round robin could send the same
        statement of a loop to that node every time.
        """

        def __init__(self, every_datacentre: bool):
            # Without a datacentre name, the driver uses the datacentre of the given hosts.
            super().__init__(used_hosts_per_remote_dc=sys.maxsize if every_datacentre else 0)
            self.silences = Counter()

        def make_query_plan(self, working_keyspace=None, query=None):
            plan = super().make_query_plan(working_keyspace, query)
            return iter(sorted(plan, key=lambda host: self.silences[host]))

    class _EndPoint(DefaultEndPoint):
        """A node that is identified by its own address, even if the connection is forwarded."""

        def __init__(self, route: NetworkRoute, address: str, port: int):
            super().__init__(address, port)
            self._route = route  # The driver connects in threads of its own.

        def resolve(self):
            return self._route.get_connect_address(self.address, self.port)

    class _EndPoints(DefaultEndPointFactory):
        """Creates an _EndPoint for each node that the driver discovers through other nodes."""

        def __init__(self, route: NetworkRoute, port: int):
            super().__init__(port)
            self._route = route

        def create(self, row):
            node = super().create(row)
            return _EndPoint(self._route, node.address, node.port)

    class _Named(_EndPoint):
        """A node whose certificate must match its host name instead of its address."""

        ssl_options = None

        def __init__(self, route: NetworkRoute, address: str, port: int, name: str):
            super().__init__(route, address, port)
            self.ssl_options = {"server_hostname": name}


CQL_PORT = 9042
THRIFT_PORT = 9160
CONNECT_SECONDS = 5
ANSWER_SECONDS = 12
# Nodes take about 20 s to notice a dead peer, and keep sending it reads until then.
LOOK_SECONDS = 45
_PAUSE_SECONDS = 0.3
_OTHER_NAME = "certificate is not valid for"
"""Python's error text for a trusted certificate that belongs to another host."""
_UNKNOWN_ISSUER = re.compile("issuer certificate|self.signed certificate")
_GRANT_ADVICE = "Grant the login that right. For all that it needs, see 'Cassandra' in the manual."
_LOGIN_ADVICE = "Correct user and password, in the service's configuration or in atlasdb_kvs_overrides."
_NOT_YET_KNOWN = re.compile("(?i)unconfigured|(keyspace|table) \\S+ does(n't| not) exist|non existing keyspace")
"""What a node says of a keyspace or table that another node has just made."""
_NO_REPLICA = re.compile("Cannot achieve consistency level|Operation timed out - received only")
_KEYSPACE = re.compile(r'\b(?:FROM|INTO|UPDATE) "?(\w+)')

TOO_FEW_REPLICAS = "too few replicas"
"""What a refusal concerns if a node has answered, and the keyspace's replicas have not."""


class Unsettled(Refusal):
    """A conditional write was sent, and no answer says whether it was made."""


class NotUnderstood(Refusal):
    """The server rejected a statement as invalid: no such keyspace, table or column."""


class CassandraConnection:
    """A session with the cluster that ``kvs`` names (see arguments.KVS), in the datacentre of its hosts, or in all."""

    def __init__(self, kvs: dict, every_datacentre: bool = False):
        if Cluster is None:
            raise Refusal("controller-requirements", f"The Python library cassandra-driver {_LACKING[0]}", _LACKING[1])
        self._kvs = kvs
        self.port = kvs.get("port") or CQL_PORT
        self.where = f"{', '.join(kvs['hosts'])} port {self.port}"
        self.user = kvs.get("user")
        self._connect(every_datacentre)

    def close(self) -> None:
        self._cluster.shutdown()

    def _connect(self, every_datacentre: bool) -> None:
        """Connect, accepting a certificate for either the host's name or its address.

        AtlasDB accepts both too, if it verifies names at all (CassandraClientFactory.java).
        """
        tls = _tls(self._kvs)
        hosts, route = self._kvs["hosts"], get_current_route()
        called = [(address, self.port, host) for host in hosts for address in route.resolve_host(host)]
        if not called:
            do = "Make those names resolve on the controller, or set hosts in atlasdb_kvs_overrides."
            nameless = Refusal("kvs-unreachable", f"No Cassandra host name can be resolved: {', '.join(hosts)}.", do)
            raise add_route_diagnosis(nameless, [(host, self.port) for host in hosts])
        by_address = [_EndPoint(route, address, port) for address, port, _name in called]
        by_name = [_Named(route, *one) for one in called]
        for endpoints in (by_name, by_address) if tls and tls.check_hostname else (by_address,):
            error = self._try(endpoints, tls, every_datacentre)
            if error and _was_slow(error):
                error = self._try(endpoints, tls, every_datacentre)
            if error is None:
                return
            if _OTHER_NAME not in str(error):
                break
        raise self._cannot_connect(error)

    def _try(self, endpoints: list, tls: ssl.SSLContext | None, every_datacentre: bool) -> Exception | None:
        """Make the session, or return why that failed."""
        self._policy = _SilentLast(every_datacentre)
        self._cluster = self._describe(endpoints, tls)
        try:
            # Connections that come up later would not be known as our own.
            self._session = self._cluster.connect(wait_for_all_pools=True)
        except Exception as error:
            self._cluster.shutdown()
            return error
        return None

    def _describe(self, endpoints: list, tls: ssl.SSLContext | None):
        kvs = self._kvs
        profile = ExecutionProfile(
            load_balancing_policy=self._policy,
            # A statement that the driver retries could be applied twice.
            retry_policy=FallthroughRetryPolicy(),
            consistency_level=ConsistencyLevel.QUORUM,
            serial_consistency_level=ConsistencyLevel.SERIAL,
            request_timeout=ANSWER_SECONDS,
            row_factory=dict_factory,
        )
        login = PlainTextAuthProvider(kvs["user"], kvs.get("password") or "") if kvs.get("user") else None
        return Cluster(
            endpoints,
            port=self.port,
            endpoint_factory=_EndPoints(get_current_route(), self.port),
            auth_provider=login,
            ssl_context=tls,
            execution_profiles={EXEC_PROFILE_DEFAULT: profile},
            connect_timeout=CONNECT_SECONDS,
            control_connection_timeout=CONNECT_SECONDS,
            schema_metadata_enabled=False,
            token_metadata_enabled=False,
            compression=False,
            idle_heartbeat_interval=0,
            executor_threads=2,
            application_name="atlasdb.timelock",
        )

    @property
    def tls(self) -> ssl.SSLContext | None:
        """That of the session; None without TLS."""
        return self._cluster.ssl_context

    def hosts(self) -> list:
        """The nodes that the driver knows, for ``look(host=...)``."""
        return sorted(self._cluster.metadata.all_hosts(), key=lambda host: host.address)

    def own_addresses(self) -> list:
        """The local ends of our own connections, as (address, port)."""
        pools = self._session.get_pools()
        connections = [connection for pool in pools for connection in pool.get_connections()]
        connections += self._cluster.control_connection.get_connections()
        ends = []
        for connection in connections:
            try:
                ends.append(tuple(connection._socket.getsockname()[:2]))
            except OSError:
                continue  # closed meanwhile
        return ends

    def tells_own(self) -> Callable[[StoreSession], bool]:
        """A predicate that recognises our own connections among the clients that the cluster lists.

        Forwarded connections come from unknown ports of another host. They are recognised by our login and this driver,
        which AtlasDB does not use.
        """
        if get_current_route().keeps_source_port:
            own = self.own_addresses()
            return lambda client: (client["address"], client["port"]) in own
        return lambda client: client["application"] == DRIVER_NAME and self.user in (None, client["user"])

    def look(
        self,
        statement: str,
        parameters: tuple = (),
        *,
        serial: bool = False,
        quorum: bool = False,
        everywhere: bool = False,
        host=None,
    ) -> list:
        """The rows of the query ``statement``, as dictionaries.

        It runs at SERIAL, at QUORUM for several partitions, at ALL (``everywhere``), or at LOCAL_ONE for node
        information and the schema. It is retried for LOOK_SECONDS while replicas or answers are missing, unless
        ``host`` is given. Raises Refusal: ``kvs-unreachable``, ``kvs-rejected``, ``kvs-denied``, and NotUnderstood.
        """
        level = ConsistencyLevel.QUORUM if quorum else ConsistencyLevel.LOCAL_ONE
        level = ConsistencyLevel.SERIAL if serial else level
        level = ConsistencyLevel.ALL if everywhere else level
        deadline = time.monotonic() + LOOK_SECONDS
        while True:
            try:
                return self._execute(statement, parameters, level, host)
            except InvalidRequest as error:
                raise self._not_understood(error) from None
            except _ERRORS as error:
                refusal = self._refusal(error, statement)
                if host or refusal.code != "kvs-unreachable" or time.monotonic() > deadline:
                    raise refusal from None
            time.sleep(_PAUSE_SECONDS)

    def look_at_one(self, statements: list) -> list:
        """The rows of each of ``statements``, all from one node, whichever answers. Raises as ``look`` does."""
        problem = None
        for host in self.hosts():
            try:
                return [self.look(statement, host=host) for statement in statements]
            except NotUnderstood:
                raise
            except Refusal as refusal:
                problem = refusal
        raise problem or Refusal("kvs-unreachable", f"The driver found no Cassandra node at {self.where}.")

    def scan(self, statement: str, seconds: float, quorum: bool = False):
        """Yield the rows of a ``statement``, page by page, until all are read or the time is used up.

        They are read at QUORUM or, as by default, at LOCAL_ONE.
        Raises Refusal ``kvs-unreachable`` or ``kvs-denied``.
        """
        deadline = time.monotonic() + seconds
        level = ConsistencyLevel.QUORUM if quorum else ConsistencyLevel.LOCAL_ONE
        query = SimpleStatement(statement, consistency_level=level)
        try:
            pages = self._session.execute(query, timeout=seconds)
            while True:
                yield from pages.current_rows
                if not pages.has_more_pages or time.monotonic() > deadline:
                    return
                pages.fetch_next_page()
        except _ERRORS as error:
            raise self._refusal(error, statement) from None

    def compare_and_set(self, statement: str, parameters: tuple = ()) -> bool:
        """Whether a conditional ``statement`` was applied.

        Raises Unsettled if the outcome is unknown, and also for a timeout of the commit alone, although that means it
        was applied. Raises Refusal ``kvs-unreachable``, ``kvs-rejected`` or ``kvs-denied`` if it was not applied.
        """
        try:
            rows = self._execute(statement, parameters, ConsistencyLevel.QUORUM, None)
        except _ERRORS as error:
            refusal = self._refusal(error, statement)
            # Unavailable at QUORUM may come from the commit of a write that was already accepted.
            missing = isinstance(error, Unavailable) and error.consistency == ConsistencyLevel.SERIAL
            if missing or isinstance(error, _REFUSED):
                raise refusal from None
            raise Unsettled(refusal.code, refusal.found, refusal.do) from None
        return bool(rows[0]["[applied]"])

    def define(self, statement: str) -> None:
        """Run a statement without a condition, and wait until the nodes that are up agree on the schema.

        Raises Refusal: ``kvs-unreachable``, ``kvs-denied``, and NotUnderstood.
        """
        try:
            self._execute(statement, (), ConsistencyLevel.QUORUM, None)
        except InvalidRequest as error:
            raise self._not_understood(error) from None
        except _ERRORS as error:
            raise self._refusal(error, statement) from None

    def _execute(self, statement: str, parameters: tuple, level, host) -> list:
        query = SimpleStatement(statement, consistency_level=level)
        plain = tuple(_plain(parameter) for parameter in parameters)
        try:
            return list(self._session.execute(query, plain or None, host=host).current_rows or [])
        except OperationTimedOut as error:
            self._policy.silences[error.last_host] += 1
            raise

    def _not_understood(self, error) -> NotUnderstood:
        refusal = self._refusal(error)
        return NotUnderstood(refusal.code, refusal.found, refusal.do)

    def _refuse_for_logins(self, reason: str) -> Refusal:
        found = f"Cassandra at {self.where} cannot check logins: the keyspace system_auth lacks replicas ({reason})."
        do = (
            "Start the nodes that are down. Then give system_auth a replica on more nodes, and repair it. If all are"
            " up, it names a data centre that is gone: alter it on a node with AllowAllAuthenticator."
        )
        return Refusal("kvs-unreachable", found, do)

    def _refusal(self, error, statement: str = "") -> Refusal:
        reason = self._words(error)
        if _lacks_logins(error):
            return self._refuse_for_logins(reason)
        if isinstance(error, (Unauthorized, AuthenticationFailed)):
            found = f"{self.where} denied {self.user or 'an unnamed user'} a request: {reason}."
            return Refusal("kvs-denied", found, _GRANT_ADVICE if isinstance(error, Unauthorized) else _LOGIN_ADVICE)
        if isinstance(error, _LASTING) and not _NOT_YET_KNOWN.search(reason):
            return Refusal(REJECTED, f"{self.where} answers with an error: {reason}.")
        do, concerns = None, ""
        if isinstance(error, (Unavailable, Timeout)):
            down = ", ".join(host.address for host in self.hosts() if host.is_up is False)
            do = f"Start or repair the Cassandra nodes that do not answer{down and ', such as '}{down}."
            concerns = TOO_FEW_REPLICAS
        if isinstance(error, Unavailable):
            found = (
                f"{_level(error)} needs {error.required_replicas} replicas, but only {error.alive_replicas} are alive"
            )
        elif isinstance(error, Timeout):
            answered = f"{error.received_responses} of the {error.required_responses} replicas"
            found = f"{answered} that {_level(error)} needs have answered in time"
        elif isinstance(error, OperationTimedOut):
            found = f"no answer within {ANSWER_SECONDS} s"
        elif isinstance(error, ConnectionException):
            found = f"the connection was lost: {reason}"
        else:
            found = reason
        where = f"{self.where} for the keyspace {named[1]}" if (named := _KEYSPACE.search(statement)) else self.where
        return Refusal("kvs-unreachable", f"A request to Cassandra at {where} failed: {found}.", do, concerns)

    def _cannot_connect(self, error) -> Refusal:
        causes = _causes(error)
        reason = "; ".join(dict.fromkeys(self._words(cause) for cause in causes)) or self._words(error)
        if any(map(_lacks_logins, causes)):
            return self._refuse_for_logins(reason)
        if any(isinstance(cause, (AuthenticationFailed, Unauthorized)) for cause in causes):
            found = f"{self.where} rejected the login of {self.user or 'an unnamed user'}: {reason}."
            stray = stray_space(self._kvs.get("password"))
            if stray:
                return Refusal("kvs-denied", f"{found} {stray[0]}", stray[1])
            is_login_wrong = any(isinstance(cause, AuthenticationFailed) for cause in causes)
            return Refusal("kvs-denied", found, _LOGIN_ADVICE if is_login_wrong else _GRANT_ADVICE)
        found = f"No connection to {self.where} for CQL, which a run needs: {reason}."
        lost = Refusal("kvs-unreachable", found, self._way_out(reason))
        return add_route_diagnosis(lost, [(host, self.port) for host in self._kvs["hosts"]])

    def _way_out(self, reason: str) -> str | None:
        """Advice that is more specific than the default of the refusal's code, or None."""
        if _OTHER_NAME in reason:
            return (
                "Set hosts in atlasdb_kvs_overrides to the names in the certificates. If the service does not "
                "check names, set verify_names: false there."
            )
        if _UNKNOWN_ISSUER.search(reason):
            return (
                "Set ca_path in atlasdb_kvs_overrides to a PEM file on the controller with the service's CA. Export"
                " it from the service's trust store: keytool -exportcert -rfc -alias ALIAS -keystore FILE."
            )
        thrift_port = self._kvs.get("thrift_port") or THRIFT_PORT
        if "refused" not in reason and (self.port != CQL_PORT or thrift_port == THRIFT_PORT):
            return None
        return (
            f"Check that Cassandra is up. The service uses Thrift on {thrift_port}, but the run needs CQL. If"
            " start_native_transport is false, run nodetool enablebinary on each node. If the"
            f" CQL port is not {self.port}, set port in atlasdb_kvs_overrides."
        )

    def _words(self, error) -> str:
        reason = (str(error).strip().splitlines() or [""])[0].rstrip(".") or type(error).__name__
        secret = self._kvs.get("password")
        return brief(reason.replace(secret, "***") if secret else reason)


def _causes(error: Exception) -> list:
    """What went wrong with each host. If the first connection was made and no other, the driver only lists hosts."""
    errors = error.errors if isinstance(error, NoHostAvailable) else None
    return list(errors.values()) if isinstance(errors, dict) else [error]


def _lacks_logins(error: Exception) -> bool:
    """Whether a node could not read system_auth. It reports that as a denial or a fault of its own, with no code."""
    return isinstance(error, (AuthenticationFailed, Unauthorized, ServerError)) and bool(_NO_REPLICA.search(str(error)))


def _was_slow(error: Exception) -> bool:
    """Whether a connection may have failed only for want of time."""
    slow = (OperationTimedOut, TimeoutError, NoHostAvailable)
    return any(isinstance(cause, slow) or "timed out" in str(cause).lower() for cause in _causes(error))


def _plain(parameter):
    """``parameter`` as a built-in type. The driver quotes by exact type, and would not quote Ansible's str subclass."""
    if parameter is None:
        return None
    return int(parameter) if isinstance(parameter, int) else str(parameter)


def _level(error) -> str:
    return ConsistencyLevel.value_to_name.get(error.consistency, str(error.consistency))


def _tls(kvs: dict):
    """TLS as ``kvs`` asks for it, or None where it does not."""
    if not (kvs.get("tls") or kvs.get("ca_path") or kvs.get("client_cert")):
        return None
    try:
        validate = bool(kvs.get("validate_certs", True))
        context = create_client_context(kvs.get("ca_path"), kvs.get("client_cert"), kvs.get("client_key"), validate)
    except (OSError, ValueError) as error:
        found = f"The TLS files of the store cannot be used: {error}."
        do = "Correct ca_path, client_cert and client_key in atlasdb_kvs_overrides: PEM files on the controller."
        raise Refusal("kvs-unreachable", found, do) from None
    context.check_hostname = validate and kvs.get("verify_names") is not False
    return context
