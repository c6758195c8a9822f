# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the read-only shell script that a preflight check runs in a pod, and parses its output on the controller."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from typing import NamedTuple

from ...findings import UNCHECKED, Finding
from ...node.processes.java import ROUTING_OPTION
from ...node.tls.client_ssl import ClientTlsStores
from ...node.tls.reach import ROUTE_FINDING_CODE
from .handshake import TLS_ABORT_ALERT, RelayedHandshake
from .pod_files import MAX_FILE_BYTES, FileTree, PathEntry

PRINT_ALL, PRINT_CERTIFICATES, PRINT_NOTHING = "everything", "certificates", "nothing"
"""How much of a trust store's or key store's content the script may print."""

SERVER_TIMEOUT_SECONDS = 8

_KEYSTORE_MAGIC_GLOBS = ("feedfeed*", "30??020103*", "3081??020103*", "3082????020103*", "3083??????020103*")
_PRIVATE_KEY_MARKERS = (b"PRIVATE KEY".hex(), "2b060104012a0211", "2b060104012a0213", "2a864886f70d010c0a010[125]")
"""Hexadecimal patterns: how JKS and PKCS12 files begin, and what marks a private key in PEM, JKS, JCEKS and PKCS12."""

_SHELL_FUNCTIONS = rf"""
export LC_ALL=C
for tool in cat dd head id ls od tr; do command -v $tool >/dev/null || {{ echo "lacks $tool"; echo end; exit; }}; done
echo "user $(id -u)"
hex() {{ od -An -v -tx1 | tr -d ' \n'; }}
tell() {{ echo "$1 $(printf %s "$2" | hex) $3"; }}
show() {{
  [ $2 = {PRINT_NOTHING} ] && {{ tell withheld "$1"; return; }}
  content=$(head -c {MAX_FILE_BYTES} "$root$1" | hex)
  [ -z "$content" ] && [ -s "$root$1" ] && {{ tell unknown "$1"; return; }}
  [ $2 = {PRINT_CERTIFICATES} ] && case $content in
    {"|".join(f"*{mark}*" for mark in _PRIVATE_KEY_MARKERS)}) tell withheld "$1"; return;;
    ""|{"|".join(_KEYSTORE_MAGIC_GLOBS)}|*{b"BEGIN CERTIFICATE".hex()}*) ;;
    *) tell withheld "$1"; return;;
  esac
  tell file "$1" "$content"
}}
look() {{
  if [ ! -e "$root$1" ]; then
    case $(ls -d "$root$1" 2>&1) in
      "$root$1") tell unknown "$1";; *denied) tell denied "$1";; *) tell missing "$1";;
    esac
  elif [ ! -r "$root$1" ]; then tell denied "$1"
  elif [ -f "$root$1" ]; then show "$1" $2
  elif [ -d "$root$1" ] && [ $3 != 0 ]; then
    tell folder "$1"
    for one in "$root$1"/*; do
      if [ -e "$one" ] || [ -L "$one" ]; then look "${{one#"$root"}}" $2 $(($3 - 1)); fi
    done
  else tell irregular "$1"; fi
}}
store() {{
  [ -d "$root/." ] || return
  look "$1" $2 2
  above=$1
  while [ ! -e "$root$above/." ] && [ ! -e "$root$above" ]; do above=${{above%/*}}; done
  if [ -w "$root${{above:-/}}" ]; then tell writable "$1"; fi
}}
greet() {{
  if command -v bash >/dev/null && command -v timeout >/dev/null; then
    tell bash "$1" "$({{ timeout {SERVER_TIMEOUT_SECONDS} bash -c 'trap "" PIPE; exec 3<>"/dev/tcp/$0/$1" || exit
      exec 2>/dev/null; printf connected; printf "$2" >&3; dd bs=1 count=1 <&3; printf "$3" >&3; exec cat <&3
      ' "$2" $3 "$4" "$farewell" 2>&1; printf %03d $?; }} | hex)"
  elif command -v nc >/dev/null; then
    tell nc "$1" "$({{ {{ printf "$4"; sleep 2; printf "$farewell"; }} | nc -w {SERVER_TIMEOUT_SECONDS} "$2" $3 2>&1
      printf %03d $?; }} | hex)"
  else echo "lacks bash or nc"; fi
}}
for option in $(cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | tr '\0' '\n' |
  grep -oE -e '-D({ROUTING_OPTION.pattern})' 2>/dev/null); do echo "detour ${{option#-D}}"; done
"""

_DNS_ERROR_PATTERN = re.compile(r"not known|name resolution|bad address|No address associated|not resolve")
_CONNECT_ERROR_PATTERN = re.compile(r"Connection refused|No route to host|\w+ is unreachable|[Tt]imed out")
_TIMEOUT_EXIT_CODES = (124, 143)
_OPEN_ROUTE_ADVICE = (
    "Let the pods resolve and reach these addresses (see their NetworkPolicies), or correct timelock_server_urls."
)


def build_preflight_script(
    stores: Mapping[str, str], handshakes: Mapping[str, RelayedHandshake], root: str = ""
) -> str:
    """Return the shell script that reads the TLS ``stores`` in a pod, and relays the ``handshakes`` to the servers.

    ``stores`` has what may be printed of each path. The service's files are below ``root``, a word of the shell.
    """
    calls = [["store", path, level] for path, level in stores.items()]
    calls += [
        ["greet", url, handshake.host, str(handshake.port), _escape_for_printf(handshake.request)]
        for url, handshake in handshakes.items()
    ]
    variables = f"root={root}; farewell='{_escape_for_printf(TLS_ABORT_ALERT)}'"
    return "\n".join([variables, _SHELL_FUNCTIONS, *map(shlex.join, calls), "echo end"])


def _escape_for_printf(data: bytes) -> str:
    return "".join(f"\\{byte:03o}" for byte in data)


class PodConnectionAttempt(NamedTuple):
    """A pod's attempt to relay a ``handshake`` to a server: the ``tool`` used, its ``output`` and exit ``status``."""

    handshake: RelayedHandshake
    tool: str
    output: bytes
    status: int

    def find_failure(self, stores: ClientTlsStores) -> Finding | None:
        """Return the finding on the network route or on TLS that this connection attempt shows, or None.

        Only known error messages count against the route: any other failure may be the tool's.
        """
        text = self.output.decode(errors="replace")
        if self.tool == "bash" and text.startswith("connected"):
            return self.handshake.check_server_answer(self.output[len("connected") :], stores)
        if self.tool == "nc" and (text.startswith(("\x15", "\x16", "HTTP")) or not (text or self.status)):
            return self.handshake.check_server_answer(self.output, stores)
        if _DNS_ERROR_PATTERN.search(text):
            found = "the name does not resolve in the pod"
        elif error := _CONNECT_ERROR_PATTERN.search(text):
            found = f"no connection from the pod ({error[0]})"
        elif not text and self.status in (_TIMEOUT_EXIT_CODES if self.tool == "bash" else (1,)):
            found = f"no connection from the pod within {SERVER_TIMEOUT_SECONDS} s"
        else:
            return Finding(ROUTE_FINDING_CODE, f"TimeLock's port: the pod's {self.tool} cannot test it", kind=UNCHECKED)
        return Finding(ROUTE_FINDING_CODE, found, _OPEN_ROUTE_ADVICE)


class PreflightOutput(NamedTuple):
    """The parsed output of the preflight script: the TLS files that it found, and its connection attempts.

    ``writable`` are the trust and key stores that the script's ``user`` may change.
    """

    entries: FileTree
    writable: list[str]
    attempts: dict[str, PodConnectionAttempt]
    routing_options: list[str]
    user: int | None
    missing_tool: str


def parse_script_output(output: str, handshakes: Mapping[str, RelayedHandshake]) -> PreflightOutput | None:
    """Parse the preflight script's output, skipping foreign lines. Return None if the script did not finish."""
    lines = output.splitlines()
    pairs = [line.partition(" ")[::2] for line in lines]
    user = next((int(rest) for tag, rest in pairs if tag == "user" and rest.isdigit()), None)
    missing_tool = next((rest for tag, rest in pairs if tag == "lacks"), "")
    parsed = PreflightOutput({}, [], {}, [rest for tag, rest in pairs if tag == "detour"], user, missing_tool)
    for match in filter(
        None, (re.fullmatch(r"([a-z]+) ((?:[0-9a-f]{2})+) ((?:[0-9a-f]{2})*)", line) for line in lines)
    ):
        kind, name, content = match[1], bytes.fromhex(match[2]).decode(errors="replace"), bytes.fromhex(match[3])
        if kind in ("bash", "nc"):
            parsed.attempts[name] = PodConnectionAttempt(handshakes[name], kind, content[:-3], int(content[-3:]))
        elif kind == "writable":
            parsed.writable.append(name)
        else:
            parsed.entries[name] = PathEntry(kind, content)
    return parsed if "end" in lines else None
