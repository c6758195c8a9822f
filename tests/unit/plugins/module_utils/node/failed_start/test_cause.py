# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import functools
import json
import os
import time
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.masking import (
    MASK,
    find_environment_secrets,
    find_secrets,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import info
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start import kernel_log, logs
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.cause import (
    StartDiagnosis,
    excerpt_log,
    find_logged_cause,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.entries import parse_log
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.failed_start.kinds import FailureCause
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.node.hosts import LISTENING, OWN, WRAPPER


def cause_in(text: str, is_running: bool) -> str:
    reason = find_logged_cause([parse_log(text)], set(), is_running)
    return reason.line if reason else ""


@pytest.mark.parametrize(
    ("configuration", "printed"),
    [
        ("dbPassword: hunter22   # since May", "hunter22"),
        ("dbPassword: 'it''s mine'", "it's mine"),
        ('keyStorePassword: "a\\"b\\u00e9cdef"', 'a"bécdef'),
        ("{dbLogin: orders, dbPassword: first-one, keyStorePassword: second-one}", "second-one"),
        ('{"dbPassword": "first-one", "port": 1, "keyStorePassword": "second-one"}', "second-one"),
        ("credentials:\n  username: orders\n  password: hunter22\n", "hunter22"),
        ("password: >-\n  folded-one\n", "folded-one"),
        ("shared: &pw hunter22\ndbPassword: *pw\n", "hunter22"),
        ("url: postgresql://orders:p%40ssword@db/orders", "p@ssword"),
        ("url: jdbc:postgresql://db/orders?password=hunter22&ssl=true", "hunter22"),
        ("dbPassword: p@ss/word", "p%40ss%2Fword"),
        ("dbPassword: abc", "abc"),
        ("java -Djavax.net.ssl.keyStorePassword=changeit -Xmx1g", "changeit"),
    ],
)
def test_a_secret_of_the_configuration_is_masked_however_a_log_shows_it(configuration, printed):
    excerpt = excerpt_log(f"orders cannot use {printed} here", find_secrets(configuration))
    assert excerpt == f"orders cannot use {MASK} here"


def test_a_secret_that_only_the_log_knows_is_masked_by_its_place():
    assert excerpt_log("https://me:unknown@proxy/\ntoken=unknown", set()) == f"https://me:{MASK}@proxy/ | token={MASK}"


def test_of_the_environment_only_paths_and_short_words_are_shown():
    environment = {"JAVA_HOME": "/usr/lib/jvm", "STAGE": "prod", "ID": "0123-4567", "DB_PW": "abc", "K": "/x9Z/qq+A"}
    line = excerpt_log(" ".join(environment.values()), find_environment_secrets(environment))
    assert line == f"/usr/lib/jvm prod {MASK} {MASK} {MASK}"


def test_the_cause_of_a_java_trace_is_not_pushed_out_by_its_frames_or_by_later_lines():
    frames = "".join(f"\tat com.example.Class.method(Class.java:{line})\n" for line in range(90))
    chatter = "".join(f"INFO closing {number}\n" for number in range(50))
    shown = excerpt_log(f"Caused by: PKIX path building failed\n{frames}\t... 12 more\n{chatter}", set()).split(" | ")
    assert shown == ["Caused by: PKIX path building failed", *(f"INFO closing {number}" for number in range(40, 50))]


def test_a_long_line_is_cut_after_its_secrets_are_masked_and_a_repeated_one_is_shown_once():
    shown = excerpt_log(f"{'x' * 195}hunter22-and-more{'y' * 9000}\n" + "again\n" * 30, {"hunter22-and-more"})
    assert len(shown) < 500 and "hunt" not in shown and shown.endswith("y | again")


def test_a_private_key_that_an_entry_quotes_is_masked_to_its_end():
    text = "ERROR cannot read -----BEGIN PRIVATE KEY-----\nMIIEvQ\nQIBADA\n-----END PRIVATE KEY-----\n"
    assert "MIIE" not in excerpt_log(text, set()) + cause_in(text, False)


# Logged by the client 0.905.0 at starts that went well, and shortened; but for the last two.
ORDINARY = [
    ("INFO", "c.p.dialogue.hc5.ApacheHttpClientChannels", "Created Apache client {retryOnSocketException=ENABLED}", ""),
    ("ERROR", "c.p.atlasdb.keyvalue.dbkvs.impl.postgres.PostgresDdlTable", "Assertion with exception!", ""),
    ("WARN", "kvs-slow-log-2", "Call to KVS.createTables at time 1795358673822, for 6 tables took 1220 ms.", ""),
    ("INFO", "c.p.RetriableTransactions", "Swallowing possible transient exception", "java.sql.SQLException: ERROR: x"),
    ("DEBUG", "c.p.Levels", "the level is now ERROR", ""),
]
STARTS = ("INFO", "com.zaxxer.hikari.HikariDataSource", "db-pool-atlas - Starting...", "")
IS_UP = ("INFO", "c.p.TransactionManagers", "Successfully created, and now returning a transaction manager", "")
STOPS = ("INFO", "org.eclipse.jetty.server.AbstractConnector", "Stopped application@5{HTTP/1.1}", "")
FAILS = ("ERROR", "io.dropwizard.cli.ServerCommand", "Unable to start server", "java.net.ConnectException: no TimeLock")
LAYOUTS = ("dropwizard", "logback", "level first", "dropwizard json", "palantir", "wrapped", "renamed", "terse")
HOUR = 3600


@functools.cache
def written(layout: str, entry: tuple, at: float, zone: int = 0) -> str:
    level, logger, message, thrown = entry
    day, clock = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(at + zone * HOUR)).split()
    ms, (kind, _colon, why) = f"{int(at % 1 * 1000):03}", thrown.partition(": ")
    trace = f"{thrown}\n\tat a.B.c(B.java:1)\n" if thrown else ""
    service = {
        "type": "service.1", "level": level, "time": time.strftime(f"%Y-%m-%dT%H:%M:%S.{ms}Z", time.gmtime(at)),
        "origin": logger, "message": message, "stacktrace": thrown and f"{kind}: {{throwable0_message}}",
        "unsafeParams": {"throwable0_message": why, "who": "a-customer"},
    }  # fmt: skip
    dropwizard = {"timestamp": int(at * 1000), "level": level, "logger": logger, "message": message, "exception": trace}
    return {
        "dropwizard": f"{level:5} [{day} {clock},{ms}] {logger}: {message}\n" + (trace and f"! {thrown}\n! at a.b()\n"),
        "logback": f"{clock}.{ms} [main] {level:5} {logger} - {message}\n{trace}",
        "level first": f"{level:5} {clock}.{ms} [main] {logger} - {message}\n{trace}",
        "dropwizard json": json.dumps(dropwizard) + "\n",
        "renamed": json.dumps({"app": "the shop of " * 9, **{f"@{key}": dropwizard[key] for key in dropwizard}}) + "\n",
        "terse": json.dumps({"thread": "GET /a-customer " * 9, **dict(zip("tlcmx", dropwizard.values(), strict=True))})
        + "\n",
        "palantir": json.dumps(service) + "\n",
        "wrapped": json.dumps({"type": "wrapped.1", "payload": {"serviceLogV1": service}}) + "\n",
    }[layout]


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("runs", [False, True])
def test_only_an_error_that_the_service_has_not_got_over_is_a_cause(layout, runs):
    def cause(*entries: tuple) -> str:
        text = "".join(written(layout, one, 1.8e9) for one in entries)
        assert "a-customer" not in excerpt_log(text, set())
        return cause_in(text, runs)

    for before, after in [([], []), ([], [STOPS]), (ORDINARY, [*ORDINARY, STOPS]), *(([one],) * 2 for one in ORDINARY)]:
        assert cause(*before, *after) == cause(*before, FAILS, IS_UP, *after) == cause(FAILS, STARTS, *after) == ""
        assert cause(*before, FAILS, *after) == "java.net.ConnectException: no TimeLock"


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize(
    ("printed", "cause"),
    [
        ('Exception in thread "main" java.io.IOException: no store', "java.io.IOException: no store"),
        ("java.lang.OutOfMemoryError: Java heap space", "java.lang.OutOfMemoryError: Java heap space"),
        ("start.sh: line 3: 17 Killed", "start.sh: line 3: 17 Killed"),
        ("Stopped orders.service - Orders.", ""),
        ("orders.service: Consumed 1.2s CPU time.", ""),
        ("orders has stopped", ""),
    ],
)
def test_what_is_printed_past_the_log_is_a_cause_unless_it_tells_of_a_stop(layout, printed, cause):
    assert cause_in(written(layout, ORDINARY[0], 1.8e9) + printed, False) == cause


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("message", ["cannot open config.yml: no such file", "404 from db.example.org - giving up"])
def test_an_error_without_a_trace_is_quoted_whole_but_for_its_time_and_logger(layout, message):
    assert cause_in(written(layout, ("ERROR", "c.p.Orders", message, ""), 1.8e9), False) == f"ERROR {message}"
    assert cause_in(f"ERROR {message}", False) == f"ERROR {message}"


def read(host, layout: str, zone: int, entries: dict, age: int | None) -> dict:
    """node_info with a log of ``entries`` by their age, and a process of that ``age``."""
    now, log, processes = time.time(), host.folder / "orders.log", host.node().processes
    log.write_text("".join(written(layout, one, now - ago, zone) for ago, one in entries.items()))
    os.utime(log, (now - min(entries),) * 2)
    if age is not None:
        host.start(OWN, "java", str(host.config), start=processes.ticks_at(now - age))
    return info.look(host.node(start_timeout=300), [], [], None, str(log))


EVERYWHERE = pytest.mark.parametrize(("layout", "zone"), list(zip(LAYOUTS, (-8, 9, -5, 0, 0, 0, 0, 0), strict=True)))


@EVERYWHERE
@pytest.mark.parametrize(
    ("entries", "age", "is_cause"),
    [
        ({30: FAILS, 9: ORDINARY[0]}, 40, True),
        ({30: FAILS, 9: ORDINARY[0]}, 20, False),
        ({30: FAILS, 9: ORDINARY[0]}, None, True),
        ({900: FAILS, 9: ORDINARY[0]}, None, False),
    ],
    ids=["hangs", "of the process before", "died of it", "lived on for long"],
)
def test_the_time_of_an_error_counts_in_any_zone(host, layout, zone, entries, age, is_cause):
    line = read(host, layout, zone, entries, age)["cause"]["line"]
    assert ("no TimeLock" in line) == is_cause


@EVERYWHERE
@pytest.mark.parametrize(
    ("entries", "restarts"),
    [
        ({50: IS_UP, 30: IS_UP, 5: IS_UP}, 2),
        ({50: IS_UP, 30: STOPS, 5: IS_UP}, None),
        ({6: IS_UP, 5: IS_UP}, None),
        ({50: IS_UP, 49: ("INFO", "org.eclipse.jetty.server.Server", "Started @1ms", ""), 5: IS_UP}, 1),
    ],
    ids=["crashed", "stopped", "two transaction managers", "AtlasDB and Jetty"],
)
def test_starts_without_a_stop_count_as_restarts(host, layout, zone, entries, restarts):
    assert read(host, layout, zone, entries, 10)["restarts"] == restarts


@pytest.mark.parametrize(("pid", "ago", "is_told"), [(OWN, 5, True), (WRAPPER, 5, False), (OWN, 2 * HOUR, False)])
def test_the_kernels_log_tells_that_the_process_was_killed_for_lack_of_memory(host, monkeypatch, pid, ago, is_told):
    now = 10 * HOUR
    record = f"3,900,{(now - ago) * 10**6},-;Memory cgroup out of memory: Killed process {pid} (java) total-vm:9kB\n"
    (host.folder / "kmsg").write_text(record)
    monkeypatch.setattr(kernel_log, "_KMSG_PATH", str(host.folder / "kmsg"))
    monkeypatch.setattr(kernel_log, "time", SimpleNamespace(time=time.time, monotonic=lambda: now))
    cause = read(host, "logback", 0, {9: ORDINARY[0]}, None)["cause"]
    assert (cause["kind"] == "out-of-memory") is is_told


def test_a_wrapper_that_is_older_than_a_start_may_take_has_restarted_its_service(host):
    ticks_at = host.node().processes.ticks_at
    host.names(WRAPPER)
    host.start(WRAPPER, "sh", start=ticks_at(time.time() - 60))
    host.start(OWN, has=(LISTENING,), parent=WRAPPER, start=ticks_at(time.time() - 2))
    assert [info.look(host.node(start_timeout=seconds), [], [])["restarts"] for seconds in (30, 300)] == [1, None]


@pytest.mark.parametrize(("logged", "named"), [("disk-full", "disk-full"), ("logged-error", "health-timeout")])
def test_only_a_full_disk_explains_a_health_check_that_hangs_and_a_logged_error_is_quoted(logged, named):
    told = StartDiagnosis(FailureCause(logged, "what was found"), "")
    kind, line = told.choose_cause(FailureCause("health-timeout", "no answer within 5 s"))
    assert kind == named and line.endswith("what was found")


@pytest.mark.parametrize(
    ("trace", "cause"),
    [
        ("! a.RootError: \n! no key\n! at a.B.c(B.java:1)\n! Causing: a.Error: failed", "a.RootError: no key"),
        ("a.Error: failed\nCaused by: a.RootError: \nno key\n\tat a.B.c(B.java:1)", "a.RootError: no key"),
        ("! a.RootError: \n! at a.B.c(B.java:1)\n! Causing: a.Error: failed", "a.RootError (failed)"),
    ],
)
def test_the_root_is_named_also_if_the_first_line_of_its_message_is_empty(trace, cause):
    assert cause_in(trace, False) == cause


def test_each_of_many_rotated_logs_is_read_a_few_times_and_only_the_new_line_counts(host, monkeypatch):
    folder, rotated = host.folder / "log", 50
    folder.mkdir()
    for number in range(rotated):
        (folder / f"orders-{number}.log").write_text("ERROR old\n" * (number + 1))
    node_logs = logs.NodeLogs(host.node(), str(folder))
    node_logs.mark_current_end()
    with (folder / "orders-0.log").open("a") as grown:
        grown.write("ERROR new\n")
    read_bytes = Mock(wraps=logs._read_bytes)
    monkeypatch.setattr(logs, "_read_bytes", read_bytes)
    assert [len(entries) for entries in node_logs.read_log_files().values()] == [1]
    assert read_bytes.call_count <= 3 * rotated
