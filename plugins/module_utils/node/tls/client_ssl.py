# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an AtlasDB client makes of its ``sslConfiguration``: whom it trusts, and which keys it can show.

Sources: SslConfiguration, SslSocketFactories and KeyStores of conjure-java-runtime, and runs of its release 7.45.0,
which AtlasDB 0.905.0 has. What another release of the library or of Java loads is no sure failure.
"""

from __future__ import annotations

import base64
import contextlib
import os
import re
import shlex
import shutil
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from ...findings import NOTE, REFUSAL, UNCHECKED, Finding, FindingKind
from ...tls.der import Damaged, NotUnderstood
from ..commands import program
from . import java_pem
from .java_stores import Bag, Jks, Pkcs12, binary_store, certificate_in, own_certificate
from .store_files import StoreFiles, Unseen

STORE_CODE = "config-tls-missing"

_OPENSSL_SECONDS = 10
_PASSWORD_VARIABLE = "KEY_STORE_PASSWORD"
_PRINTED_BLOCK = re.compile(r"^-----BEGIN ([A-Z ]+)-----$([^-]*)", re.MULTILINE)

_COPY = "Copy it there again, as a binary file."
_PLAIN_CERTIFICATES = (
    "Keep only certificates in it, in ASCII and each on lines of its own, as openssl x509 prints them."
    " Or move that file away."
)
_PLAIN_KEY = (
    "Put an RSA key there in PEM, not encrypted, in ASCII with the line ends of Unix. Its certificate comes before"
    " those of its issuers, each once. Or use a key store in PKCS12."
)
_EXPORT = "Make it anew by keytool, or by openssl pkcs12 -export with its default ciphers."


class Trust(NamedTuple):
    """The certificates in DER that the client finds in its trust store.

    ``lacks`` and ``do`` are the words for a server that none of them vouches for. ``hides`` says whether the store has
    certificates that the client does not find.
    """

    certificates: list[bytes]
    lacks: str
    do: str
    hides: bool = False


class _Key(NamedTuple):
    """A key in PEM with its certificates. ``pem`` is None if the password does not open it, and "" without them."""

    alias: str
    pem: str | None


@dataclass
class ClientSsl:
    """``keys`` are in PEM, each with its certificates. ``trust`` or ``keys`` is None where ``findings`` say why."""

    trust: Trust | None = None
    keys: list[str] | None = field(default=None, repr=False)
    findings: list[Finding] = field(default_factory=list)


class _Unusable(Exception):
    def __init__(self, kind: FindingKind, found: str, do: str = ""):
        super().__init__(found)
        self.finding = Finding(STORE_CODE, found, do, kind)


def read_stores(ssl: dict[str, str], files: StoreFiles) -> ClientSsl:
    """Read the stores that ``ssl`` names, by AtlasDB's keys."""
    read = ClientSsl()
    trust, keys = _TrustStore(ssl, files, read.findings), _KeyStore(ssl, files, read.findings)
    with trust.reading():
        read.trust = trust.read()
    with keys.reading():
        read.keys = keys.read()
    return read


class _Store:
    """A store that sslConfiguration names, with the keys that begin with ``prefix``."""

    prefix: str
    what: str

    def __init__(self, ssl: dict[str, str], files: StoreFiles, findings: list[Finding]):
        said = {key: value for key, value in ssl.items() if value and key.startswith(self.prefix)}
        self._said = {key[len(self.prefix) :]: value for key, value in said.items()}
        self._seen, self._findings = files, findings
        self._path = self._said.get("Path", "")
        by_name = "PEM" if self._path.rstrip("/").endswith(("key", "pem", "cer", "crt")) else "JKS"
        self._type = self._said.get("Type", by_name).upper()
        self._name = f"the {self.what} {self._path}"

    @contextlib.contextmanager
    def reading(self) -> Iterator[None]:
        """Note why the block could not read the store."""
        try:
            yield
        except _Unusable as error:
            self._findings.append(error.finding)
        except Unseen as error:
            self._findings.append(Finding(STORE_CODE, str(error), kind=UNCHECKED))
        except Damaged as error:
            self._findings.append(Finding(STORE_CODE, f"{self._name} {error}", _COPY))
        except NotUnderstood:
            self._findings.append(Finding(STORE_CODE, f"{self._name}, whose encoding only Java reads", kind=UNCHECKED))

    def _require_known(self) -> None:
        hidden = [self.prefix + key for key, value in self._said.items() if "${" in value]
        if hidden:
            raise _Unusable(UNCHECKED, f"the {self.what}, since only the service can resolve its {hidden[0]}")
        if not os.path.isabs(self._path) and not self._seen.knows_folder:
            raise _Unusable(UNCHECKED, f"{self._name}, since it is not known in which folder the service starts")

    @contextlib.contextmanager
    def _judging(self, path: str, do: str) -> Iterator[None]:
        """Name the file that the block finds damaged, and the remedy."""
        try:
            yield
        except Damaged as error:
            raise _Unusable(REFUSAL, f"{path} {error}, so the client cannot load its {self.what}", do) from None

    def _binary(self) -> Jks | Pkcs12:
        as_pem = f"If it is PEM, set {self.prefix}Type: PEM in timelock_client_ssl. Else copy it there again."
        if self._seen.is_folder(self._path):
            raise _Unusable(REFUSAL, f"{self._name} is a folder, and the client reads it as {self._type}", as_pem)
        content = self._content(self._path)
        store = binary_store(content)
        if store is None and not content:
            raise _Unusable(REFUSAL, f"{self._name} is empty", "Copy it there again.")
        if store is None:
            found = f"{self._name} is neither JKS nor PKCS12, and the client reads it as {self._type}"
            raise _Unusable(REFUSAL, found, as_pem)
        return store

    def _files(self, path: str) -> list[str]:
        """The file ``path``, or all in that folder that is not hidden."""
        if not self._seen.is_folder(path):
            return [path]
        try:
            return [os.path.join(path, name) for name in sorted(self._seen.names(path)) if not name.startswith(".")]
        except OSError as error:
            raise self._unreadable(path, error) from None

    def _folder_of_puppet(self, name: str) -> str:
        path = os.path.join(self._path, name)
        if not self._seen.is_folder(path):
            self._content(path)  # which says so if it is missing, or out of reach
            found = f"{path} is no folder, and the client needs one for its {self.what} of the type PUPPET"
            raise _Unusable(REFUSAL, found, f"Correct {self.prefix}Path or {self.prefix}Type in timelock_client_ssl.")
        return path

    def _content(self, path: str) -> bytes:
        try:
            content = self._seen.content(path)
        except OSError as error:
            raise self._unreadable(path, error) from None
        if content is None:
            found = f"{os.path.abspath(path)} does not exist, and the client needs it for its {self.what}"
            raise _Unusable(REFUSAL, found, f"Put it there, or correct {self.prefix}Path in timelock_client_ssl.")
        if len(content) == self._seen.largest:
            raise _Unusable(UNCHECKED, f"{path}, which is too large for a {self.what}")
        return content

    def _unreadable(self, path: str, error: OSError) -> _Unusable:
        path = os.path.abspath(path)
        if not isinstance(error, PermissionError):
            found = f"{path} is no file that can be read, and the client needs it for its {self.what}"
            return _Unusable(REFUSAL, found, f"Move it away, or correct {self.prefix}Path in timelock_client_ssl.")
        if self._seen.user is None:
            return _Unusable(UNCHECKED, f"{path}, which Ansible's login cannot read")
        found = f"{path} cannot be read by the service, which runs as the user {self._seen.user}"
        return _Unusable(REFUSAL, found, f"Let that user read it: namei -l {shlex.quote(path)} shows the modes.")


class _TrustStore(_Store):
    prefix, what = "trustStore", "trust store"

    def read(self) -> Trust:
        self._require_known()
        if self._type in ("PEM", "PUPPET"):
            return self._of_pem(self._folder_of_puppet("certs") if self._type == "PUPPET" else self._path)
        store, path = self._binary(), os.path.abspath(self._path)
        if isinstance(store, Pkcs12) and store.hides and store.is_of_java():
            return self._locked(store, path)
        if isinstance(store, Pkcs12) and (store.hides or (store.unmarked and not store.trusted)):
            return self._unmarked(store, path)
        add = f"keytool -importcert -noprompt -alias timelock-ca -file AUTHORITY.pem -keystore {shlex.quote(path)}"
        return Trust(store.trusted, self._lacks(), f"Add that authority {self._seen.where}: {add}")

    def _lacks(self) -> str:
        return f"{self._name} lacks the authority of its certificate"

    def _unused_name(self, path: str, ending: str) -> str:
        stem = os.path.splitext(path)[0]
        return f"{stem}-plain.{ending}" if self._seen.exists(f"{stem}.{ending}") else f"{stem}.{ending}"

    def _unmarked(self, store: Pkcs12, path: str) -> Trust:
        """keytool would copy nothing from such a store, with or without its password."""
        new = self._unused_name(path, "pem")
        seen = f"only {len(store.trusted)} of its certificates" if store.trusted else "no certificate in it"
        encrypted = "are encrypted, while the client opens it without a password, and as a rule " if store.hides else ""
        legacy = " (OpenSSL 3 needs -legacy for an old store)" if store.hides else ""
        return Trust(
            store.trusted,
            f"{self._name} is PKCS12 that keytool has not made, and the client finds {seen}: they {encrypted}lack"
            " Java's trust attribute",
            f"Set trustStorePath in timelock_client_ssl to {new}, with no trustStoreType, and make that"
            f" {self._seen.where}{legacy}: {shlex.join(['openssl', 'pkcs12', '-nokeys', '-in', path, '-out', new])}",
            hides=True,
        )

    def _locked(self, store: Pkcs12, path: str) -> Trust:
        """A trust store is opened without a password, and keytool's default since Java 9 then shows nothing."""
        new = self._unused_name(path, "jks")
        convert = ["-srckeystore", path, "-srcstoretype", "PKCS12", "-destkeystore", new, "-deststoretype", "JKS"]
        seen = f"only {len(store.trusted)} of its certificates" if store.trusted else "no certificate in it"
        return Trust(
            store.trusted,
            f"{self._name} is PKCS12, which the client opens without a password, and so finds {seen}",
            f"Set trustStorePath in timelock_client_ssl to {new}, and make that {self._seen.where}, with the store's"
            f" password: {shlex.join(['keytool', '-importkeystore', *convert])}",
            hides=True,
        )

    def _of_pem(self, path: str) -> Trust:
        certificates, passed_over = [], []
        for file in self._files(path):
            content = self._content(file)
            with self._judging(file, _PLAIN_CERTIFICATES):
                found = self._certificates(file, content)
            certificates += found
            if len(found) < content.count(java_pem.BEGIN):
                passed_over.append(file)
        if not passed_over:
            return Trust(certificates, self._lacks(), f"Add that authority to {path} {self._seen.where}, in PEM.")
        lacks = f"{self._lacks()}, or has it in {passed_over[0]} where the client passes it over"
        return Trust(certificates, lacks, "Have that authority there, with nothing before BEGIN on its line.")

    def _certificates(self, path: str, content: bytes) -> list[bytes]:
        try:
            return [one.encoded for one in java_pem.trusted_certificates(content)]
        except Damaged:
            if binary_store(content) is None:
                raise
        found = f"{path} is a store of Java, and the client reads it as PEM"
        raise _Unusable(REFUSAL, found, "Name it in trustStorePath, with trustStoreType: JKS.")


class _KeyStore(_Store):
    prefix, what = "keyStore", "key store"

    def read(self) -> list[str]:
        if not self._path:
            return []
        self._require_known()
        keys = self._of_pem() if self._type in ("PEM", "PUPPET") else self._of_binary()
        chosen = [key for key in keys if self._is_chosen(key.alias)]
        self._require_alias([key.alias for key in keys if key.pem != ""])
        for key in chosen:
            if key.pem is None:
                path = os.path.abspath(self._path)
                change = shlex.join(["keytool", "-keypasswd", "-alias", key.alias, "-keystore", path])
                found = f"the key {key.alias} in {self._name} has another password than the store"
                raise _Unusable(REFUSAL, found, f"Give it the store's password {self._seen.where}: {change}")
        return [key.pem for key in chosen if key.pem]

    def _is_chosen(self, alias: str) -> bool:
        return self._said.get("KeyAlias", alias).lower() == alias.lower()

    def _require_alias(self, aliases: list[str]) -> None:
        if "KeyAlias" in self._said and not any(map(self._is_chosen, aliases)):
            others = f"but {', '.join(aliases)}" if aliases else "nor any other with a certificate"
            found = f"{self._name} has no key {self._said['KeyAlias'].lower()}, {others}"
            raise _Unusable(REFUSAL, found, "Correct keyStoreKeyAlias in timelock_client_ssl.")

    def _of_binary(self) -> list[_Key]:
        store, password = self._binary(), self._said.get("Password", "")
        if not password and (self._type == "JKS" or (isinstance(store, Jks) and store.keys)):
            raise self._wrong_password()
        if isinstance(store, Pkcs12):
            return self._of_pkcs12(store, password) if password or store.keys else []
        if password and not store.has_password(password):
            raise self._wrong_password()
        opened = [(key, key.opened(password)) for key in store.keys]
        return [
            _Key(key.alias, None if plain is None else _pem([("PRIVATE KEY", plain)], key.chain))
            for key, plain in opened
        ]

    def _wrong_password(self) -> _Unusable:
        if "Password" not in self._said:
            found = f"{self._name} has no keyStorePassword to open a key with"
            return _Unusable(REFUSAL, found, "Add keyStorePassword to timelock_client_ssl, from a vault.")
        found = f"keyStorePassword is not the password of {self._name}, or that file is damaged"
        return _Unusable(REFUSAL, found, "Correct keyStorePassword in timelock_client_ssl.")

    def _of_pkcs12(self, store: Pkcs12, password: str) -> list[_Key]:
        """Without a password Java checks no MAC and reads no encrypted certificate, but it tries to open the keys."""
        with self._judging(self._path, _EXPORT):
            if password and not store.has_password(password):
                raise self._wrong_password()
            store.require_ciphers_of_java()
        if not re.fullmatch("[ -~]*", password):
            found = f"the password of {self._name} is not ASCII, and Java 17 opens no PKCS12 with such a one"
            self._findings.append(Finding(STORE_CODE, found, "Give the store a password in ASCII.", NOTE))
        if store.has_plain_key and not store.keys:
            found = f"the key in {self._name} is not encrypted, and Java passes over such a key"
            self._findings.append(Finding(STORE_CODE, found, _EXPORT, NOTE))
            return []
        if store.keys:
            self._require_alias([key.alias or "" for key in store.keys])
        plain, certificates = _bags_in(self._by_openssl(store, password))
        if len(plain) != len(store.keys):
            raise NotUnderstood
        certificates = certificates if password else store.unmarked
        for one in certificates:
            certificate_in(one.content)
        keys = []
        for key, content in zip(store.keys, plain):
            own = own_certificate(key, certificates)
            issuers = [one.content for one in certificates if one is not own and one.key_id is None]
            keys.append(_Key(key.alias or "", _pem([("PRIVATE KEY", content)], [own.content, *issuers]) if own else ""))
        return keys

    def _by_openssl(self, store: Pkcs12, password: str) -> str:
        """Python has no ciphers. Java 8 encrypts with one that OpenSSL 3 has only among its legacy."""
        command = ["openssl", "pkcs12", "-nodes", "-nomacver", "-passin", f"env:{_PASSWORD_VARIABLE}"]
        for more in ([], ["-legacy"]):
            with contextlib.suppress(OSError), self._seen.for_a_program(self._path) as path, _exported(password):
                answer = program.ask([*command, "-in", path, *more], _OPENSSL_SECONDS)
                if answer.status == 0:
                    return answer.output
                if "cipherfinal error" in answer.words and len(store.keys) == 1:
                    raise self._wrong_password()
        if not password and shutil.which("openssl") is None and not store.has_password(""):
            raise self._wrong_password()
        is_right = "the password is right, and " if password and store.has_mac else ""
        raise _Unusable(UNCHECKED, f"whether TimeLock takes the key in {self._name}: {is_right}no openssl opens it")

    def _of_pem(self) -> list[_Key]:
        if self._type == "PEM":
            keys = [_Key(os.path.basename(file), self._pem_key(file, file)) for file in self._files(self._path)]
        else:
            of_keys, of_chains = self._folder_of_puppet("private_keys"), self._folder_of_puppet("certs")
            keys = [
                _Key(name[: -len(".pem")], self._pem_key(os.path.join(of_keys, name), os.path.join(of_chains, name)))
                for name in map(os.path.basename, self._files(of_keys))
                if name.endswith(".pem")
            ]
        if keys and self._said.get("Password"):
            # Until January 2020 the library required one (conjure-java-runtime, pull request 1411).
            found = f"{self._name} is PEM, and has a keyStorePassword, which only clients from before 2020 accept"
            do = "Remove keyStorePassword from timelock_client_ssl."
            self._findings.append(Finding(STORE_CODE, found, do, NOTE, sure_since="0.905.0"))
        return keys

    def _pem_key(self, of_key: str, of_chain: str) -> str:
        with self._judging(of_key, _PLAIN_KEY):
            key = java_pem.key_of(self._content(of_key))
        with self._judging(of_chain, _PLAIN_KEY):
            return _pem([key], [one.encoded for one in java_pem.chain_of(self._content(of_chain))])


@contextlib.contextmanager
def _exported(password: str) -> Iterator[None]:
    os.environ[_PASSWORD_VARIABLE] = password
    try:
        yield
    finally:
        del os.environ[_PASSWORD_VARIABLE]


def _bags_in(printed: str) -> tuple[list[bytes], list[Bag]]:
    """The keys and the certificates in what ``openssl pkcs12`` prints, in the order of the store."""

    def attribute(bag: str, name: str) -> str:
        found = re.search(rf"^ +{name}: (.*)$", bag, re.MULTILINE)
        return found[1] if found else ""

    keys, certificates = [], []
    for bag in printed.split("Bag Attributes"):
        for label, text in _PRINTED_BLOCK.findall(bag):
            if label == "CERTIFICATE":
                key_id = bytes.fromhex(attribute(bag, "localKeyID")) or None
                certificates.append(Bag(base64.b64decode(text), attribute(bag, "friendlyName"), key_id))
            else:
                keys.append(base64.b64decode(text))
    return keys, certificates


def _pem(key: list[tuple[str, bytes]], chain: list[bytes]) -> str:
    return "".join(
        f"-----BEGIN {label}-----\n{base64.encodebytes(body).decode()}-----END {label}-----\n"
        for label, body in (*key, *(("CERTIFICATE", one) for one in chain))
    )
