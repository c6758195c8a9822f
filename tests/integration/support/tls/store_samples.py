# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores that keytool and openssl make, and what editors, Windows, copying and chance make of them."""

from __future__ import annotations

import base64
import codecs
import random
import re
import shlex
import subprocess
from pathlib import Path
from typing import NamedTuple

from support.tls.tls_parts import STORE_PASSWORD, keytool

BLOCK = re.compile(rb"(-----BEGIN [A-Z0-9 ]+-----\n)([A-Za-z0-9+/=\n]+)(-----END [A-Z0-9 ]+-----\n)")
AUTHORITY = "-addext basicConstraints=critical,CA:TRUE"
LEAF = "-addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1"
CURVE = "ec -pkeyopt ec_paramgen_curve:P-256"
FEW_ROUNDS = [f"-J-Dkeystore.pkcs12.{what}IterationCount=2" for what in ("keyPbe", "certPbe", "mac")]
OPEN = ("-J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE", "-J-Dkeystore.pkcs12.macAlgorithm=NONE")


class Sample(NamedTuple):
    """A ``store``, which is trustStore or keyStore, with its file's name and the other keys of sslConfiguration."""

    store: str
    name: str
    content: bytes
    settings: dict

    def written(self, folder: Path) -> dict:
        """Its sslConfiguration."""
        (folder / self.name).write_bytes(self.content)
        return {f"{self.store}Path": str(folder / self.name), **self.settings}


def openssl(folder: Path, line: str) -> bytes:
    done = subprocess.run(["openssl", *shlex.split(line)], cwd=folder, capture_output=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def certify(folder: Path, name: str, key: str, more: str = "", by: str = "", is_expired: bool = False) -> None:
    """Make NAME.pem and NAME.key, with no extension but those of ``more`` and the identifiers of the keys."""
    signer = f"-CA {by}.pem -CAkey {by}.key" if by else ""
    request = f"req -config /dev/null -nodes -newkey {key} -keyout {name}.key -subj /O=Example/CN={name} {more}"
    if not is_expired:
        openssl(folder, f"{request} -x509 -set_serial 4711 {signer} -out {name}.pem")
        return
    openssl(folder, f"{request} -out {name}.csr")
    signer = signer or f"-key {name}.key"
    openssl(folder, f"x509 -req -in {name}.csr -copy_extensions copy -days -1 {signer} -out {name}.pem")


def samples(folder: Path) -> list[Sample]:
    """Not all of them are right: people hand such files to the client too."""
    certify(folder, "root", "rsa:2048", f"{AUTHORITY} -addext keyUsage=critical,keyCertSign")
    certify(folder, "middle", "rsa:1024", AUTHORITY, by="root")
    certify(folder, "node", "rsa:1024", f"{LEAF} -addext extendedKeyUsage=critical,clientAuth", by="middle")
    certify(folder, "curve", CURVE, LEAF, by="root")
    certify(folder, "edwards", "ed25519")
    certify(folder, "explicit", f"{CURVE} -pkeyopt ec_param_enc:explicit", AUTHORITY, by="root")
    (folder / "issuers.pem").write_bytes(_joined(folder, "middle.pem root.pem"))
    return [*_pem_trust_stores(folder), *_pem_key_stores(folder), *_binary_stores(folder)]


def _joined(folder: Path, names: str) -> bytes:
    return b"".join((folder / name).read_bytes() for name in names.split())


def _pem_trust_stores(folder: Path) -> list[Sample]:
    files = ("root.pem", "issuers.pem", "curve.pem edwards.pem root.pem", "explicit.pem", "root.pem root.key")
    lines = (
        "x509 -in root.pem -text",
        "x509 -in root.pem -subject -issuer",
        "x509 -in root.pem -outform DER",
        "x509 -in root.pem -trustout",
        "x509 -in root.pem -addtrust serverAuth",
        "crl2pkcs7 -nocrl -certfile issuers.pem",
        "crl2pkcs7 -nocrl -certfile issuers.pem -outform DER",
    )
    contents = [*(_joined(folder, names) for names in files), *(openssl(folder, line) for line in lines)]
    return [Sample("trustStore", "trust.pem", content, {}) for content in contents]


def _pem_key_stores(folder: Path) -> list[Sample]:
    lock = f"-passout pass:{STORE_PASSWORD}"
    openssl(folder, "rsa -in node.key -traditional -out old.key")
    openssl(folder, f"rsa -in node.key -traditional -aes128 {lock} -out old-locked.key")
    openssl(folder, f"pkcs8 -topk8 -in node.key {lock} -out locked.key")
    files = (
        "node.key node.pem", "node.pem node.key", "old.key node.pem", "node.key node.pem issuers.pem",
        "node.pem middle.pem old.key", "node.key issuers.pem node.pem", "node.key node.pem root.pem",
        "curve.key curve.pem", "node.key curve.pem", "locked.key node.pem", "old-locked.key node.pem",
    )  # fmt: skip
    found = [Sample("keyStore", "key.pem", _joined(folder, names), {}) for names in files]
    others = ({"keyStorePassword": STORE_PASSWORD}, {"keyStoreKeyAlias": "KEY.pem"}, {"keyStoreKeyAlias": "node"})
    return found + [found[0]._replace(settings=settings) for settings in others]


def _binary_stores(folder: Path) -> list[Sample]:
    def exported(options: str, password: str = STORE_PASSWORD) -> bytes:
        return openssl(folder, f"pkcs12 -export -iter 2 -passout pass:{password} {options}")

    def by_keytool(name: str, *arguments) -> bytes:
        keytool(*arguments, "-keystore", folder / name, "-storepass", STORE_PASSWORD, "-noprompt", *FEW_ROUNDS)
        return (folder / name).read_bytes()

    node = "-inkey node.key -in node.pem"
    (folder / "node.p12").write_bytes(exported(f"{node} -certfile issuers.pem -name node"))
    add = ("-importcert", "-file", folder / "root.pem")
    copy = ("-importkeystore", "-srckeystore", folder / "node.p12", "-srcstorepass", STORE_PASSWORD)
    trust = [
        by_keytool("trust.jks", *add, "-storetype", "JKS"),
        by_keytool("trust.p12", *add),
        by_keytool("open.p12", *add, *OPEN),
        exported("-nokeys -in issuers.pem"),
        exported("-nokeys -in issuers.pem -certpbe NONE"),
        exported(f"{node} -certpbe NONE"),
    ]
    named = [
        (folder / "node.p12").read_bytes(),
        by_keytool("key.jks", *copy, "-deststoretype", "JKS"),
        by_keytool("key.p12", *copy),
    ]
    options = (
        "",
        "-legacy",
        "-certpbe NONE",
        "-keypbe NONE",
        "-keypbe AES-192-CBC",
        "-macalg md5",
        "-macalg sha512",
        "-nomac",
    )
    unnamed = [exported(f"{node} {more}") for more in options] + [exported("-inkey curve.key -in curve.pem")]
    right = {"keyStorePassword": STORE_PASSWORD}
    others = (
        right | {"keyStoreKeyAlias": "Node"}, right | {"keyStoreKeyAlias": "1"}, right | {"keyStoreType": "PKCS12"},
        {"keyStorePassword": "another"}, {"keyStoreType": "PKCS12"}, {},
    )  # fmt: skip
    return [
        *(Sample("trustStore", "trust.jks", content, {}) for content in (*trust, named[1])),
        *(Sample("trustStore", "trust.p12", content, {"trustStoreType": "PKCS12"}) for content in trust[::2]),
        *(Sample("keyStore", "key.jks", content, right) for content in (*named, *unnamed)),
        *(Sample("keyStore", "key.jks", content, more) for content in (*named[:2], unnamed[0]) for more in others),
        Sample("keyStore", "key.p12", exported(f"{node} -certpbe NONE", ""), {"keyStoreType": "PKCS12"}),
        Sample("keyStore", "key.p12", exported(node, "pässword"), {"keyStorePassword": "pässword"}),
    ]


def _lines_of(width: int):
    def rewrap(block: re.Match) -> bytes:
        text = block[2].replace(b"\n", b"")
        return block[1] + b"".join(text[at : at + width] + b"\n" for at in range(0, len(text), width)) + block[3]

    return lambda content: BLOCK.sub(rewrap, content)


ANY_FILE = {
    "as it is": lambda content: content,
    "a line break at its end": lambda content: content + b"\n",
    "CRLF": lambda content: content.replace(b"\n", b"\r\n"),
    "a byte order mark": lambda content: codecs.BOM_UTF8 + content,
    "saved as UTF-8": lambda content: content.decode("utf-8", "replace").encode(),
    "in Base64": base64.encodebytes,
    "twice": lambda content: content * 2,
    "zeros at its end": lambda content: content + bytes(7),
    "without its last byte": lambda content: content[:-1],
    "empty": lambda content: b"",
}
TEXT = {
    "CR": lambda content: content.replace(b"\n", b"\r"),
    "CR CR LF": lambda content: content.replace(b"\n", b"\r\r\n"),
    "UTF-16": lambda content: content.decode("latin-1").encode("utf-16"),
    "a byte order mark and a comment": lambda content: codecs.BOM_UTF8 + b"# ours\n" + content,
    "a byte order mark in each block": lambda content: content.replace(b"-----BEGIN", codecs.BOM_UTF8 + b"-----BEGIN"),
    "Ctrl-Z at its end": lambda content: content + b"\x1a",
    "joined": lambda content: content.replace(b"-----\n-----", b"----------"),
    "indented": lambda content: re.sub(rb"(?m)^(?=.)", b"  ", content),
    "later blocks indented": lambda content: re.sub(rb"(?s)(?<=-\n)-----BEGIN.*", _indented, content),
    "blanks at the ends of lines": lambda content: content.replace(b"\n", b" \n"),
    "blanks that do not break": lambda content: content.replace(b" ", "\N{NO-BREAK SPACE}".encode()),
    "empty lines": lambda content: content.replace(b"\n", b"\n\n"),
    "on one line": lambda content: content.replace(b"\n", b""),
    "blanks for line breaks": lambda content: content.replace(b"\n", b" "),
    "escaped line breaks": lambda content: content.replace(b"\n", b"\\n"),
    "in quotes": lambda content: b'"' + content.strip() + b'"',
    "quoted in a mail": lambda content: re.sub(rb"(?m)^", b"> ", content),
    "typographic dashes": lambda content: content.replace(b"--", "\N{EM DASH}".encode()),
    "without padding": lambda content: content.replace(b"=", b""),
    "lines of 76": _lines_of(76),
    "one long line": _lines_of(9999),
    "a title": lambda content: b"Our authority\n=============\n" + content,
    "a title with dashes": lambda content: b"Our authority\n-------------\n" + content,
    "the start of YAML": lambda content: b"---\n" + content,
    "numbered as s_client does": lambda content: content.replace(b"-----BEGIN", b"0 s:CN = ours\n-----BEGIN"),
    "a prompt at its end": lambda content: content + b"ops@node:~$ ",
    "the first certificate twice": lambda content: re.sub(
        rb"(?s)-----BEGIN CERT.*?E-----\n(?=-|\Z)", _twice, content, count=1
    ),
    "only blanks": lambda content: b" \n",
}


def _indented(found: re.Match) -> bytes:
    return TEXT["indented"](found[0])


def _twice(found: re.Match) -> bytes:
    return found[0] * 2


def edits_of(sample: Sample) -> dict:
    return ANY_FILE | TEXT if b"-----BEGIN" in sample.content else ANY_FILE


def mutated(content: bytes, chance: random.Random) -> bytes:
    """One byte or one line is changed. In PEM, that byte is often one of the DER, which leaves the Base64 right."""
    blocks = list(BLOCK.finditer(content))
    if blocks and chance.random() < 0.5:
        block = chance.choice(blocks)
        inside = base64.encodebytes(mutated(base64.b64decode(block[2] + b"=="), chance))
        return content[: block.start(2)] + inside + content[block.end(2) :]
    if blocks and chance.random() < 0.3:
        lines = content.splitlines(keepends=True)
        at = chance.randrange(len(lines))
        return b"".join([*lines[:at], lines[at] * chance.choice((0, 2)), *lines[at + 1 :]])
    if not content:
        return content
    # Most of what is not a key or a signature is near an end.
    near = min(len(content), chance.choice((60, 300, len(content))))
    at = chance.choice((chance.randrange(near), len(content) - 1 - chance.randrange(near)))
    before, byte, after = content[:at], content[at], content[at + 1 :]
    flipped, foreign = bytes([byte ^ 1 << chance.randrange(8)]), bytes([chance.choice(b"\0\t\n\r -0=A\x80\xff")])
    changes = (flipped, flipped, flipped, bytes([chance.randrange(256)]), foreign, foreign + bytes([byte]), b"")
    return before if chance.random() < 0.08 else before + chance.choice(changes) + after
