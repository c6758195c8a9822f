# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores and certificates are judged as the client's own library judges them.

STORE_SEED and STORE_DRAWS choose other mutations, and more of them.
"""

from __future__ import annotations

import collections
import os
import random
import subprocess
from urllib.parse import urlsplit

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import NOTE, REFUSAL, UNCHECKED
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands import program
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.as_service import ExecutionContext
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.tls.client_ssl import read_tls_stores
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.tls.store_files import LocalTlsStoreFiles
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.client import TimeLock

from support.node_parts.in_process import ask_without_fork
from support.tls import store_samples
from support.tls.client_library import client_library
from support.tls.store_samples import AUTHORITY, CURVE, LEAF, certify, edits_of, mutated
from support.tls.tls_parts import serve

__all__ = ["serve"]

pytestmark = pytest.mark.long("draws")

SEED, DRAWS = int(os.environ.get("STORE_SEED", "1")), int(os.environ.get("STORE_DRAWS", "400"))


@pytest.fixture(scope="module")
def library(tmp_path_factory):
    with client_library(tmp_path_factory.mktemp("library")) as ask:
        yield ask


@pytest.fixture(scope="module")
def samples(tmp_path_factory):
    return store_samples.samples(tmp_path_factory.mktemp("samples"))


@pytest.fixture
def compare(library, tmp_path, monkeypatch):
    """Gives each of some named samples to both, and returns the unchecked. One that they differ on is kept."""
    monkeypatch.setenv("KEY_STORE_PASSWORD", "")  # which the reading sets
    monkeypatch.setattr(program, "ask", ask_without_fork)
    (tmp_path / "none.pem").touch()

    def verdict(settings):
        ours = read_tls_stores(
            {"trustStorePath": str(tmp_path / "none.pem"), **settings},
            LocalTlsStoreFiles(ExecutionContext(None, None, None)),
        )
        java = library(settings)
        kinds = {finding.kind for finding in ours.findings}
        # What another release of the library or of Java loads is only a warning on a node.
        notes = [one for one in ours.findings if one.kind == NOTE]
        if REFUSAL in kinds or any(one.sure_since or "ASCII" in one.found for one in notes):
            return "refused" if java.error else f"Java loads it: {ours.findings[0].found.replace(str(tmp_path), '')}"
        if UNCHECKED in kinds:
            return UNCHECKED
        if java.error:
            return f"Java refuses it: {java.error[:200]}"
        is_same = (set(ours.trust.certificates), len(ours.keys)) == (java.trusted, java.keys)
        return "loaded" if is_same else f"Java finds {len(java.trusted)} certificates and {java.keys} keys"

    def all_of(named):
        counts, differences, known, unchecked = collections.Counter(), [], {}, []
        for number, (name, sample) in enumerate(named):
            said = known[repr(sample)] = known.get(repr(sample)) or verdict(sample.written(tmp_path))
            counts[said] += 1
            if said == UNCHECKED:
                unchecked.append(sample)
            elif said not in ("loaded", "refused"):
                (tmp_path / f"{number}-{sample.name}").write_bytes(sample.content)
                differences.append(f"{tmp_path}/{number}-{sample.name} ({name}, {list(sample.settings)}): {said}")
        print({said: counts[said] for said in ("loaded", "refused", UNCHECKED)})
        assert not differences, "\n".join(differences)
        assert min(counts["loaded"], counts["refused"]) > counts.total() / 10, counts
        return unchecked

    return all_of


def test_stores_as_people_leave_them_are_loaded_or_refused_as_by_the_client(samples, compare):
    """A file counts once, whatever its settings. CRLF makes about one PKCS12 file in 300 look like BER, by its salt."""
    edited = [
        (f"sample {number}, {name}", sample._replace(content=edit(sample.content)))
        for number, sample in enumerate(samples)
        for name, edit in edits_of(sample).items()
    ]
    files = {sample.content for _name, sample in edited}
    assert len({sample.content for sample in compare(edited)}) <= len(files) / 200


def test_mutated_stores_are_loaded_or_refused_as_by_the_client_and_few_are_not_checked(
    samples, library, compare, tmp_path
):
    chance = random.Random(SEED)
    sound = [(number, one) for number, one in enumerate(samples) if not library(one.written(tmp_path)).error]

    def draw():
        number, sample = chance.choice(sound)
        name, edit = chance.choice(list(edits_of(sample).items())) if chance.random() < 0.2 else ("mutated", bytes)
        return f"sample {number}, {name}", sample._replace(content=edit(mutated(sample.content, chance)))

    assert len(compare(draw() for _draw in range(DRAWS))) <= DRAWS / 40


@pytest.mark.parametrize("kind", ["PEM", "PUPPET"])
@pytest.mark.parametrize("store", ["trustStore", "keyStore"])
def test_a_folder_is_loaded_or_refused_as_by_the_client(samples, library, tmp_path, store, kind):
    content = next(sample.content for sample in samples if sample.store == store)
    layouts = (
        "", "a.pem", "a.pem .hidden=words", "a.pem README=words", "a.pem old/a.pem", "a.pem b.pem=", "certs",
        "certs/a.pem", "certs/a.pem private_keys/a.pem", "certs/b.pem private_keys/a.pem", "private_keys/a.key",
        "certs/a.pem private_keys/a.pem private_keys/README=words",
    )  # fmt: skip
    for number, layout in enumerate(layouts):
        folder = tmp_path / str(number)
        folder.mkdir()
        for name, is_other, other in (file.partition("=") for file in layout.split()):
            (folder / name).parent.mkdir(exist_ok=True)
            (folder / name).write_bytes(other.encode() if is_other else content)
        settings = {"trustStorePath": samples[0].written(tmp_path)["trustStorePath"]}
        settings |= {f"{store}Path": str(folder), f"{store}Type": kind}
        kinds = [
            finding.kind
            for finding in read_tls_stores(settings, LocalTlsStoreFiles(ExecutionContext(None, None, None))).findings
        ]
        assert kinds == ([REFUSAL] if library(settings).error else []), layout


ROOT, OWN = {"key": CURVE, "more": AUTHORITY}, {"key": CURVE, "more": LEAF}
VERSION_1 = "-x509v1" if b"-x509v1" in subprocess.run(["openssl", "req", "-help"], capture_output=True).stderr else ""
EXPIRED = {"is_expired": True}
CHAINS = {
    "an authority without keyUsage": (True, [ROOT, OWN], 0),
    "an intermediate alone is trusted": (True, [ROOT, ROOT, OWN], 1),
    "the server's own is trusted": (True, [ROOT, OWN], 1),
    "self-signed, and trusted": (True, [OWN], 0),
    "self-signed, trusted and expired": (True, [OWN | EXPIRED], 0),
    "an authority of version 1": (True, [ROOT | {"more": VERSION_1}, OWN], 0),
    "basicConstraints that are not critical": (True, [ROOT | {"more": "-addext basicConstraints=CA:TRUE"}, OWN], 0),
    "an expired authority": (True, [ROOT | EXPIRED, OWN], 0),
    "an expired intermediate that is trusted": (True, [ROOT, ROOT | EXPIRED, OWN], 1),
    "SHA-1": (True, [ROOT, OWN | {"more": f"{LEAF} -sha1"}], 0),
    "RSA of 1024 bits": (True, [ROOT | {"key": "rsa:1024"}, OWN], 0),
    "an authority that has signed itself with MD5": (True, [{"key": "rsa:1024", "more": f"{AUTHORITY} -md5"}, OWN], 0),
    "a server that is an authority": (True, [ROOT, OWN | {"more": LEAF.replace("FALSE", "TRUE")}], 0),
    "an expired server": (False, [ROOT, OWN | EXPIRED], 0),
    "an expired intermediate": (False, [ROOT, ROOT | EXPIRED, OWN], 0),
    "MD5": (False, [ROOT | {"key": "rsa:1024"}, OWN | {"more": f"{LEAF} -md5"}], 0),
    "an authority with 512 bits": (False, [ROOT | {"key": "rsa:512"}, OWN], 0),
    "an intermediate on a curve of 192 bits": (False, [ROOT, ROOT | {"key": CURVE.replace("256", "192")}, OWN], 0),
    "an authority that says that it is none": (False, [OWN, OWN], 0),
    "an intermediate that is no authority": (False, [ROOT, OWN, OWN], 0),
    "only for clients": (False, [ROOT, OWN | {"more": f"{LEAF} -addext extendedKeyUsage=clientAuth"}], 0),
    "another address": (False, [ROOT, OWN | {"more": LEAF.replace("127.0.0.1", "127.0.0.2")}], 0),
}
"""Whether Java accepts it; the chain from its root to the server; and which one of that is trusted."""


@pytest.mark.parametrize("name", CHAINS)
def test_the_controller_accepts_the_certificates_that_the_client_accepts(library, serve, tmp_path, name):
    is_accepted, chain, trusted = CHAINS[name]
    for number, one in enumerate(chain):
        certify(tmp_path, str(number), by=str(number - 1) if number else "", **one)
    shown, ca_path = tmp_path / "shown.pem", str(tmp_path / f"{trusted}.pem")
    shown.write_bytes(b"".join((tmp_path / f"{number}.pem").read_bytes() for number in reversed(range(len(chain)))))
    url = serve((shown, tmp_path / f"{len(chain) - 1}.key"))

    error = library({"trustStorePath": ca_path, "host": "127.0.0.1", "port": urlsplit(url).port}).error
    assert (error is None) == is_accepted, error
    if is_accepted:
        assert TimeLock([url], ca_path=ca_path).namespaces() == ["orders"]
        return
    with pytest.raises(Refusal) as refused:
        TimeLock([url], ca_path=ca_path).namespaces()
    assert refused.value.code == "timelock-tls"
