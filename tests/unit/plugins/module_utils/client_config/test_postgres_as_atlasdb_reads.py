# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service's server, database, table, login and namespace are those that AtlasDB takes, or the service is refused.

``Service`` is a small model of AtlasDB's own rules, which knows what it has written and never reads YAML.
"""

from __future__ import annotations

from dataclasses import dataclass
from urllib.parse import quote_plus, unquote_plus

from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config import known_keys
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.spelling import (
    ODD_TEXTS,
    Spelt,
    plain,
    spelt,
)
from hypothesis import event, given, strategies as st

FLAG = "enableNonstandardAndPossiblyErrorProneTopologyAllowDifferentKvsAndTimelockNamespaces"
NAMES = spelt("orders", "shop") | spelt("orders", "shop") | spelt("Shop-1", "a_b", *ODD_TEXTS)
PORTS = st.sampled_from([*[("5432", 5432), ("'05433'", 5433), ("5434", 5434)] * 3, ("05432", 2842), ("0x1538", 5432)])
HOST = st.tuples(st.sampled_from(["db-1", "db-2", "[::1]"]), st.sampled_from([None, 5433]))
SETTINGS = {
    "currentSchema": spelt("atlas", "shop", "no"),
    "sslmode": spelt("disable", "Require", "verify-ca", "verify-full"),
    "ssl": plain("true", "True", "yes"),
    "ApplicationName": plain("orders", "007"),
    "options": st.sampled_from(["-c geqo=off", "-c Search-Path=z", "--role=x"]).map(
        lambda text: Spelt(text, text, True)
    ),
    "socketFactory": plain("com.example.Factory"),
    "notOfTheDriver": plain("1"),
}
HARMFUL = ("socketFactory", "notOfTheDriver")
OF_NO_MATTER = {
    "keyValueService": sorted({*known_keys.RELATIONAL_KEYS.ignored} - {"sharedResourcesConfig"}),
    "ddl": known_keys.DDL_KEYS.ignored,
    "connection": known_keys.CONNECTION_KEYS.ignored,
}
"""Keys of the closed list that change nothing, by the block that has them."""
SETTINGS_OF_NO_MATTER = st.sampled_from(known_keys.DRIVER_PARAMETERS.ignored).map(
    lambda name: {name: Spelt("1", "1", True)}
)
PARAMETERS = st.lists(
    st.sampled_from([*SETTINGS, "currentSchema", "sslmode", "ssl", "ApplicationName"]), max_size=2
).flatmap(lambda names: st.fixed_dictionaries({name: SETTINGS[name] for name in names}))
PARAMETERS = st.builds(lambda idle, more: {**idle, **more}, st.just({}) | SETTINGS_OF_NO_MATTER, PARAMETERS)
LOGINS = st.fixed_dictionaries({"user": NAMES, "password": NAMES})


@dataclass(frozen=True)
class Service:
    """What a service has in its files. ``hosts`` have a port of their own or None, as in a URL."""

    version: str
    hosts: list
    last_host: str
    port: tuple
    login: Spelt
    password: Spelt
    database: Spelt
    parameters: dict
    properties: dict | None
    url: dict | None
    prefix: Spelt | None
    namespace: Spelt | None
    may_differ: Spelt | None
    newer_password: Spelt | None
    idle: dict[str, str]

    def install(self) -> str:
        host = ",".join([*(_address(*each) for each in self.hosts), self.last_host])
        connection = {
            "type": "postgres",
            "host": f'"{host}"',
            "port": self.port[0],
            "dbName": self.database.yaml,
            "dbLogin": self.login.yaml,
            "dbPassword": self.password.yaml,
            "connectionParameters": _flow(self.parameters) if self.parameters else None,
            "hikariProperties": None if self.properties is None else _flow(self.properties),
            "url": None if self.url is None else f'"{self._url()}"',
            self.idle["connection"]: 1,
        }
        block = {"namespace": self.namespace and self.namespace.yaml, FLAG: self.may_differ and self.may_differ.yaml}
        ddl = {"type": "postgres", "tablePrefix": self.prefix and self.prefix.yaml, self.idle["ddl"]: 1}
        store = {"type": "relational", self.idle["keyValueService"]: 1}
        return (
            f"atlasdb:\n{_lines(block, 2)}  keyValueService:\n{_lines(store, 4)}    ddl:\n{_lines(ddl, 6)}"
            f"    connection:\n{_lines(connection, 6)}"
        )

    def runtime(self) -> str | None:
        password = self.newer_password
        return password and f"atlasdb: {{keyValueService: {{type: relational, dbPassword: {password.yaml}}}}}\n"

    def _url(self) -> str:
        parameters = "&".join(f"{name}={quote_plus(value.text)}" for name, value in self.url["parameters"].items())
        hosts = ",".join(_address(*each) for each in self.url["hosts"])
        return f"jdbc:postgresql://{hosts}/{quote_plus(self.url['database'])}?{parameters}"

    def answer(self) -> dict:
        """What AtlasDB uses."""
        hosts = self.url["hosts"] if self.url else [*self.hosts, (self.last_host, self.port[1])]
        told = self._driver_is_told()
        mode = told.get("sslmode", "verify-full" if told.get("ssl") == "true" else None)
        return {
            "servers": [(host.strip("[]"), port or 5432) for host, port in hosts],
            "database": self.url["database"] if self.url else unquote_plus(self.database.text),
            "search_path": told.get("currentSchema"),
            "login": (told["user"], told["password"]),
            "table_prefix": self.prefix.text if self.prefix else "",
            "namespace": (self.namespace or self.database).text,
            "sslmode": mode and mode.lower(),
        }

    def _driver_is_told(self) -> dict:
        newer = self.newer_password.text if self.newer_password else self.password.text
        if self.properties is None:
            told = {}
            for name, value in self.parameters.items():
                is_require = (name, value.text) == ("ssl", "true") and self.version != "0.500.0"
                told["sslmode" if is_require else name] = "require" if is_require else value.text
            told.update(user=self.login.text, password=newer)
        else:
            told = {name: value.text for name, value in self.properties.items()}
            if newer != self.password.text:
                told.update(user=self.login.text, password=newer)
        return {**told, **{name: value.text for name, value in (self.url or {"parameters": {}})["parameters"].items()}}

    def may_be_refused(self) -> bool:
        """Whether something cannot be followed, or is of a kind that AtlasDB itself may read in several ways."""
        of_url = self.url["parameters"] if self.url else {}
        parameters = [*(self.parameters if self.properties is None else self.properties).items(), *of_url.items()]
        texts = [self.login, self.password, self.database, self.prefix, self.namespace, self.newer_password]
        texts += [value for name, value in parameters if name not in ("ssl", "ApplicationName")]
        name = (self.namespace or self.database).text
        return (
            self.port[0] != "5432"
            and self.port[0][:1] == "0"
            or any(text and not text.is_clear for text in texts)
            or any(name in HARMFUL or (name == "options" and "geqo" not in value.text) for name, value in parameters)
            or (name != self.database.text and not self.may_differ)
            or not name.replace("-", "").replace("_", "").isalnum()
        )


def _address(host: str, port: int | None) -> str:
    return host if port is None else f"{host}:{port}"


def _flow(parameters: dict) -> str:
    return f"{{{', '.join(f'{name}: {value.yaml}' for name, value in parameters.items())}}}"


def _lines(block: dict, indent: int) -> str:
    return "".join(f"{' ' * indent}{key}: {value}\n" for key, value in block.items() if value is not None)


SERVICES = st.builds(
    Service,
    version=st.sampled_from(["0.500.0", "0.905.0"]),
    hosts=st.lists(HOST, max_size=2),
    last_host=st.sampled_from(["db-3", "[::1]"]),
    port=PORTS,
    login=NAMES,
    password=NAMES,
    database=NAMES,
    parameters=PARAMETERS,
    properties=st.none() | st.builds(lambda login, more: {**login, **more}, LOGINS, PARAMETERS),
    url=st.none()
    | st.fixed_dictionaries(
        {
            "hosts": st.lists(HOST, min_size=1, max_size=2),
            "database": st.sampled_from(["orders", "a b/c"]),
            "parameters": st.builds(lambda login, more: {**login, **more}, st.just({}) | LOGINS, PARAMETERS),
        }
    ),
    prefix=st.none() | spelt("pre_", "no"),
    namespace=st.none() | st.none() | NAMES,
    may_differ=st.none() | plain("true", "True", "on"),
    newer_password=st.none() | NAMES,
    idle=st.fixed_dictionaries({block: st.sampled_from(names) for block, names in OF_NO_MATTER.items()}),
)


def _servers(kvs: dict) -> list:
    """Pairs out of ``hosts``, which have a port of their own where they differ."""
    pairs = [each.rpartition(":") if "]:" in each or each.count(":") == 1 else (each, "", "") for each in kvs["hosts"]]
    return [(host.strip("[]"), int(port or kvs["port"])) for host, _colon, port in pairs]


@given(SERVICES)
def test_a_service_on_postgresql_is_read_as_atlasdb_reads_it_or_refused(service):
    config = read_config(service.install(), service.runtime(), version=service.version)
    event("refused" if config.problems else "read")
    if config.problems:
        assert service.may_be_refused(), config.problems
        return
    kvs = config.kvs
    assert service.answer() == {
        "servers": _servers(kvs),
        "database": kvs["database"],
        "search_path": kvs.get("search_path"),
        "login": (kvs["service_user"], kvs["password"]),
        "table_prefix": kvs["table_prefix"],
        "namespace": config.namespace,
        "sslmode": kvs.get("sslmode"),
    }
    assert kvs["user"] == kvs["service_user"]
