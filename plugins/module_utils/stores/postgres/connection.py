# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A connection to PostgreSQL that never waits without end, and never guesses what became of a lost commit."""

from __future__ import annotations

import os
import re
import socket
import threading
import time
from contextlib import contextmanager
from functools import partial

from ...findings import MAY_NOT_CONNECT, WRONG_PASSWORD
from ...identity import Identity
from ...printable import brief
from ...refusal import Refusal
from ...route import add_route_diagnosis
from ..interface import REJECTED, FateUnknown, Untried, stray_space
from . import standbys as postgres_standbys
from .certificate import explain_rejected_certificate
from .driver import errors, psycopg
from .parameters import build_connection_parameters, parse_kvs_hosts, pg_variable_hider
from .sql_text import as_one_line, quote_name
from .trusted_path import PIN_PATH_SQL, USUAL_PATH_SQL
from .withheld import START_TIME_SQL, SYSTEM_IDENTIFIER_SQL, TIMELINE_SQL, query_rows_if_allowed, query_value_if_allowed

LOCK_TIMEOUT_SECONDS = 5
ANSWER_SECONDS = 20
SETTLE_SECONDS = 30
STANDBY_SECONDS = 15
OLDEST_VERSION = 100000
TRIAL_LOCK_MILLISECONDS = 200
TRIAL_STATEMENT_MILLISECONDS = 2000

_PASSING = ("08", "40", "53200", "53300", "57")
"""The SQLSTATEs, or their classes, of what may pass by itself.

These are: a connection's or pooler's failure, a conflict of transactions, no memory, no free connection, a cancelled
statement, and a server that stops or starts. A full disk does not pass.
"""

_BEGIN = (
    f"{PIN_PATH_SQL}; SET LOCAL lock_timeout = '{LOCK_TIMEOUT_SECONDS}s';"
    # A transaction whose client has vanished would keep its locks for hours.
    " SET LOCAL idle_in_transaction_session_timeout = '60s';"
    # A row hidden by a policy must be an error: it would look like an empty table.
    " SET LOCAL row_security = off;"
    # The planner would otherwise evaluate a table's constraints for a read.
    " SET LOCAL constraint_exclusion = off;"
    # psycopg cannot parse times in any other style.
    " SET LOCAL datestyle = 'ISO'"
)
_TRANSACTION_TIMEOUT_SINCE = 170000
_NO_TRANSACTION_TIMEOUT = "; SET LOCAL transaction_timeout = 0"
"""That timeout ends the session, so a wait for a lock would look like a lost server. ANSWER_SECONDS is the limit."""
_KEEP = (
    # A wait for a standby that somebody cancels ends as a commit, and with a warning.
    "; SET LOCAL client_min_messages = warning"
    # With a weaker setting, a power failure or a failover could lose a change that was already read back.
    "; SELECT set_config('synchronous_commit', 'on', true)"
    " WHERE current_setting('synchronous_commit') <> 'remote_apply'"
)

_WRONG_PASSWORD = re.compile("(password|SASL|LDAP|PAM) authentication failed")
_DENIED_OBJECT = re.compile(r"permission denied for (?:(?:function|aggregate) (\w+)|(?:view|table|relation) (pg_\w+))")
_FREE_SPACE = "Free space on the database server's disk, or enlarge it."
_OVERRIDES = "atlasdb_kvs_overrides"
_ADVICE = {
    "no password supplied": f"Give the database user and password with {_OVERRIDES}.",
    _WRONG_PASSWORD.pattern: f"Give the right database user and password with {_OVERRIDES}. If they are right, check"
    " whether the password has expired (VALID UNTIL of the role).",
    "client certificate|certificate authentication failed": f"Give client_cert and client_key with {_OVERRIDES}, as"
    " files on the controller.",
    "pg_hba.conf.*(no encryption|SSL off)": "Allow that address in the server's pg_hba.conf, or set timelock_via to a"
    f" host that is allowed. If the pg_hba.conf line is hostssl, turn TLS on with {_OVERRIDES}.",
    "pg_hba.conf": "Allow that address in the server's pg_hba.conf, or set timelock_via to a host that is allowed.",
    'database ".*" does not exist|no such database': f"Correct database, hosts or port with {_OVERRIDES}: they must"
    " lead to the service's database.",
    "no such user": f"Add the login to the pooler's list of users, or bypass the pooler with port in {_OVERRIDES}.",
    "is not permitted to log in": f"If a fence has disabled that login, give the run another in {_OVERRIDES}."
    " Otherwise enable it with ALTER ROLE ... LOGIN.",
    "too many connections for role": "Raise the login's limit with ALTER ROLE ... CONNECTION LIMIT: the run needs"
    f" two connections more than the nodes. Or give the run a login of its own in {_OVERRIDES}.",
    "too many connections for database": "Raise the database's limit with ALTER DATABASE ... CONNECTION LIMIT: the"
    " run needs two connections more than the nodes.",
    "too many clients|remaining connection slots": "End unneeded database sessions, or raise the server's"
    " max_connections.",
    "no more connections allowed": "Disconnect unneeded clients, or raise the pooler's max_client_conn.",
    "is not currently accepting connections": "Open the database with ALTER DATABASE ... ALLOW_CONNECTIONS true.",
    "the database system is": "Wait until the server is up.",
    "server does not support SSL": f"Turn ssl on at the server, or correct sslmode or port in {_OVERRIDES}.",
    "SSL required": f"Set sslmode in {_OVERRIDES} to require, verify-ca or verify-full.",
    "failed to resolve host|could not translate host name": "Make that name resolve on the controller, give hosts in"
    f" {_OVERRIDES}, or set timelock_via to a host that resolves it.",
}
"""What to do about a connection that was not made, by the words of server, pooler or library. The first one counts."""


class ConnectionLost(Refusal):
    """The connection broke inside a transaction, whose outcome is unknown until it is read back."""


class LacksPrivilege(Refusal):
    """A statement was denied the use of a table or schema. The catalog tells what would allow it."""


class _StandbyAway(Refusal):
    """Nothing was begun, since its commit could not end."""


class PostgresConnection:
    """Transactions on the database that ``kvs`` names (see arguments.KVS).

    ``watched`` is the name of the table whose lock others may hold; a refusal names who does.
    """

    def __init__(self, kvs: dict, watched: str, record_schema: str):
        if psycopg is None:
            found = "The Python library psycopg is missing."
            raise Refusal("controller-requirements", found, "Run: pip install 'psycopg[binary]'.")
        for name in ("hosts", "user", "database"):
            if not kvs.get(name):
                do = f"Set {name} in {_OVERRIDES}, or in the option kvs of your own task."
                raise Refusal("config-invalid", f"The PostgreSQL connection setting kvs.{name} is missing.", do)
        self._kvs = kvs
        self._watched = (watched, record_schema)
        self.user = kvs["user"]
        self.where = f"{', '.join(f'{host}:{port}' for host, port in parse_kvs_hosts(kvs))}/{kvs['database']}"
        self._notices: list = []
        self._connection = self._connect()

    def close(self) -> None:
        self._connection.close()

    @contextmanager
    def transaction(self, read_only: bool):
        """One transaction at READ COMMITTED, as its cursor. Nothing is kept of one that does not commit.

        Raises Refusal: ConnectionLost (nobody knows whether it committed), ``kvs-lock-held``, ``kvs-denied``,
        ``kvs-identity`` for a standby, ``kvs-unreachable`` for what may pass by itself, else ``kvs-rejected``.
        """
        if self._connection.closed:
            self._connection = self._connect()
        try:
            with patience(self._connection), self._connection.transaction():
                cursor = self._connection.cursor()
                mode, kept = ("READ ONLY", "") if read_only else ("READ WRITE", _KEEP)
                is_timed = self._connection.info.server_version >= _TRANSACTION_TIMEOUT_SINCE
                begin = _BEGIN + (_NO_TRANSACTION_TIMEOUT if is_timed else "")
                cursor.execute(f"SET TRANSACTION ISOLATION LEVEL READ COMMITTED, {mode}; {begin}{kept}")
                yield cursor
        except psycopg.Error as error:
            raise self._refusal(error) from None

    def read(self, work):
        """The result of ``work(cursor)``, which writes nothing; tried once more on a connection that was lost."""
        try:
            with self.transaction(read_only=True) as cursor:
                return work(cursor)
        except ConnectionLost:
            with self.transaction(read_only=True) as cursor:
                return work(cursor)

    def write(self, work):
        """The result of ``work(cursor)``, committed, and confirmed by the synchronous standbys.

        Nothing is begun while these are away: after STANDBY_SECONDS it raises Refusal ``kvs-standby-away``. Raises
        ConnectionLost if the answer was lost, but only after the lost session has ended, so that the next read sees the
        final outcome. Raises FateUnknown if that wait fails, or if the commit is on the primary alone.
        """
        deadline = time.monotonic() + STANDBY_SECONDS
        while True:
            try:
                return self._write(work)
            except _StandbyAway:
                if time.monotonic() > deadline:
                    raise
            time.sleep(0.2)

    def try_out(self, statements: list[str]) -> list[tuple]:
        """Run the ``statements`` and undo them. Returns the rows of the queries among them.

        They go in one message with their own rollback, and an error undoes them too. So nothing can commit them, and
        their locks end at the server even if this process is suspended. Raises Untried, or as ``transaction`` does.
        They must be fit for ``usual_search_path``.
        """
        rows: list[tuple] = []
        with self.transaction(read_only=False) as cursor:
            cursor.execute(
                f"{USUAL_PATH_SQL}; SET LOCAL lock_timeout = {TRIAL_LOCK_MILLISECONDS};"
                f" SET LOCAL statement_timeout = {TRIAL_STATEMENT_MILLISECONDS}"
            )
            try:
                cursor.execute("; ".join(["SAVEPOINT tried", *statements, "ROLLBACK TO tried"]))
            except (errors.LockNotAvailable, errors.DeadlockDetected, errors.QueryCanceled) as error:
                raise Untried("kvs-lock-held", f"{self.where} says: {self._told(_lines(error)[0])}.") from None
            while cursor.nextset():
                rows += cursor.fetchall() if cursor.description else []
            # Even an empty commit would wait for standbys.
            raise psycopg.Rollback
        return rows

    def standbys(self) -> postgres_standbys.ReplicationStatus:
        """The standbys, as the login itself sees them."""

        def look(cursor) -> postgres_standbys.ReplicationStatus:
            as_itself(cursor)
            return postgres_standbys.read_replication_status(cursor)

        return self.read(look)

    def _write(self, work):
        session, began = None, time.monotonic()
        try:
            with self.transaction(read_only=False) as cursor:
                session = _own_session(cursor)
                standbys = postgres_standbys.read_replication_status(cursor)
                if standbys.describe_missing_standbys():
                    raise _StandbyAway(postgres_standbys.STANDBY_UNAVAILABLE_CODE, standbys.describe_missing_standbys())
                cursor.execute("RESET ROLE")
                result = work(cursor)
                cursor.execute(USUAL_PATH_SQL)  # for deferred triggers
                self._notices.clear()
        except ConnectionLost:
            unanswered = time.monotonic() - began >= ANSWER_SECONDS
            try:
                waited = session and self._settle(session)
            except Refusal as refusal:
                raise FateUnknown(refusal.code, refusal.found, refusal.do) from None
            if waited and unanswered:
                raise self._on_the_primary_alone() from None
            raise
        if "WARNING" in self._notices and standbys.has_synchronous_commits:
            raise self._on_the_primary_alone()
        return result

    def _on_the_primary_alone(self) -> FateUnknown:
        try:
            found = self.standbys().describe_unconfirmed_commit()
        except Refusal as refusal:
            found = refusal.found
        found += f" The run's change is committed on the primary {self.where}, but may not have reached a standby."
        return FateUnknown(postgres_standbys.STANDBY_UNAVAILABLE_CODE, found)

    def _settle(self, session: dict) -> bool:
        """End our ``session``, whose commit may still be under way, and wait until it is gone.

        Returns whether it was waiting for a standby.
        """
        deadline, waited = time.monotonic() + SETTLE_SECONDS, False
        while True:
            try:
                with self.transaction(read_only=True) as cursor:
                    now = _own_session(cursor)
                    if now["server"] != session["server"]:
                        found = f"The run lost its connection, and {self.where} is now another server or timeline."
                        raise Refusal("kvs-identity", found)
                    ours = "FROM pg_stat_activity WHERE pid = %(pid)s AND backend_start = %(start)s"
                    row = cursor.execute(f"SELECT wait_event {ours}", session).fetchone()
                    if row is None:
                        return waited
                    query_rows_if_allowed(cursor, f"SELECT pg_terminate_backend(pid) {ours}", session)
                    waited = waited or row[0] == "SyncRep"
            except Refusal as refusal:
                if refusal.code != "kvs-unreachable":
                    raise
            if time.monotonic() > deadline:
                raise Refusal(
                    "kvs-unreachable",
                    f"The connection to {self.where} was lost during a change. It is unknown whether that was applied.",
                    "Start no node. Wait until the database answers. The next run continues from its state.",
                )
            time.sleep(0.1)

    def _connect(self):
        parameters = {
            **build_connection_parameters(self._kvs),
            # A lost connection must be noticed within the window, not after the system's two hours.
            "keepalives_idle": 5,
            "keepalives_interval": 2,
            "keepalives_count": 3,
            "tcp_user_timeout": 15000,
        }
        try:
            with pg_variable_hider.hide_variables():
                connection = _connected(parameters)
        except psycopg.Error as error:
            raise self._cannot_connect(error) from None
        except UnicodeError:  # its message may quote the password
            raise Refusal(
                "kvs-unreachable",
                f"No connection to {self.where}: a host name is invalid, or a setting is not UTF-8.",
                "Correct it in the service's configuration, or in atlasdb_kvs_overrides. A name has 1 to 63"
                " characters between its dots.",
            ) from None
        version = connection.info.server_version
        if version < OLDEST_VERSION:
            connection.close()
            raise Refusal(
                "config-store-unsupported",
                f"{self.where} is PostgreSQL {version // 10000}.{version // 100 % 100}, which does not report the"
                " owners of its sessions or its log position. Version 10 and later do.",
                "Upgrade the database server first.",
            )
        connection.add_notice_handler(lambda notice: self._notices.append(notice.severity_nonlocalized))
        return connection

    def _cannot_connect(self, error) -> Refusal:
        reasons = _of_each_address(error) or _lines(error)[-1:]
        reason = self._told("; ".join(reasons))
        # libpq gives no SQLSTATE for what the server says before the session exists.
        said = "; ".join(reasons)
        denials = (
            "authentication failed", "pg_hba.conf", "permission denied", "is not permitted", "does not exist",
            "requires a valid client certificate", "does not have CONNECT privilege", "no password supplied",
            "no such user", "no such database",
        )  # fmt: skip
        if "server requested a cleartext password" in said:
            found = f"{self.where} asked for the password of {self.user} in clear, and its certificate is not verified."
            do = "Set ca_path in atlasdb_kvs_overrides to the server's CA, or let the server ask for scram-sha-256."
            return Refusal("kvs-denied", f"{found} The run has not sent it.", do)
        if "channel binding" in said:
            found = f"The service requires channel binding, so the run has sent no password to {self.where}: {reason}."
            return Refusal("kvs-denied", found, "Check that this address leads to the service's own database server.")
        if any(denial in said for denial in denials):
            found = f"{self.where} rejected the login {self.user}: {reason}."
            concerns = WRONG_PASSWORD if _WRONG_PASSWORD.search(said) else ""
            stray = stray_space(self._kvs.get("password")) if concerns else None
            if stray:
                return Refusal("kvs-denied", f"{found} {stray[0]}", stray[1], concerns)
            if "permission denied for database" in said or "does not have CONNECT privilege" in said:
                grant = f"GRANT CONNECT ON DATABASE {quote_name(self._kvs['database'])} TO {quote_name(self.user)}"
                return Refusal("kvs-denied", found, f"As the owner of the database, run: {grant}.", MAY_NOT_CONNECT)
            return Refusal("kvs-denied", found, _to_get_in(said), concerns)
        if all("hot standby" in one for one in reasons):
            return Refusal("kvs-identity", f"None of {self.where} is a primary: {reason}.")
        fault, do = self._of_certificate(said) or ("", _to_get_in(said))
        lost = Refusal("kvs-unreachable", f"No connection to {self.where}: {reason}.{fault}", do)
        return add_route_diagnosis(lost, parse_kvs_hosts(self._kvs))

    def _of_certificate(self, reason: str) -> tuple[str, str] | None:
        """Why a certificate was not accepted, and what to do without verifying less than the service does."""
        if "does not match host name" in reason:
            do = "Set hosts in atlasdb_kvs_overrides to a name that is in the server's certificate."
            less = " Or set sslmode to verify-ca: that verifies the certificate, but not its name."
            return "", do if self._kvs.get("sslmode") else do + less
        if "certificate verify failed" in reason:
            return explain_rejected_certificate(self._kvs)
        return None

    def _refusal(self, error) -> Refusal:
        reason = self._told(_lines(error)[0])
        if self._connection.closed:
            return ConnectionLost("kvs-unreachable", f"The connection to {self.where} was lost: {reason}.")
        if isinstance(error, (errors.LockNotAvailable, errors.DeadlockDetected)):
            return self._lock_held()
        if isinstance(error, errors.InsufficientPrivilege):
            found = f"The login {self.user} lacks a privilege on {self.where}: {reason}."
            do = self._to_be_allowed(_lines(error)[0])
            return Refusal("kvs-denied", found, do) if do else LacksPrivilege("kvs-denied", found)
        # Since version 14 a server tells each session whether it is a standby.
        on_standby = self._connection.info.parameter_status("in_hot_standby") == "on" or "recovery" in reason
        if on_standby and isinstance(error, (errors.ReadOnlySqlTransaction, errors.ObjectNotInPrerequisiteState)):
            return Refusal("kvs-identity", f"{self.where} is a standby, and accepts no writes: {reason}.")
        function = re.search(r"function (\S{1,130}?)\(", error.diag.context or "")
        source = f", in the function {function[1]}" if function else ""
        found = f"{self.where} answers with an error: {reason} ({error.sqlstate}{source})."
        awaits_promotion = on_standby and isinstance(error, errors.FeatureNotSupported)
        if awaits_promotion or (error.sqlstate or "").startswith(_PASSING):
            return Refusal("kvs-unreachable", found, "That may be temporary. If not, fix it on the database server.")
        return Refusal(REJECTED, found, _FREE_SPACE if isinstance(error, errors.DiskFull) else None)

    def _to_be_allowed(self, reason: str) -> str | None:
        """The advice for a function, or a view of the server's own, that the login may not use."""
        found = _DENIED_OBJECT.search(reason)
        if not found:
            return None
        function, view = found.groups()
        rights = [f"EXECUTE ON FUNCTION {name}" for name in self._name_function(function)] if function else []
        grants = [f"GRANT {right} TO {quote_name(self.user)}" for right in rights or [f"SELECT ON {view}"]]
        return f"The run needs that privilege. As a database administrator, run: {'; '.join(grants)}."

    def _name_function(self, name: str) -> list:
        """What GRANT takes for a function: its name, or if that is not unique, the signatures that are withheld."""
        try:
            with patience(self._connection), self._connection.transaction():
                self._connection.execute(PIN_PATH_SQL)
                # This calls no function, since that may be the withheld one.
                query = "SELECT oid::regprocedure::text, proacl IS NULL FROM pg_proc WHERE proname = %s ORDER BY 1"
                rows = self._connection.execute(query, (name,)).fetchall()
        except psycopg.Error:
            return [name]
        withheld = [as_one_line(signature) for signature, is_open_to_all in rows if not is_open_to_all]
        return withheld if withheld and len(rows) > 1 else [name]

    def _told(self, reason: str) -> str:
        secret = self._kvs.get("password")
        return brief(reason.replace(secret, "***") if secret else reason)

    def _lock_held(self) -> Refusal:
        """A refusal that names who holds the lock on the timestamp table or the record."""
        table, record_schema = self._watched
        with self.transaction(read_only=True) as cursor:
            rows = query_rows_if_allowed(
                cursor,
                "SELECT DISTINCT a.pid, a.usename, coalesce(nullif(a.application_name, ''), 'no name'),"
                " coalesce(host(a.client_addr), 'an address that the login may not see'),"
                " coalesce(a.state, 'in a state that the login may not see'),"
                " coalesce(date_trunc('second', now() - a.xact_start)::text, 'an unknown time')"
                " FROM pg_locks l JOIN pg_class c ON c.oid = l.relation JOIN pg_namespace n ON n.oid = c.relnamespace"
                " JOIN pg_stat_activity a ON a.pid = l.pid"
                " WHERE l.granted AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())"
                " AND (c.relname = %s OR n.nspname = %s) AND l.pid <> pg_backend_pid() ORDER BY a.pid",
                (table, record_schema),
            )
            holders = [
                f"process {pid} of {user} ({application}) from {address}, {state}, for {since}"
                for pid, user, application, address, state, since in rows or []
            ]
        gone = "a session that has since ended, or a prepared transaction"
        found = "a session that the database does not show" if rows is None else "; ".join(holders) or gone
        return Refusal(
            "kvs-lock-held",
            f"The run waited {LOCK_TIMEOUT_SECONDS} s for a database lock on {table} or the handover record in"
            f" {self.where}. It is blocked by {found}.",
            None if holders else "Try again. If it recurs, have an administrator check pg_locks and pg_prepared_xacts.",
        )


def _connected(parameters: dict):
    """A connection. One that is too slow is tried once more."""
    # A statement that psycopg prepares by itself fails once the column that it reads was renamed.
    connect = partial(psycopg.connect, prepare_threshold=None, **parameters)
    try:
        return connect()
    except psycopg.OperationalError as error:
        if "timeout expired" not in str(error):
            raise
    return connect()


def _lines(error) -> list:
    """The lines of ``error`` without libpq's indented hints, which ask whether the server runs."""
    lines = [line.rstrip(".") for line in str(error).strip().splitlines() if not line.startswith("\t")]
    return lines or [type(error).__name__]


def _to_get_in(reason: str) -> str | None:
    """The advice for a connection that was not made; None if the code's own fits."""
    return next((do for words, do in _ADVICE.items() if re.search(words, reason)), None)


def _of_each_address(error) -> list:
    """The error for each address, as psycopg lists them when there are several."""
    found = [re.match(r"- host: .*?, hostaddr: \S+: (?:connection failed: )?(.*)", line) for line in _lines(error)]
    return list(dict.fromkeys(one[1] for one in found if one))


def as_itself(cursor) -> None:
    """Act as the login itself until the transaction ends, even if it has a default role, as a fence's new login does.

    That role may neither see nor end the login's sessions.
    """
    cursor.execute("SET LOCAL ROLE NONE")


def server_of(cursor) -> Identity:
    """The server's ``system_identifier`` and ``timeline``. If one is withheld, when the server has ``started``."""
    told = {
        "system_identifier": query_value_if_allowed(cursor, SYSTEM_IDENTIFIER_SQL),
        "timeline": query_value_if_allowed(cursor, TIMELINE_SQL),
    }
    if None in told.values():
        (told["started"],) = cursor.execute(START_TIME_SQL).fetchone()
    return {key: value for key, value in told.items() if value is not None}


def _own_session(cursor) -> dict:
    """This session, as the login itself sees it, and the server that it is on."""
    as_itself(cursor)
    cursor.execute("SELECT pid, backend_start FROM pg_stat_activity WHERE pid = pg_backend_pid()")
    pid, start = cursor.fetchone()
    return {"pid": pid, "start": start, "server": server_of(cursor)}


@contextmanager
def patience(connection):
    """End the connection where the server does not answer: a stopped server keeps its sockets, and says nothing."""
    descriptor = os.dup(connection.fileno())

    def end():
        with socket.socket(fileno=os.dup(descriptor)) as wire:
            wire.shutdown(socket.SHUT_RDWR)

    timer = threading.Timer(ANSWER_SECONDS, end)
    timer.daemon = True
    timer.start()
    try:
        yield
    finally:
        timer.cancel()
        timer.join()
        os.close(descriptor)
