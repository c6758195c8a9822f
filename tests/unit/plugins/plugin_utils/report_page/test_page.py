# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report of a run as a page."""

from __future__ import annotations

import re
from html.parser import HTMLParser

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.manual import PAGES
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import get_step_title
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.handover_report import report_of
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.report_page import charts, words
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.report_page.page import page
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.report import runs

EMPTY = ("meta", "br", "img", "rect", "path", "circle", "line")


class Page(HTMLParser):
    """Which elements a page has, and its text; every one must be closed where it was opened."""

    def __init__(self, text):
        super().__init__()
        self.tags, self.open, self.words = [], [], []
        self.attributes = []
        self.feed(text)
        self.close()
        assert self.open == []
        self.text = re.sub(r"\s+", " ", " ".join(self.words))

    def handle_starttag(self, tag, attrs):
        self.tags.append(tag)
        self.attributes += attrs
        if tag not in EMPTY:
            self.open.append(tag)

    def handle_startendtag(self, tag, attrs):
        self.tags.append(tag)
        self.attributes += attrs

    def handle_endtag(self, tag):
        if tag not in EMPTY:
            assert self.open.pop() == tag

    def handle_data(self, data):
        self.words.append(data)


def report(folder, lines=None, end=None, plan=None, playbook="migrate.yml"):
    return report_of(runs.params(folder, end, plan, lines, playbook=playbook), runs.MADE, runs.BY)


def text_of(*run, **more):
    return Page(page(report(*run, **more))).text


def lacking(text, *values):
    return [value for value in values if value not in text]


HEADLINE, LEAD, CAPTION = "<h1>.*?</h1>", '<p class="lead">.*?</p>', "<figcaption>.*?</figcaption>"
INDEX, CLAIMS, PROOFS = '<table class="index">.*?</table>', "(?<=<h4>)[^<]*", "<article>.*?</article>"


def read(document, *parts):
    """What the page says in these ``parts``. Of the proofs of the nodes, those of the first stand for all."""
    html = page(document)
    texts = [Page(found).text.strip() for part in parts for found in re.findall(part, html, re.DOTALL)]
    return list(dict.fromkeys(text for text in texts if not re.search(r" orders-[23], \d\d:", text)))


def test_a_page_says_why_it_was_safe_and_has_the_diff_of_nodes_that_change_alike_once(tmp_path, snapshot):
    document = report(tmp_path)
    text = Page(page(document)).text
    assert not lacking(text, "2,000,000", "1,999,996", "2,000,003", "2,000,050", "alice@ops-1")
    assert read(document, HEADLINE, LEAD, CAPTION, PROOFS) == snapshot
    assert text.count("+ timelock: {}") == 1


def test_a_page_does_not_say_that_a_node_serves_which_the_screen_calls_unverified(tmp_path, snapshot):
    document = report(tmp_path)
    document["services"]["orders"]["end"]["now"] = {"unverified": ["orders-1"]}
    assert read(document, LEAD, "<(?:p|li)>[^<]*orders-1[^<]*</(?:p|li)>") == snapshot


def _plan_of(todo, **more):
    plan = runs.plan()
    plan["services"]["orders"].update(todo=todo, **more)
    return plan


def _lines_at(*steps):
    """The run's journal, as if it had been of other ``steps`` from its first look at the store on."""
    own = ("read", "fast_forward", "invalidate", "read_back", "restart_first", "restart_others", "report")
    others = dict(zip(own, steps, strict=True))
    return [{**line, "step": others.get(line["step"], line["step"])} for line in runs.lines()]


def test_of_a_way_back_the_page_speaks_of_a_bound_made_live_and_not_of_a_migration(tmp_path, snapshot):
    lines = _lines_at(*["reverse_restore"] * 4, "reverse_start_first", "reverse_start_others", "reverse_report")
    for line in lines:
        if line["step"] == "reverse_start_first" and "look" in line:
            line.update(bound=13_000_001, look="store")
            del line["fresh_timestamp"]
        if line["step"] == "stop":
            line["proofs"] = [*line.get("proofs", []), {"kind": "configured", "node": "orders-2", "seen_before": False}]
    end = runs.end(outcome="reversed", restored_to="12000001")
    document = report(tmp_path, lines, end, _plan_of("reverse"), "reverse.yml")
    assert not lacking(Page(page(document)).text, "12,000,001", "2,000,003", "2,000,000", "13,000,001")
    assert read(document, HEADLINE, INDEX, LEAD, CAPTION, PROOFS) == snapshot


def test_a_run_without_a_service_has_a_page(tmp_path):
    nobody = {**report(tmp_path), "services": {}}
    assert "0 services migrated" in Page(page(nobody)).text


@pytest.mark.parametrize(("todo", "outcome"), [("migrate", "migrated"), ("reverse", "reversed"), ("rename", "renamed")])
def test_of_nodes_that_served_already_the_page_does_not_say_that_the_run_started_them(
    tmp_path, todo, outcome, snapshot
):
    lines = runs.lines()
    for line in lines:
        if line.get("effect") == "start" and line["node"] == "orders-1" and "started" in line:
            line.update(came="unchanged", started=False)
    plan = _plan_of(todo, nodes_to_stop=["orders-2"], renamed_from="sales" if todo == "rename" else None)
    document = report(tmp_path, lines, runs.end(outcome=outcome), plan)
    assert read(document, LEAD) == snapshot


def test_the_page_says_how_long_a_service_was_down_that_was_put_back(tmp_path, snapshot):
    lines = [line for line in runs.lines() if line["step"] in ("prepare", "stop")]
    back = {"effect": "start", "step": "put_back", "came": "changed", "started": True}
    back["proofs"] = [{"kind": "serving", "pids": [9]}]
    lines.append({**lines[-1], "look": None, "time": "2026-11-22T18:05:30.000+00:00", **back})
    failure = {"step": "stop", "code": "node-still-running", "msg": "node-still-running: Process 7 is alive."}
    end = runs.end(outcome="failed", failure=failure, ts=None, fresh_before_start=None, window_seconds=None)
    document = report(tmp_path, lines, end)
    assert "25.0 s" in Page(page(document)).text
    assert read(document, INDEX, CLAIMS) == snapshot


def test_a_clients_own_migration_has_the_proof_that_its_namespace_moves(tmp_path, snapshot):
    lines = _lines_at("read", "fast_forward", *["own_migration"] * 3, "restart_others", "report")
    last = next(line for line in lines if line.get("fresh_timestamp") == runs.TS + 50)
    verified = {**last, "time": "2026-11-22T18:05:20.900+00:00", "fresh_timestamp": runs.TS + 90}
    assert [text for text in read(report(tmp_path, [*lines, verified]), PROOFS) if "2,000,050" in text] == snapshot


def test_of_a_rename_the_page_names_both_namespaces_and_takes_the_old_one_for_no_proof_of_the_new(tmp_path, snapshot):
    old = {"kind": "timelock", "fresh_timestamp": runs.TS, "taken": runs.MADE}
    steps = ("rename_read", "fast_forward", "fast_forward", "rename_read_back", "restart_first", "restart_others")
    lines = _lines_at(*steps, "rename_report")
    lines = [{**line, "proofs": [old]} if line["step"] == "rename_read" else line for line in lines]
    (n, new) = next((n, line) for n, line in enumerate(lines) if line["step"] == "rename_read_back")
    lines.insert(n + 1, {**new, "fresh_timestamp": runs.TS - 1, "time": "2026-11-22T18:05:15.500+00:00"})
    plan = _plan_of("rename", renamed_from="sales", namespace="orders")
    end = runs.end(outcome="renamed", renamed_from="sales")
    assert read(report(tmp_path, lines, end, plan, "rename_namespace.yml"), HEADLINE, LEAD, PROOFS) == snapshot


def test_a_page_needs_nothing_but_itself_and_its_charts_show_every_number_and_every_step(tmp_path):
    made = Page(page(report(tmp_path)))
    assert not {"script", "link", "iframe", "object", "img"} & set(made.tags)
    assert {value[0] for name, value in made.attributes if name in ("href", "src", "xlink:href")} == {"#"}
    assert not [name for name, _value in made.attributes if name.startswith("on")]
    assert made.tags.count("svg") == 4, "numbers and steps, for a desktop and for a phone"
    numbers, corner, steps = 9, 1, 9
    assert made.tags.count("circle") == 2 * (numbers + corner + 2 * steps)
    assert charts.charts({"steps": []}, {}) == [], "nothing was done, and there is nothing to show"


def test_of_a_run_that_failed_the_page_says_where_and_how_the_service_was_left(tmp_path, snapshot):
    failure = {"step": "stop", "code": "node-still-running", "msg": "node-still-running: Process 7 is alive."}
    end = runs.end(
        outcome="failed", failure=failure, left="restored: the service runs as before", ts=None, fresh_before_start=None
    )
    document = report(tmp_path, runs.lines()[:7], end)
    assert not lacking(Page(page(document)).text, get_step_title("stop"), failure["msg"], end["left"])
    assert read(document, HEADLINE, LEAD) == snapshot, "two of three nodes are not all"


BLIND = [
    {**one, "proofs": [{**proof, "seen_before": False} for proof in one.get("proofs", [])]} for one in runs.lines()
]
UNTIL_INVALIDATE = [line for line in runs.lines() if line["time"] < runs._time(14)]
RESTS = {"step": "restart_first", "code": "node-not-on-timelock", "msg": "It rests."}
UNTIMED = {"outage_seconds": None, "window_seconds": None}


@pytest.mark.parametrize(
    ("lines", "end"),
    [
        pytest.param(None, {"outcome": "failed", "in_part": "One node does not serve"}, id="in part"),
        pytest.param(UNTIL_INVALIDATE, {"outcome": "failed", **UNTIMED}, id="still down"),
        pytest.param(runs.found_stopped(), UNTIMED, id="found stopped"),
        pytest.param(runs.lines()[:-6], {"outcome": "failed", "failure": RESTS}, id="the counter rests"),
        pytest.param(BLIND, {}, id="blind probes"),
    ],
)
def test_a_page_says_only_what_the_journal_shows(tmp_path, lines, end, snapshot):
    assert read(report(tmp_path, lines, runs.end(**end)), HEADLINE, INDEX, LEAD, CLAIMS) == snapshot


@pytest.mark.parametrize(
    "end",
    [{"already": True}, {"outcome": "reversed", "already": True}, {"outcome": "not begun"}, {"outcome": "refused"}, {}],
    ids=["migrated before", "rolled back before", "not begun", "refused", "migrated"],
)
def test_without_a_journal_a_page_has_no_proofs(tmp_path, end, snapshot):
    assert read(report(tmp_path, [], runs.end(**end)), LEAD, PROOFS) == snapshot


def test_a_page_has_the_notes_that_hold_at_the_end_and_not_those_of_the_plan(tmp_path):
    plan = _plan_of("migrate", notes=["Until you migrate, keep the nodes' embedded files"])
    text = text_of(tmp_path, None, runs.end(notes=["1 of 3 servers does not answer"]), plan)
    assert "1 of 3 servers does not answer" in text and "Until you migrate" not in text


def test_a_page_says_which_sessions_and_keys_the_proofs_have_ignored(tmp_path):
    nodes = fleets.three()
    for node in nodes:
        node["look"]["config"]["harmless_keys"] = ["atlasdb.odd"]
    store = fleets.store(ignore=[{"user": "monitor", "application": ""}])
    plan = {**fleets.plan(nodes, store), "run_id": runs.RUN_ID}
    text = text_of(tmp_path, None, runs.end(notes=[]), plan)
    assert "[{user: 'monitor'" in text
    assert not lacking(text, "atlasdb.odd", "atlasdb_config_harmless_keys")


def test_a_rollback_that_has_failed_is_not_headed_as_done(tmp_path, snapshot):
    end = runs.end(outcome="failed", in_part="Its store is rolled back, but orders-2 does not serve")
    assert read(report(tmp_path, [], end, _plan_of("reverse"), "reverse.yml"), HEADLINE) == snapshot


def test_the_page_of_a_restored_service_does_not_promise_that_timelock_is_above_it(tmp_path, snapshot):
    failure = {"step": "invalidate", "code": "kvs-session-open", "msg": "A client is left."}
    document = report(tmp_path, UNTIL_INVALIDATE, runs.end(outcome="failed", failure=failure))
    assert read(document, CAPTION) == snapshot


def test_the_page_of_an_interrupted_run_says_so_and_not_that_the_service_is_not_migrated(tmp_path):
    end = runs.end(outcome="failed", failure=RESTS, interrupted=True)
    text = text_of(tmp_path, UNTIL_INVALIDATE, end)
    assert "1 interrupted" in text and "is not migrated" not in text


def test_the_time_that_a_run_took_is_the_difference_of_the_times_that_its_page_shows(tmp_path):
    document = {**report(tmp_path), "ended": runs._time(50.0)}
    document["services"]["orders"]["end"]["steps"][0]["began"] = runs._time(0.9)
    assert re.search(r"18:05:00 UTC \D*\S+ 18:05:50 UTC \D*50 s", Page(page(document)).text)


def test_the_page_of_an_interrupted_run_gives_no_duration_since_its_end_is_not_known(tmp_path):
    text = text_of(tmp_path, UNTIL_INVALIDATE, runs.end(outcome="failed", failure=RESTS, interrupted=True))
    assert re.search(r"Last seen \S+ \S+ UTC By ", text)


def test_the_page_of_a_resumed_run_is_headed_as_that_of_a_migration(tmp_path):
    assert "1 service migrated" in text_of(tmp_path, None, runs.end(), _plan_of("migrate"), "resume.yml")


def test_the_page_of_a_rehearsal_says_why_a_plan_expects_a_shorter_outage(tmp_path, snapshot):
    lines = [{**line, "step": "try_hold"} if line["step"] == "fast_forward" else line for line in runs.lines()]
    document = report(tmp_path, lines, runs.end(outcome="rehearsed"), _plan_of("rehearse"), "rehearse.yml")
    assert read(document, LEAD) == snapshot


def test_a_page_gives_the_path_of_the_manuals_page_and_the_json_does_not(tmp_path):
    failure = {**RESTS, "msg": "See 'Nodes stay held' in the manual."}
    end = runs.end(outcome="failed", failure=failure)
    assert f"/docs/{PAGES['Nodes stay held']}." in text_of(tmp_path, None, end)
    assert "/docs/" not in str(report(tmp_path, None, end))


def test_a_page_follows_the_plan_and_the_playbook(tmp_path, snapshot):
    refused = runs.end(outcome="refused", ts=None)
    assert read(report(tmp_path, [], refused, _plan_of("refused"), "reverse.yml"), HEADLINE) == snapshot
    assert read(report(tmp_path, plan=_plan_of("migrate", nodes_to_stop=["orders-3"])), LEAD) == snapshot


@pytest.mark.parametrize("todo", ["migrate", "reverse", "rename"])
def test_what_was_accepted_without_a_proof_stands_apart_from_the_other_notes(tmp_path, todo):
    plan = _plan_of(todo, notes=["accepted unproven (looked): no session"])
    end = runs.end(accepted_unproven="ticket 7", notes=["it is new"])
    document = report(tmp_path, None, end, plan)
    (accepted,) = read(document, '<div class="box warn">.*?</div>')
    assert not lacking(accepted, "ticket 7", "(looked)")
    assert "it is new" in Page(page(document)).text and "it is new" not in accepted


@pytest.mark.parametrize(
    ("number", "proved", "last"),
    [("2000001", False, "2,000,001"), ("2000001", True, "–"), ("", False, "–"), ("9,000,000", False, "–")],
)
def test_timelocks_last_timestamp_is_the_operators_number_only_if_that_is_one_and_was_needed(number, proved, last):
    plan = ServicePlan(highest_issued=number, highest_proved=proved)
    assert words.key_numbers(words.Reported(plan, {}, runs.end(fresh_before_start=None)), way_back=True)[1][1] == last


def test_without_its_library_the_page_has_the_same_as_tables(tmp_path, monkeypatch):
    monkeypatch.setattr(charts, "pygal", None)
    made = Page(page(report(tmp_path)))
    assert "svg" not in made.tags
    assert f"2,000,002 {get_step_title('fast_forward')}" in made.text


def test_the_page_has_each_nodes_own_time_and_what_the_run_has_noticed(tmp_path):
    lines = [line for line in runs.lines() if (line.get("effect"), line["node"]) != ("start", "orders-3")]
    lines[3]["warnings"] = ["Somebody else writes the Secret."]
    text = text_of(tmp_path, lines)
    assert "orders-2 18:05:05.000 18:05:20.000 15.0 s orders-3 18:05:05.000 not again" in text
    assert "orders-1: Somebody else writes the Secret." in text


def test_the_page_of_a_resumed_run_is_true_of_that_run(tmp_path, snapshot):
    plan, why = runs.plan(), "No node of it runs."
    plan["services"]["orders"].update(
        modes=dict.fromkeys(runs.NODES, "held"),
        identity={"type": "cassandra", "keyspace": "users", "cluster_name": "cassandra"},
        use_unseen=why,
        notes=[f"not checked: whether the running service writes to this very store. {why}"],
    )
    document = report(tmp_path, plan=plan)
    text = Page(page(document)).text
    assert "users" in text and text.count(why) == 1
    assert read(document, PROOFS)[0] == snapshot
