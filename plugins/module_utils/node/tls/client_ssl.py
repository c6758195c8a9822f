# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the trust store and the key store of an ``sslConfiguration`` as an AtlasDB client would, without Java.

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
from ...tls.der import RejectedByJava, UnsupportedFormat
from ..commands import program
from . import java_pem
from .java_stores import JksStore, Pkcs12Bag, Pkcs12Store, extract_certificate, find_key_certificate, parse_binary_store
from .store_files import FileContentUnknown, TlsStoreFiles

STORE_FINDING_CODE = "config-tls-missing"

_OPENSSL_TIMEOUT_SECONDS = 10
_PASSWORD_VARIABLE = "KEY_STORE_PASSWORD"
_PEM_BLOCK = re.compile(r"^-----BEGIN ([A-Z ]+)-----$([^-]*)", re.MULTILINE)

_RECOPY_ADVICE = "Copy the file to that path again, in binary mode."
_PEM_CERTIFICATE_ADVICE = (
    "Keep only certificates in the file, in ASCII and each on its own lines, as openssl x509 prints them."
    " Or move the file away."
)
_PEM_KEY_ADVICE = (
    "Use an unencrypted RSA key in PEM, in ASCII with Unix line endings. Put the key's certificate first, then each"
    " issuer's, once. Or use a key store in PKCS12."
)
_REEXPORT_ADVICE = "Create the store again with keytool, or with openssl pkcs12 -export with its default ciphers."


class TrustedCertificates(NamedTuple):
    """The certificates in DER that an AtlasDB client finds in its trust store.

    ``untrusted_message`` and ``advice`` are the texts for a server that none of them vouches for.
    ``has_hidden_certificates``: the store has certificates that the client does not find.
    """

    certificates: list[bytes]
    untrusted_message: str
    advice: str
    has_hidden_certificates: bool = False


class _ClientKey(NamedTuple):
    """A client's private key with its certificates, in PEM.

    ``pem`` is None if the password does not open the key, and empty if the key has no certificates.
    """

    alias: str
    pem: str | None


@dataclass
class ClientTlsStores:
    """The trusted certificates and the private keys that an AtlasDB client loads, with the problems found.

    ``keys`` are in PEM, each with its certificates. ``trust`` or ``keys`` is None where ``findings`` say why.
    """

    trust: TrustedCertificates | None = None
    keys: list[str] | None = field(default=None, repr=False)
    findings: list[Finding] = field(default_factory=list)


class _StoreLoadError(Exception):
    """A trust store or key store cannot be loaded or checked. ``finding`` reports why."""

    def __init__(self, kind: FindingKind, found: str, do: str = ""):
        super().__init__(found)
        self.finding = Finding(STORE_FINDING_CODE, found, do, kind)


def read_tls_stores(ssl: dict[str, str], files: TlsStoreFiles) -> ClientTlsStores:
    """Read the trust store and the key store that ``ssl``, an AtlasDB sslConfiguration, names."""
    stores = ClientTlsStores()
    trust, keys = _TrustStoreReader(ssl, files, stores.findings), _KeyStoreReader(ssl, files, stores.findings)
    with trust.report_errors():
        stores.trust = trust.read_certificates()
    with keys.report_errors():
        stores.keys = keys.read_keys()
    return stores


class _TlsStoreReader:
    """The base class of the readers of a TLS trust store and a key store.

    A store's settings in sslConfiguration begin with ``prefix``.
    """

    prefix: str
    label: str

    def __init__(self, ssl: dict[str, str], files: TlsStoreFiles, findings: list[Finding]):
        settings = {key: value for key, value in ssl.items() if value and key.startswith(self.prefix)}
        self._settings = {key[len(self.prefix) :]: value for key, value in settings.items()}
        self._store_files, self._findings = files, findings
        self._path = self._settings.get("Path", "")
        by_name = "PEM" if self._path.rstrip("/").endswith(("key", "pem", "cer", "crt")) else "JKS"
        self._type = self._settings.get("Type", by_name).upper()
        self._name = f"the {self.label} {self._path}"

    @contextlib.contextmanager
    def report_errors(self) -> Iterator[None]:
        """Turn an error in reading the trust store or key store within the ``with`` block into a finding."""
        try:
            yield
        except _StoreLoadError as error:
            self._findings.append(error.finding)
        except FileContentUnknown as error:
            self._findings.append(Finding(STORE_FINDING_CODE, str(error), kind=UNCHECKED))
        except RejectedByJava as error:
            self._findings.append(Finding(STORE_FINDING_CODE, f"{self._name} {error}", _RECOPY_ADVICE))
        except UnsupportedFormat:
            self._findings.append(
                Finding(STORE_FINDING_CODE, f"{self._name}, because only Java can read its encoding", kind=UNCHECKED)
            )

    def _require_resolvable_settings(self) -> None:
        hidden = [self.prefix + key for key, value in self._settings.items() if "${" in value]
        if hidden:
            raise _StoreLoadError(UNCHECKED, f"the {self.label}, since only the service can resolve its {hidden[0]}")
        if not os.path.isabs(self._path) and not self._store_files.knows_working_folder:
            raise _StoreLoadError(UNCHECKED, f"{self._name}, since the service's working directory is unknown")

    @contextlib.contextmanager
    def _refuse_if_damaged(self, path: str, do: str) -> Iterator[None]:
        """Turn a RejectedByJava error in the ``with`` block into a refusal that names the file and the remedy."""
        try:
            yield
        except RejectedByJava as error:
            raise _StoreLoadError(REFUSAL, f"{path} {error}, so the client cannot load its {self.label}", do) from None

    def _parse_binary_store(self) -> JksStore | Pkcs12Store:
        as_pem = f"If it is PEM, set {self.prefix}Type: PEM in timelock_client_ssl. Otherwise deploy the file again."
        if self._store_files.is_folder(self._path):
            raise _StoreLoadError(REFUSAL, f"{self._name} is a folder, but the client reads it as {self._type}", as_pem)
        content = self._read_file(self._path)
        store = parse_binary_store(content)
        if store is None and not content:
            raise _StoreLoadError(REFUSAL, f"{self._name} is empty", "Deploy the file again.")
        if store is None:
            found = f"{self._name} is neither JKS nor PKCS12, but the client reads it as {self._type}"
            raise _StoreLoadError(REFUSAL, found, as_pem)
        return store

    def _list_files(self, path: str) -> list[str]:
        """Return ``[path]`` for a file, or the paths of all that is not hidden in the folder ``path``."""
        if not self._store_files.is_folder(path):
            return [path]
        try:
            return [
                os.path.join(path, name)
                for name in sorted(self._store_files.list_folder(path))
                if not name.startswith(".")
            ]
        except OSError as error:
            raise self._build_unreadable_error(path, error) from None

    def _require_puppet_ssl_subfolder(self, name: str) -> str:
        path = os.path.join(self._path, name)
        if not self._store_files.is_folder(path):
            self._read_file(path)  # which says so if it is missing, or out of reach
            found = f"{path} is not a folder, but the client needs one for its {self.label} of the type PUPPET"
            raise _StoreLoadError(
                REFUSAL, found, f"Correct {self.prefix}Path or {self.prefix}Type in timelock_client_ssl."
            )
        return path

    def _read_file(self, path: str) -> bytes:
        try:
            content = self._store_files.read_file(path)
        except OSError as error:
            raise self._build_unreadable_error(path, error) from None
        if content is None:
            found = f"{os.path.abspath(path)} does not exist, but the client needs it for its {self.label}"
            raise _StoreLoadError(REFUSAL, found, f"Put it there, or correct {self.prefix}Path in timelock_client_ssl.")
        if len(content) == self._store_files.max_file_bytes:
            raise _StoreLoadError(UNCHECKED, f"{path}, which is too large for a {self.label}")
        return content

    def _build_unreadable_error(self, path: str, error: OSError) -> _StoreLoadError:
        path = os.path.abspath(path)
        if not isinstance(error, PermissionError):
            found = f"{path} is not a readable file, but the client needs it for its {self.label}"
            return _StoreLoadError(
                REFUSAL, found, f"Move it away, or correct {self.prefix}Path in timelock_client_ssl."
            )
        if self._store_files.user is None:
            return _StoreLoadError(UNCHECKED, f"{path}, which Ansible's user cannot read")
        found = f"{path} cannot be read by the service, which runs as the user {self._store_files.user}"
        return _StoreLoadError(REFUSAL, found, f"Let that user read it: namei -l {shlex.quote(path)} shows the modes.")


class _TrustStoreReader(_TlsStoreReader):
    prefix, label = "trustStore", "trust store"

    def read_certificates(self) -> TrustedCertificates:
        self._require_resolvable_settings()
        if self._type in ("PEM", "PUPPET"):
            return self._read_pem_store(
                self._require_puppet_ssl_subfolder("certs") if self._type == "PUPPET" else self._path
            )
        store, path = self._parse_binary_store(), os.path.abspath(self._path)
        if isinstance(store, Pkcs12Store) and store.has_encrypted_part and store.is_written_by_java():
            return self._explain_encrypted_pkcs12(store, path)
        if isinstance(store, Pkcs12Store) and (store.has_encrypted_part or (store.unmarked and not store.trusted)):
            return self._explain_non_java_pkcs12(store, path)
        add = f"keytool -importcert -noprompt -alias timelock-ca -file AUTHORITY.pem -keystore {shlex.quote(path)}"
        return TrustedCertificates(
            store.trusted, self._describe_missing_ca(), f"Import the CA {self._store_files.location_phrase}: {add}"
        )

    def _describe_missing_ca(self) -> str:
        return f"{self._name} lacks the CA that signed the server's certificate"

    def _suggest_file_name(self, path: str, ending: str) -> str:
        stem = os.path.splitext(path)[0]
        return f"{stem}-plain.{ending}" if self._store_files.exists(f"{stem}.{ending}") else f"{stem}.{ending}"

    def _explain_non_java_pkcs12(self, store: Pkcs12Store, path: str) -> TrustedCertificates:
        """Return what Java can read of a PKCS12 trust store that keytool did not make, with advice to use PEM.

        keytool would copy nothing from such a store, with or without its password.
        """
        new = self._suggest_file_name(path, "pem")
        visible = f"only {len(store.trusted)} of its certificates" if store.trusted else "no certificate in it"
        encrypted = "are encrypted (the client uses no password), and usually " if store.has_encrypted_part else ""
        legacy = " (OpenSSL 3 needs -legacy for an old store)" if store.has_encrypted_part else ""
        return TrustedCertificates(
            store.trusted,
            f"{self._name} is PKCS12 not made by keytool, so the client finds {visible}: its entries {encrypted}lack"
            " Java's trust attribute",
            f"Set trustStorePath in timelock_client_ssl to {new}, with no trustStoreType, and create that file"
            f" {self._store_files.location_phrase}{legacy}:"
            f" {shlex.join(['openssl', 'pkcs12', '-nokeys', '-in', path, '-out', new])}",
            has_hidden_certificates=True,
        )

    def _explain_encrypted_pkcs12(self, store: Pkcs12Store, path: str) -> TrustedCertificates:
        """Return what Java can read of an encrypted PKCS12 trust store made by keytool, with advice to use JKS.

        A trust store is opened without a password, and keytool's default since Java 9 then shows nothing.
        """
        new = self._suggest_file_name(path, "jks")
        convert = ["-srckeystore", path, "-srcstoretype", "PKCS12", "-destkeystore", new, "-deststoretype", "JKS"]
        visible = f"only {len(store.trusted)} of its certificates" if store.trusted else "no certificate in it"
        return TrustedCertificates(
            store.trusted,
            f"{self._name} is encrypted PKCS12. The client opens it without a password, and so finds {visible}",
            f"Set trustStorePath in timelock_client_ssl to {new}, and create it {self._store_files.location_phrase},"
            f" with the store's password: {shlex.join(['keytool', '-importkeystore', *convert])}",
            has_hidden_certificates=True,
        )

    def _read_pem_store(self, path: str) -> TrustedCertificates:
        certificates, passed_over = [], []
        for file in self._list_files(path):
            content = self._read_file(file)
            with self._refuse_if_damaged(file, _PEM_CERTIFICATE_ADVICE):
                found = self._parse_pem_certificates(file, content)
            certificates += found
            if len(found) < content.count(java_pem.BEGIN_CERTIFICATE):
                passed_over.append(file)
        if not passed_over:
            return TrustedCertificates(
                certificates,
                self._describe_missing_ca(),
                f"Add the CA's certificate to {path} {self._store_files.location_phrase}, in PEM.",
            )
        message = f"{self._describe_missing_ca()}, or has it in a part of {passed_over[0]} that the client skips"
        return TrustedCertificates(certificates, message, "Add the CA to it, with -----BEGIN at the start of a line.")

    def _parse_pem_certificates(self, path: str, content: bytes) -> list[bytes]:
        try:
            return [certificate.encoded for certificate in java_pem.parse_trusted_certificates(content)]
        except RejectedByJava:
            if parse_binary_store(content) is None:
                raise
        found = f"{path} is a binary Java store, but the client reads it as PEM"
        raise _StoreLoadError(REFUSAL, found, "Name that file in trustStorePath, with trustStoreType: JKS.")


class _KeyStoreReader(_TlsStoreReader):
    prefix, label = "keyStore", "key store"

    def read_keys(self) -> list[str]:
        if not self._path:
            return []
        self._require_resolvable_settings()
        keys = self._read_pem_keys() if self._type in ("PEM", "PUPPET") else self._read_binary_keys()
        chosen = [key for key in keys if self._matches_key_alias(key.alias)]
        self._require_alias([key.alias for key in keys if key.pem != ""])
        for key in chosen:
            if key.pem is None:
                path = os.path.abspath(self._path)
                change = shlex.join(["keytool", "-keypasswd", "-alias", key.alias, "-keystore", path])
                found = f"the key {key.alias} in {self._name} has a different password from the store"
                raise _StoreLoadError(
                    REFUSAL, found, f"Give the key the store's password {self._store_files.location_phrase}: {change}"
                )
        return [key.pem for key in chosen if key.pem]

    def _matches_key_alias(self, alias: str) -> bool:
        return self._settings.get("KeyAlias", alias).lower() == alias.lower()

    def _require_alias(self, aliases: list[str]) -> None:
        if "KeyAlias" in self._settings and not any(map(self._matches_key_alias, aliases)):
            others = f"only {', '.join(aliases)}" if aliases else "and no other key with a certificate"
            found = f"{self._name} has no key {self._settings['KeyAlias'].lower()}, {others}"
            raise _StoreLoadError(REFUSAL, found, "Correct keyStoreKeyAlias in timelock_client_ssl.")

    def _read_binary_keys(self) -> list[_ClientKey]:
        store, password = self._parse_binary_store(), self._settings.get("Password", "")
        if not password and (self._type == "JKS" or (isinstance(store, JksStore) and store.keys)):
            raise self._build_password_error()
        if isinstance(store, Pkcs12Store):
            return self._read_pkcs12_keys(store, password) if password or store.keys else []
        if password and not store.accepts_password(password):
            raise self._build_password_error()
        opened = [(key, key.decrypt(password)) for key in store.keys]
        return [
            _ClientKey(key.alias, None if plain is None else _format_pem([("PRIVATE KEY", plain)], key.chain))
            for key, plain in opened
        ]

    def _build_password_error(self) -> _StoreLoadError:
        if "Password" not in self._settings:
            found = f"{self._name} needs a password, but keyStorePassword is not set"
            return _StoreLoadError(REFUSAL, found, "Add keyStorePassword to timelock_client_ssl, from a vault.")
        found = f"keyStorePassword is not the password of {self._name}, or that file is damaged"
        return _StoreLoadError(REFUSAL, found, "Correct keyStorePassword in timelock_client_ssl.")

    def _read_pkcs12_keys(self, store: Pkcs12Store, password: str) -> list[_ClientKey]:
        """Return the private keys that Java would load from a PKCS12 key store, each with its certificates.

        Without a password Java checks no MAC and reads no encrypted certificate, but it tries to open the keys.
        """
        with self._refuse_if_damaged(self._path, _REEXPORT_ADVICE):
            if password and not store.accepts_password(password):
                raise self._build_password_error()
            store.require_ciphers_known_to_java()
        if not re.fullmatch("[ -~]*", password):
            found = f"the password of {self._name} is not ASCII, so Java 17 cannot open this PKCS12 file"
            self._findings.append(Finding(STORE_FINDING_CODE, found, "Give the store a password in ASCII.", NOTE))
        if store.has_plain_key and not store.keys:
            found = f"the key in {self._name} is not encrypted, so Java ignores it"
            self._findings.append(Finding(STORE_FINDING_CODE, found, _REEXPORT_ADVICE, NOTE))
            return []
        if store.keys:
            self._require_alias([key.alias or "" for key in store.keys])
        plain, certificates = _parse_openssl_output(self._decrypt_with_openssl(store, password))
        if len(plain) != len(store.keys):
            raise UnsupportedFormat
        certificates = certificates if password else store.unmarked
        for bag in certificates:
            extract_certificate(bag.content)
        keys = []
        for key, content in zip(store.keys, plain):
            own = find_key_certificate(key, certificates)
            issuers = [bag.content for bag in certificates if bag is not own and bag.key_id is None]
            keys.append(
                _ClientKey(
                    key.alias or "", _format_pem([("PRIVATE KEY", content)], [own.content, *issuers]) if own else ""
                )
            )
        return keys

    def _decrypt_with_openssl(self, store: Pkcs12Store, password: str) -> str:
        """Decrypt the PKCS12 key store with ``openssl pkcs12``, and return what that prints.

        Python has no ciphers. Java 8 encrypts with one that OpenSSL 3 has only among its legacy.
        """
        command = ["openssl", "pkcs12", "-nodes", "-nomacver", "-passin", f"env:{_PASSWORD_VARIABLE}"]
        for more in ([], ["-legacy"]):
            with contextlib.suppress(OSError), self._store_files.provide_real_path(
                self._path
            ) as path, _set_password_env_var(password):
                answer = program.ask([*command, "-in", path, *more], _OPENSSL_TIMEOUT_SECONDS)
                if answer.status == 0:
                    return answer.output
                if "cipherfinal error" in answer.words and len(store.keys) == 1:
                    raise self._build_password_error()
        if not password and shutil.which("openssl") is None and not store.accepts_password(""):
            raise self._build_password_error()
        is_right = "the password is right, but " if password and store.has_mac else ""
        raise _StoreLoadError(
            UNCHECKED, f"whether TimeLock accepts the key in {self._name}: {is_right}openssl is missing or fails on it"
        )

    def _read_pem_keys(self) -> list[_ClientKey]:
        if self._type == "PEM":
            keys = [
                _ClientKey(os.path.basename(file), self._read_key_and_chain(file, file))
                for file in self._list_files(self._path)
            ]
        else:
            key_dir, cert_dir = (
                self._require_puppet_ssl_subfolder("private_keys"),
                self._require_puppet_ssl_subfolder("certs"),
            )
            keys = [
                _ClientKey(
                    name[: -len(".pem")],
                    self._read_key_and_chain(os.path.join(key_dir, name), os.path.join(cert_dir, name)),
                )
                for name in map(os.path.basename, self._list_files(key_dir))
                if name.endswith(".pem")
            ]
        if keys and self._settings.get("Password"):
            # Until January 2020 the library required one (conjure-java-runtime, pull request 1411).
            found = f"{self._name} is PEM, and has a keyStorePassword, which only clients from before 2020 accept"
            do = "Remove keyStorePassword from timelock_client_ssl."
            self._findings.append(Finding(STORE_FINDING_CODE, found, do, NOTE, sure_since="0.905.0"))
        return keys

    def _read_key_and_chain(self, key_path: str, chain_path: str) -> str:
        with self._refuse_if_damaged(key_path, _PEM_KEY_ADVICE):
            key = java_pem.parse_private_key(self._read_file(key_path))
        with self._refuse_if_damaged(chain_path, _PEM_KEY_ADVICE):
            return _format_pem(
                [key], [cert.encoded for cert in java_pem.parse_certificate_chain(self._read_file(chain_path))]
            )


@contextlib.contextmanager
def _set_password_env_var(password: str) -> Iterator[None]:
    os.environ[_PASSWORD_VARIABLE] = password
    try:
        yield
    finally:
        del os.environ[_PASSWORD_VARIABLE]


def _parse_openssl_output(printed: str) -> tuple[list[bytes], list[Pkcs12Bag]]:
    """Return the keys and the certificates in the output of ``openssl pkcs12``, in the order of the store."""

    def get_attribute(bag: str, name: str) -> str:
        found = re.search(rf"^ +{name}: (.*)$", bag, re.MULTILINE)
        return found[1] if found else ""

    keys, certificates = [], []
    for bag in printed.split("Bag Attributes"):
        for label, text in _PEM_BLOCK.findall(bag):
            if label == "CERTIFICATE":
                key_id = bytes.fromhex(get_attribute(bag, "localKeyID")) or None
                certificates.append(Pkcs12Bag(base64.b64decode(text), get_attribute(bag, "friendlyName"), key_id))
            else:
                keys.append(base64.b64decode(text))
    return keys, certificates


def _format_pem(key: list[tuple[str, bytes]], chain: list[bytes]) -> str:
    return "".join(
        f"-----BEGIN {label}-----\n{base64.encodebytes(body).decode()}-----END {label}-----\n"
        for label, body in (*key, *(("CERTIFICATE", certificate) for certificate in chain))
    )
