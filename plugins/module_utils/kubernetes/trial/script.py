# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a trial runs in a pod: a script for any shell, which only reads and prints. The controller judges."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from typing import NamedTuple

from ...findings import UNCHECKED, Finding
from ...node.processes.java import DETOUR
from ...node.tls.client_ssl import ClientSsl
from ...node.tls.reach import ROUTE_CODE
from .greeting import FAREWELL, Greeting
from .pod_files import LARGEST, Entry, Tree

EVERYTHING, CERTIFICATES, NOTHING = "everything", "certificates", "nothing"
"""What may be printed of a store."""

SERVER_SECONDS = 8

_BEGINS_A_STORE = ("feedfeed*", "30??020103*", "3081??020103*", "3082????020103*", "3083??????020103*")
_KEY_MARKS = (b"PRIVATE KEY".hex(), "2b060104012a0211", "2b060104012a0213", "2a864886f70d010c0a010[125]")
"""In hexadecimal: how JKS and PKCS12 begin, and what marks a key in PEM, JKS, JCEKS and PKCS12."""

_FUNCTIONS = rf"""
export LC_ALL=C
for tool in cat dd head id ls od tr; do command -v $tool >/dev/null || {{ echo "lacks $tool"; echo end; exit; }}; done
echo "user $(id -u)"
hex() {{ od -An -v -tx1 | tr -d ' \n'; }}
tell() {{ echo "$1 $(printf %s "$2" | hex) $3"; }}
show() {{
  [ $2 = {NOTHING} ] && {{ tell withheld "$1"; return; }}
  content=$(head -c {LARGEST} "$root$1" | hex)
  [ -z "$content" ] && [ -s "$root$1" ] && {{ tell unknown "$1"; return; }}
  [ $2 = {CERTIFICATES} ] && case $content in
    {"|".join(f"*{mark}*" for mark in _KEY_MARKS)}) tell withheld "$1"; return;;
    ""|{"|".join(_BEGINS_A_STORE)}|*{b"BEGIN CERTIFICATE".hex()}*) ;;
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
    tell bash "$1" "$({{ timeout {SERVER_SECONDS} bash -c 'trap "" PIPE; exec 3<>"/dev/tcp/$0/$1" || exit
      exec 2>/dev/null; printf connected; printf "$2" >&3; dd bs=1 count=1 <&3; printf "$3" >&3; exec cat <&3
      ' "$2" $3 "$4" "$farewell" 2>&1; printf %03d $?; }} | hex)"
  elif command -v nc >/dev/null; then
    tell nc "$1" "$({{ {{ printf "$4"; sleep 2; printf "$farewell"; }} | nc -w {SERVER_SECONDS} "$2" $3 2>&1
      printf %03d $?; }} | hex)"
  else echo "lacks bash or nc"; fi
}}
for option in $(cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | tr '\0' '\n' |
  grep -oE -e '-D({DETOUR.pattern})' 2>/dev/null); do echo "detour ${{option#-D}}"; done
"""

_NO_NAME = re.compile(r"not known|name resolution|bad address|No address associated|not resolve")
_NO_CONNECTION = re.compile(r"Connection refused|No route to host|\w+ is unreachable|[Tt]imed out")
_TIMED_OUT = (124, 143)
_OPEN_THE_ROUTE = (
    "Let the pods resolve and reach these addresses (see their NetworkPolicies), or correct timelock_server_urls."
)


def script(stores: Mapping[str, str], greetings: Mapping[str, Greeting], root: str = "") -> str:
    """``stores`` has what may be printed of each path. The service's files are below ``root``, a word of the shell."""
    calls = [["store", path, printed] for path, printed in stores.items()]
    calls += [["greet", url, one.host, str(one.port), _for_printf(one.opening)] for url, one in greetings.items()]
    variables = f"root={root}; farewell='{_for_printf(FAREWELL)}'"
    return "\n".join([variables, _FUNCTIONS, *map(shlex.join, calls), "echo end"])


def _for_printf(data: bytes) -> str:
    return "".join(f"\\{byte:03o}" for byte in data)


class Attempt(NamedTuple):
    """What the ``tool`` has ``printed``, which was to carry the ``greeting``, and its exit ``status``."""

    greeting: Greeting
    tool: str
    printed: bytes
    status: int

    def finding(self, stores: ClientSsl) -> Finding | None:
        """Only words that are known count against the route: any other failure may be the tool's."""
        words = self.printed.decode(errors="replace")
        if self.tool == "bash" and words.startswith("connected"):
            return self.greeting.judge(self.printed[len("connected") :], stores)
        if self.tool == "nc" and (words.startswith(("\x15", "\x16", "HTTP")) or not (words or self.status)):
            return self.greeting.judge(self.printed, stores)
        if _NO_NAME.search(words):
            found = "the name does not resolve in the pod"
        elif why := _NO_CONNECTION.search(words):
            found = f"no connection from the pod ({why[0]})"
        elif not words and self.status in (_TIMED_OUT if self.tool == "bash" else (1,)):
            found = f"no connection from the pod within {SERVER_SECONDS} s"
        else:
            return Finding(ROUTE_CODE, f"the route, since the pod's {self.tool} cannot try it", kind=UNCHECKED)
        return Finding(ROUTE_CODE, found, _OPEN_THE_ROUTE)


class Printed(NamedTuple):
    """What the script has found. The ``user`` may change the ``writable`` stores. The image ``lacks`` that tool."""

    entries: Tree
    writable: list[str]
    attempts: dict[str, Attempt]
    detours: list[str]
    user: int | None
    lacks: str


def printed_in(output: str, greetings: Mapping[str, Greeting]) -> Printed | None:
    """None unless the script has come to its end. Lines that are not its own are passed over."""
    lines = output.splitlines()
    said = [line.partition(" ")[::2] for line in lines]
    user = next((int(rest) for word, rest in said if word == "user" and rest.isdigit()), None)
    lacks = next((rest for word, rest in said if word == "lacks"), "")
    printed = Printed({}, [], {}, [rest for word, rest in said if word == "detour"], user, lacks)
    for told in filter(None, (re.fullmatch(r"([a-z]+) ((?:[0-9a-f]{2})+) ((?:[0-9a-f]{2})*)", one) for one in lines)):
        kind, name, content = told[1], bytes.fromhex(told[2]).decode(errors="replace"), bytes.fromhex(told[3])
        if kind in ("bash", "nc"):
            printed.attempts[name] = Attempt(greetings[name], kind, content[:-3], int(content[-3:]))
        elif kind == "writable":
            printed.writable.append(name)
        else:
            printed.entries[name] = Entry(kind, content)
    return printed if "end" in lines else None
