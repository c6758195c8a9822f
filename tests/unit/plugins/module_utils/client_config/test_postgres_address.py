# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a ``connection`` block means: the same as for AtlasDB 0.1175.0 with PostgreSQL's driver 42.7.4, or a refusal."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.problems import pairs

VERSION = "0.905.0"
PLAIN = {
    "type": "postgres",
    "hosts": ["db.example"],
    "port": 5433,
    "user": "palantir",
    "password": "s3cret",
    "service_user": "palantir",
    "database": "orders",
    "table_prefix": "",
}


def read(text, version=VERSION, **more):
    return read_config(text, version=version, **more)


def different(text, **more):
    """What ``kvs`` has otherwise than without the lines that a test adds."""
    config = read(text, **more)
    assert config.problems == []
    assert not set(PLAIN) - set(config.kvs)
    return {key: value for key, value in config.kvs.items() if PLAIN.get(key) != value}


def refusal(text, **more):
    config = read(text, **more)
    assert config.kvs is None
    ((code, found),) = pairs(config)
    return code, found, config.problems[0].do


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("jdbc:postgresql://db-1:5432/orders?currentSchema=atlas",
         {"hosts": ["db-1"], "port": 5432, "search_path": "atlas"}),
        ("jdbc:postgresql://db.example:5433/shop", {"database": "shop"}),
        ("jdbc:postgresql://pg1,pg2/orders", {"hosts": ["pg1", "pg2"], "port": 5432}),
        ("jdbc:postgresql://pg1:5433,pg2/orders", {"hosts": ["pg1:5433", "pg2:5432"], "port": 5432}),
        ("jdbc:postgresql://[::1]:5433/orders", {"hosts": ["::1"]}),
        ("jdbc:postgresql://[::1]:5433,pg2:5434/orders", {"hosts": ["[::1]:5433", "pg2:5434"], "port": 5432}),
        ("jdbc:postgresql://2001:db8::1:5433,pg2/orders", {"hosts": ["[2001:db8::1]:5433", "pg2:5432"], "port": 5432}),
        ("jdbc:postgresql://db.example:5433/a%20b+c%2Fd", {"database": "a b c/d"}),
        ("jdbc:postgresql://db.example:5433/", {"database": "palantir"}),
        ("jdbc:postgresql:shop", {"hosts": ["localhost"], "port": 5432, "database": "shop"}),
        ("jdbc:postgresql://db.example:5433/orders?user=o&password=p%26q",
         {"user": "o", "service_user": "o", "password": "p&q"}),
        ("jdbc:postgresql://db.example:5433/orders?currentSchema=a%2C+b&ssl",
         {"search_path": "a, b", "sslmode": "verify-full"}),
        ("jdbc:postgresql://db.example:5433/orders?ssl=true", {"sslmode": "verify-full"}),
        ("jdbc:postgresql://db.example:5433/orders?&ssl=false&", {}),
    ],
)  # fmt: skip
def test_a_url_wins_over_host_port_and_dbname(postgres, url, expected):
    assert different(f'{postgres}      url: "{url}"\n') == expected


def test_a_url_wins_over_the_connection_parameters_and_the_login(postgres):
    parameters = "      connectionParameters: {currentSchema: other, sslmode: disable, user: nobody}\n"
    url = "      url: jdbc:postgresql://db.example:5433/orders?currentSchema=atlas&sslmode=require&user=o\n"
    assert different(postgres + parameters) == {"search_path": "other", "sslmode": "disable"}
    told = {"search_path": "atlas", "sslmode": "require", "user": "o", "service_user": "o"}
    assert different(postgres + parameters + url) == told


def test_hikari_properties_replace_parameters_and_login(postgres):
    text = f"{postgres}      connectionParameters: {{currentSchema: other, sslmode: require}}\n"
    properties = "      hikariProperties: {user: o, password: p, currentSchema: atlas}\n"
    assert different(text + properties) == {"user": "o", "service_user": "o", "password": "p", "search_path": "atlas"}
    config = read(f"{text}      hikariProperties: {{}}\n")
    assert [problem.found.split()[-1] for problem in config.problems] == ["user.", "password."]
    given = {"user": "o", "password": "p", "service_user": "o"}
    assert different(f"{text}      hikariProperties: {{}}\n", overrides=given) == given


def test_a_newer_password_of_the_runtime_configuration_brings_dblogin_back(postgres):
    text = f"{postgres}      hikariProperties: {{user: o, password: p}}\n"
    runtime = "atlasdb: {keyValueService: {type: relational, dbPassword: %s}}\n"
    assert different(text, runtime_text=runtime % "new") == {"password": "new"}
    assert different(text, runtime_text=runtime % "s3cret") == {"user": "o", "service_user": "o", "password": "p"}
    assert [problem.code for problem in read(text, runtime_text=runtime % "'${enc:a}'").problems] == ["config-invalid"]
    assert different(postgres, runtime_text=runtime % "new") == {"password": "new"}
    assert different(postgres, runtime_text="atlasdb: {keyValueService: {type: cassandra, servers: [c1:9160]}}") == {}


@pytest.mark.parametrize(("written", "password"), [(None, ""), ('""', ""), ("~", ""), ("{value: other}", "other")])
def test_a_password_may_be_missing_or_stand_in_a_block_of_its_own(postgres, written, password):
    text = postgres.replace('dbPassword: "s3cret"', f"dbPassword: {written}" if written else "")
    assert different(text) == {"password": password}


def test_host_is_part_of_a_url_and_may_be_several(postgres):
    several, bare, wrong = (postgres.replace("db.example", f"'{host}'") for host in ("b,a", "::1", "a:http,b"))
    assert different(several) == {"hosts": ["b:5432", "a:5433"], "port": 5432}
    assert different(bare) == {"hosts": ["::1"]}
    assert refusal(wrong)[0] == "config-invalid" and " http" in refusal(wrong)[1]


@pytest.mark.parametrize(
    ("key", "lines", "given"),
    [
        ("url.PGHOST", ["url: 'jdbc:postgresql://db/orders?PGHOST=other'"], {"hosts": ["db"]}),
        ("url.host", ["url: 'jdbc:postgresql://db/orders?host=other'"], {"hosts": ["db"]}),
        ("url.PGDBNAME", ["url: 'jdbc:postgresql://db/orders?PGDBNAME=other'"], {"database": "orders"}),
        ("url.service", ["url: 'jdbc:postgresql://db/orders?service=other'"], {}),
        ("url.socketFactory", ["url: 'jdbc:postgresql://db/orders?socketFactory=x.Y'"], {"hosts": ["db"]}),
        ("url.options", ["url: 'jdbc:postgresql://db/orders?options=-c%20Search-Path%3Dz'"], {"search_path": "z"}),
        ("connectionParameters.socketFactory", ["connectionParameters: {socketFactory: x.Y}"], {"hosts": ["db"]}),
        ("connectionParameters.options", ["connectionParameters: {options: '-c role=x'}"], {"search_path": "x"}),
        ("hikariProperties.options", ["hikariProperties: {user: a, password: b, options: '--search_path=x'}"],
         {"search_path": "x"}),
        ("hikariProperties.PGHOST",
         ["url: 'jdbc:postgresql:orders'", "hikariProperties: {user: a, password: b, PGHOST: c}"], {"hosts": ["c"]}),
        ("driverClass", ["driverClass: com.example.Driver"], {"hosts": ["db"], "database": "orders"}),
        ("testQuery", ["testQuery: SET search_path = z"], {"search_path": "z"}),
        ("connectionParameters.targetServerType",
         ["url: 'jdbc:postgresql://a,b/orders'", "connectionParameters: {targetServerType: any}"], {"hosts": ["a"]}),
        ("url.targetServerType", ["url: 'jdbc:postgresql://a,b/orders?targetServerType=any'"], {"hosts": ["a"]}),
    ],
)  # fmt: skip
def test_what_cannot_be_followed_is_refused_by_its_key_until_the_operator_says_what_it_decides(
    postgres, key, lines, given
):
    key = f"keyValueService.connection.{key}"
    text = postgres + "".join(f"      {line}\n" for line in lines)
    code, found, do = refusal(text)
    assert (code, found.startswith(f"{key} ")) == ("config-store-unsupported", True)
    if given:
        assert all(name in do for name in given)
        config = read(text, overrides=given)
        assert config.problems == [] and given.items() <= config.kvs.items()
    config = read(text, harmless_keys=[key])
    assert (config.problems, config.harmless_keys) == ([], [key])


def test_atlasdb_asks_for_the_primary_itself_since_0_1133_0(postgres):
    text = postgres.replace("host: db.example", "host: 'a:5433,b'")
    text += "      connectionParameters: {targetServerType: secondary}\n"
    assert "targetServerType" in refusal(text, version="0.1132.0")[1]
    assert different(text, version="0.1133.0") == {"hosts": ["a", "b"]}


@pytest.mark.parametrize(
    "options",
    [
        "-c search_path=z", "-csearch_path=z", "-c SEARCH_PATH=z", "-c search-path=z", "--Search-Path=z", "-c role=x",
        "-c geqo=off -c search_path=z", r"-c search\\_path=z", "-c  search_path=a,b", "-ec search_path=z",
        "-c search_path", "--session_authorization=x", "anything", "-S 5",
    ],
)  # fmt: skip
def test_options_that_may_move_the_table_are_refused_however_they_are_spelt(postgres, options):
    text = f'{postgres}      connectionParameters: {{options: "{options}"}}\n'
    assert refusal(text)[0] == "config-store-unsupported"


@pytest.mark.parametrize("spelt", ["-c default_transaction_read_only=off", "--Default-Transaction-Read-Only=off"])
def test_a_setting_that_the_plan_judges_is_passed_on_if_the_service_sets_it_itself(postgres, spelt):
    text = f"{postgres}      connectionParameters: {{options: '-cjit=off {spelt}'}}\n"
    assert different(text) == {"service_settings": {"default_transaction_read_only": "off"}}


HARMLESS_OPTIONS = ["-c statement_timeout=5min", "--geqo=off -c work_mem=64MB", "-cjit=off", ""]
SELECTS = ["SELECT 1", "/* ping */ SELECT 1", "select pg_is_in_recovery();", "SELECT 1 FROM public.dual ", "VALUES (1)"]


@pytest.mark.parametrize(
    "line",
    [
        *(f"connectionParameters: {{options: '{options}'}}" for options in HARMLESS_OPTIONS),
        *(f"testQuery: {query}" for query in (*SELECTS, ";")),
        "connectionParameters: {PGHOST: other, service: x, host: y, user: z, prepareThreshold: 5}",
        "connectionParameters: {targetServerType: secondary}",
        "connectionParameters: {gssEncMode: disable, channelBinding: prefer}",
        "driverClass: org.postgresql.Driver",
    ],
)
def test_what_has_no_effect_on_the_place_changes_nothing(postgres, line):
    assert different(f"{postgres}      {line}\n") == {}


@pytest.mark.parametrize(
    ("parameters", "version", "expected"),
    [
        ("{currentSchema: '007'}", VERSION, {"search_path": "007"}),
        ("{ssl: true}", VERSION, {"sslmode": "require"}),
        ("{ssl: yes}", "0.546.0", {"sslmode": "require"}),
        ("{ssl: true}", "0.545.9", {"sslmode": "verify-full"}),
        ("{ssl: 'True'}", VERSION, {"sslmode": "verify-full"}),
        ("{ssl: false}", VERSION, {}),
        ("{ssl: true, sslmode: verify-ca}", VERSION, {"sslmode": "verify-ca"}),
        ("{sslmode: verify-ca, ssl: true}", VERSION, {"sslmode": "require"}),
        ("{sslmode: Verify-CA, sslrootcert: /r.crt}", VERSION, {"sslmode": "verify-ca", "ca_path": "/r.crt"}),
        ("{sslmode: require, sslrootcert: /r.crt}", VERSION, {"sslmode": "require"}),
        ("{ssl: true, sslfactory: org.postgresql.ssl.NonValidatingFactory}", "0.500.0", {"sslmode": "require"}),
        ("{sslcert: /c.crt, sslkey: /c.pk8}", VERSION, {"client_cert": "/c.crt", "client_key": "/c.pk8"}),
    ],
)
def test_the_collection_is_as_strict_as_the_service(postgres, parameters, version, expected):
    assert different(f"{postgres}      connectionParameters: {parameters}\n", version=version) == expected


@pytest.mark.parametrize(
    ("parameters", "given", "expected"),
    [
        ("{sslmode: verify-ca, sslrootcert: /r}", {"ca_path": "/ca"}, {"sslmode": "verify-ca", "ca_path": "/ca"}),
        ("{sslmode: verify-ca, sslrootcert: /r}", {"validate_certs": False},
         {"sslmode": "verify-ca", "ca_path": "/r", "validate_certs": False}),
        ("{sslmode: require, sslrootcert: /r}", {"validate_certs": "yes"},
         {"sslmode": "verify-full", "ca_path": "/r", "validate_certs": "yes"}),
        ("{sslmode: require}", {"ca_path": "/ca"}, {"sslmode": "verify-ca", "ca_path": "/ca"}),
        ("{sslmode: verify-full, sslrootcert: /r}", {"sslmode": "require"}, {"sslmode": "require"}),
        ("{}", {"ca_path": "/ca"}, {"ca_path": "/ca"}),
        ("{sslcert: /c.crt, sslkey: /c.pk8}", {"client_cert": "/mine.pem"}, {"client_cert": "/mine.pem"}),
    ],
)  # fmt: skip
def test_it_is_stricter_only_where_the_operator_asks(postgres, parameters, given, expected):
    assert different(f"{postgres}      connectionParameters: {parameters}\n", overrides=given) == expected


def test_the_login_of_the_service_is_told_whoever_connects(postgres):
    kvs = read(postgres, overrides={"user": "dba", "password": "x"}).kvs
    assert (kvs["user"], kvs["service_user"]) == ("dba", "palantir")
    encrypted = postgres.replace("palantir", "'${enc:a}'")
    assert refusal(encrypted)[0] == "config-secret-encrypted"
    kvs = read(encrypted, overrides={"user": "dba", "service_user": "orders"}).kvs
    assert (kvs["user"], kvs["service_user"], kvs.get("search_path")) == ("dba", "orders", None)
    kvs = read(encrypted, overrides={"user": "orders"}).kvs
    assert (kvs["user"], kvs["service_user"], kvs["search_path"]) == ("orders", "orders", ""), "it may look elsewhere"
    encrypted += "      connectionParameters: {currentSchema: atlas}\n"
    assert read(encrypted, overrides={"user": "orders"}).kvs["search_path"] == "atlas"


@pytest.mark.parametrize(
    ("url", "options"),
    [
        ("${URL}", ("url", "hosts", "port", "database")),
        ("jdbc:postgresql://${DB_HOST:-a/b:1}:5433/orders", ("host", "hosts")),
        ("jdbc:postgresql://db.example:5433/${DB}", ("dbName", "database")),
        ("jdbc:postgresql://db.example:5433/orders?currentSchema=${SCHEMA}", ("url.currentSchema", "search_path")),
        ("jdbc:postgresql://db.example:5433/orders?user=o&${SETTINGS}", ("url.${SETTINGS} ", "search_path")),
        ("jdbc:aws-wrapper:postgresql://db.example/orders", ("url", "hosts", "port", "database")),
    ],
)
def test_a_url_that_only_the_service_can_resolve_is_called_that(postgres, url, options):
    key, *overrides = options
    code, found, do = refusal(f"{postgres}      url: '{url}'\n")
    assert code == ("config-store-unsupported" if "aws" in url or "SETTINGS" in url else "config-secret-encrypted")
    assert key in found and all(override in do for override in overrides)


@pytest.mark.parametrize(
    ("url", "given", "expected"),
    [
        ("//a:5433,b/orders", {"hosts": ["c"]}, None),
        ("//a:5433,b/orders", {"hosts": ["c"], "port": 5433}, {"hosts": ["c"]}),
        ("//a:5433,b/orders", {"port": 6432}, {"hosts": ["a", "b"], "port": 6432}),
        ("//a:5433,b/orders", {"host": "c:5433, d:5434"}, {"hosts": ["c:5433", "d:5434"], "port": 5432}),
        ("//${A}/orders", {"hosts": ["c"]}, None),
        ("//${A}/orders", {"hosts": ["[::1]:5434"]}, {"hosts": ["[::1]:5434"], "port": 5432}),
        ("//${A}:5433/orders", {"hosts": ["c", "d"]}, {"hosts": ["c", "d"]}),
    ],
)
def test_no_port_is_guessed_for_the_hosts_that_the_operator_names(postgres, url, given, expected):
    text = f"{postgres}      url: 'jdbc:postgresql:{url}'\n"
    if expected is None:
        assert "port" in refusal(text, overrides=given)[2]
    else:
        assert different(text, overrides=given) == expected


@pytest.mark.parametrize("url", ["${URL}", "jdbc:aws-wrapper:postgresql://db/orders?currentSchema=atlas"])
def test_nobody_knows_the_schema_where_the_url_is_not_known(postgres, url):
    text = f"{postgres}      url: '{url}'\n      connectionParameters: {{currentSchema: other}}\n"
    place = {"hosts": ["db.example"], "database": "orders"}
    assert "port" in refusal(text, overrides=place)[2]
    assert different(text, overrides={**place, "port": 5433}) == {"search_path": ""}
    told = {"search_path": "atlas"}
    assert different(text, overrides={**place, "port": 5433, **told}) == told


NO_URLS = ["//db", "//db/a/b", "/a", "//db/a?user=%zz", "//db/%zz"]


@pytest.mark.parametrize(
    ("line", "named"),
    [
        *((f"url: 'jdbc:postgresql:{url}'", "url") for url in NO_URLS),
        ("url: postgresql://db/a", "url"),
        ("connectionParameters: {sslmode: verify}", "verify"),
        ("connectionParameters: {currentSchema: no}", "currentSchema"),
        ("connectionParameters: {currentSchema: 007}", "currentSchema"),
        ("testQuery: SELECT 1; SET search_path = z", "testQuery"),
        ("testQuery: SELECT set_config('search_path', 'z', false)", "testQuery"),
        ("testQuery: SET ROLE x", "testQuery"),
    ],
)
def test_what_the_driver_does_not_take_reads_otherwise_or_does_besides_is_refused(postgres, line, named):
    assert named in refusal(f"{postgres}      {line}\n")[1]


def test_a_login_before_the_host_is_refused_and_not_shown(postgres):
    for line in ("url: 'jdbc:postgresql://o:canary@db/orders'", "connId: x"):
        text = postgres.replace("host: db.example", "host: 'o:canary@db'") if "connId" in line else postgres
        config = read(f"{text}      {line}\n")
        assert config.problems and "canary" not in f"{config.problems}{config.problems[0].do}"


def test_an_sslmode_of_the_operator_that_is_none_is_refused(postgres):
    assert "verify-full" in refusal(postgres, overrides={"sslmode": "verify"})[2]


def test_a_placeholder_within_a_url_hides_nothing_else(postgres):
    text = f"{postgres}      url: 'jdbc:postgresql://db.example:5433/shop?password=${{enc:a}}'\n"
    assert different(text, overrides={"password": "p"}) == {"password": "p", "database": "shop"}
