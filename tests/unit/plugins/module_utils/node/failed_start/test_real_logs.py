# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cause that is named for what the real Dropwizard, logback and Java have printed."""

from __future__ import annotations

import itertools
import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.cause import (
    choose_log_or_exit_cause,
    excerpt_log,
    find_logged_cause,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.entries import parse_log
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.interface import ended_by
from ansible_collections.atlasdb.timelock.tests.lab.dropwizard import LAYOUTS, VERSIONS, read_logs

# Three dots stand for what differs between the versions.
REFUSED_FILES = {
    "unknown key": "Unrecognized field at: atlasdb.timelok",
    "unknown key in a block": "Unrecognized field at: atlasdb.timelock.serversList",
    "wrong type": "Incorrect type of value at: atlasdb.poolSize; is of type: String, expected: int",
    "wrong shape": "Failed to parse configuration at: atlasdb.timelock; Cannot deserialize ... from Array value...",
    "malformed": "Malformed YAML at line: ...; mapping values are not allowed here",
    "value missing": "atlasdb.namespace must not be null",
    "two wrong values": "atlasdb.namespace must not be null; atlasdb.poolSize must be greater than or equal to 1",
    "blocks exclude each other": (
        "Failed to parse configuration at: atlasdb; A leader block and a timelock block exclude each other"
    ),
    "unknown type": (
        "Failed to parse configuration at: server.requestLog.appenders.[0]; Could not resolve type id 'konsole'"
    ),
    "file empty": "Configuration at var/conf/config.yml must not be empty",
}
ONLY_PRINTED = {
    **{name: ("configuration", f"config.yml: {line}") for name, line in REFUSED_FILES.items()},
    "variable not set": ("logged-error", "UndefinedEnvironmentVariableException: ...'ORDERS_DRIVER'..."),
    "file missing": ("logged-error", "java.io.FileNotFoundException: File var/conf/config.yml not found"),
    "heap too small": ("logged-error", "java.lang.OutOfMemoryError: Java heap space"),
}
ERRORS = {
    "trust store missing": "java.io.FileNotFoundException: missing.jks (No such file or directory)",
    "trust store empty": "java.io.EOFException (Failed to load the trust store empty)",
    "trust store password": "java.security.UnrecoverableKeyException: Password verification failed",
    "other authority": "...CertPathValidatorException: Path does not chain with any of the trust anchors",
    "other name": "...CertificateException: No subject alternative DNS name matching timelock-1 found.",
    "unknown host": "java.net.UnknownHostException: timelock-9",
    "connection refused": "java.net.ConnectException: Connection refused",
    "connection refused in the lifecycle": "java.net.ConnectException: Connection refused",
    "no answer": "java.net.SocketTimeoutException: Read timed out",
    "class missing": "java.lang.ClassNotFoundException: org.postgresql.Driver",
}
LOGGED = {
    **{name: ("logged-error", line) for name, line in ERRORS.items()},
    "port taken": ("port-taken", "java.net.BindException: Address already in use"),
    "disk full": ("disk-full", "java.io.IOException: No space left on device"),
}
KILLED = ("killed", "killed after a request has failed")
EVERY_LOG = pytest.mark.parametrize("name", [f"{version}-{layout}" for version in VERSIONS for layout in LAYOUTS])


def cause_in(text: str, is_running: bool = False):
    return find_logged_cause([parse_log(text)], set(), is_running)


def list_wrong(logs: dict[str, str], wanted: dict[str, tuple[str, str]]) -> dict:
    found = {failure: cause_in(logs[failure]) or ("", "") for failure in wanted}
    patterns = {failure: ".*".join(map(re.escape, " ".join(one).split("..."))) for failure, one in wanted.items()}
    return {failure: one for failure, one in found.items() if not re.fullmatch(patterns[failure], " ".join(one))}


@EVERY_LOG
def test_each_failure_is_named_by_its_root_cause_or_its_key(name):
    logs = read_logs(name)
    assert set(logs) == {*ONLY_PRINTED, *LOGGED, *KILLED}
    assert list_wrong(logs, {**ONLY_PRINTED, **LOGGED}) == {}
    assert list_wrong(read_logs(name, ("out",)), LOGGED) == {}
    assert list_wrong(read_logs(name, ("err",)), {**ONLY_PRINTED, **LOGGED}) == {}


@pytest.mark.parametrize(
    ("layout", "prefix"),
    [("text", "Dec 13 10:00:00 app java[812]: "), ("json", "orders-1  | "), ("logback", "@400000006579a1b20c3d4e5f ")],
)
def test_what_a_collector_puts_before_each_line_changes_nothing(layout, prefix):
    logs = {failure: re.sub(r"(?m)^", prefix, text) for failure, text in read_logs(f"4.0.16-{layout}").items()}
    assert list_wrong(logs, {**ONLY_PRINTED, **LOGGED}) == {}


@EVERY_LOG
def test_what_an_earlier_process_has_served_or_died_of_is_no_cause(name):
    logs, wanted = read_logs(name), {**ONLY_PRINTED, **LOGGED}
    for earlier in (*KILLED, "unknown key", "class missing", "port taken"):
        assert list_wrong({failure: logs[earlier] + text for failure, text in logs.items()}, wanted) == {}, earlier


@EVERY_LOG
def test_a_process_that_is_killed_among_requests_has_no_cause_in_its_log(name):
    for text in map(read_logs(name).get, KILLED):
        lines = text.splitlines(keepends=True)
        assert [cause_in("".join(lines[:end])) for end in range(len(lines) - 4, len(lines) + 1)] == [None] * 5
        assert "HTTP/1.1\"" not in excerpt_log(text, set())
        kind, line = choose_log_or_exit_cause(cause_in(text), ended_by(-9))
        assert kind == "ended" and "SIGKILL" in line


@EVERY_LOG
def test_requests_between_the_lines_of_a_trace_change_nothing(name):
    logs = read_logs(name, ("out",))
    failed_request = re.search(r'.*(" |"status":)500\b.*\n', logs[KILLED[1]])[0]
    mixed = "".join(itertools.chain(*zip(logs["other name"].splitlines(True), itertools.repeat(failed_request))))
    assert cause_in(mixed, is_running=True) == cause_in(logs["other name"])


def test_java_that_does_not_start_is_quoted_without_its_closing_words():
    assert {failure: cause_in(text).line for failure, text in read_logs("jvm").items()} == {
        "removed option": "Unrecognized VM option 'UseConcMarkSweepGC'",
        "heap options": "Initial heap size set to a larger value than the maximum heap size",
        "no main class": "Could not find or load main class Orders",
        "no jar": "Error: Unable to access jarfile orders.jar",
    }


def test_a_refused_file_is_named_by_its_key_also_without_a_trace():
    printed = read_logs("2.1.2-text")["unknown key"].partition(": ")[2].partition("\tat ")[0]
    assert printed.startswith("var/conf") and printed.rstrip().endswith("more]")
    assert cause_in(printed) == ("configuration", "config.yml: Unrecognized field at: atlasdb.timelok")


def test_a_warning_of_a_process_that_has_served_explains_bad_health_and_no_death():
    logs = read_logs("2.1.2-text", ("out",))
    served = logs["killed"] + logs["no answer"][logs["no answer"].index("WARN ") :]
    assert cause_in(served) is None and cause_in(served, is_running=True).line.endswith("Read timed out")
    assert cause_in(served.replace("Closing what was opened", "Failed to teach learner"), is_running=True) is None
