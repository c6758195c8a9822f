# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the names of the system properties (-D options) of a node's Java processes.

These options may override where the configuration file puts the timestamps. Only names leave the node: a value may be a
password.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable

from .procfs import Processes

REDIRECTING_OPTIONS = {
    "hikaricp.configurationFile": "search_path",
    "jdk.net.hosts.file": "hosts",
    "socksProxyHost": "hosts",
    "sun.net.spi.nameservice": "hosts",
}
"""Java options that redirect connections to a key-value service, each with the ``kvs`` option that names the target.

They configure all database connection pools, override host name resolution, or set a proxy. ``sun.net.spi.nameservice``
is the prefix of several options.
"""

_ATLASDB_KEYS = (
    "keyValueService", "namespace", "leader", "lock", "timestamp", "timelock", "timelockRuntime", "initializeAsync",
    "enableNonstandardAndPossiblyErrorProneTopologyAllowDifferentKvsAndTimelockNamespaces", "dataKeyValueService",
    "transactionKeyValueService",
)  # fmt: skip
"""The keys of AtlasDB's blocks that bear on a run. Only the controller knows where in the file those blocks stand."""

# In Dropwizard, `dw.PATH` overrides the file's value at PATH; a service may use another prefix. The excluded blocks are
# Dropwizard's own, and count only with a key of AtlasDB below them.
_RELEVANT_OPTION = re.compile(
    r"dw\.(?!(?:server|logging|metrics|admin|health)(?:[.\[]|\Z))|"
    + rf"(?:.*\.)?\s*(?:{'|'.join(_ATLASDB_KEYS)})\s*(?:[.\[]|\Z)|"
    + "|".join(re.escape(name) + r"\b" for name in REDIRECTING_OPTIONS),
    re.DOTALL,
)
OPTION_VARIABLES = ("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
_OPTIONS_FILE = re.compile(r"(@|-XX:VMOptionsFile=)(.+)", re.DOTALL)


def list_config_override_options(processes: Processes, pids: list[int]) -> list[str]:
    """Return the names of the processes' Java -D options that may override AtlasDB's configuration or redirect it.

    They are read from command lines, environments and the files that these name.
    """
    return sorted(
        {name for pid in pids for name in _read_property_names(processes, pid) if _RELEVANT_OPTION.match(name)}
    )


def parse_config_override_options(text: str) -> list[str]:
    """Return the names of a command line's Java -D options that may override AtlasDB's configuration or redirect it.

    The command line may be a shell's.
    """
    return sorted(set(filter(_RELEVANT_OPTION.match, re.findall(r"""(?<![\w-])-D([^\s="']+)""", text))))


ROUTING_OPTION = re.compile(
    r"(https?\.p|socksP)roxyHost|java\.net\.useSystemProxies|jdk\.net\.hosts\.file|sun\.net\.spi\."
)


def list_proxy_and_dns_options(processes: Processes, pids: list[int]) -> list[str]:
    """Return the names of the processes' Java options that set a proxy or change how host names are resolved."""
    return sorted({name for pid in pids for name in _read_property_names(processes, pid) if ROUTING_OPTION.match(name)})


_PREFERS_IPV6 = re.compile(r"-Djava\.net\.preferIPv6Addresses=(?i:true|system)")


def may_prefer_ipv6(processes: Processes, pids: Iterable[int]) -> bool:
    """Return whether a Java option of the processes may put a name's IPv6 addresses before its IPv4 addresses."""
    return any(_PREFERS_IPV6.fullmatch(word) for pid in pids for word in _read_options(processes, pid))


def overrides_tls_stores(processes: Processes, pids: list[int]) -> bool:
    """Return whether a Java option of the processes replaces the path of a key store or trust store in their file."""
    return any(name.endswith("StorePath") for pid in pids for name in _read_property_names(processes, pid))


_AGENT_PORT = re.compile(
    r"(?:-Dcom\.sun\.management\.jmxremote\.[\w.]*port=|-javaagent:[^=]*=(?:.*port=|[\w.]+:)?|.*jdwp.*address=(?:.*:)?)"
    r"(\d{1,5})\b"
)


def list_agent_ports(processes: Processes, pids: list[int]) -> set[int]:
    """Return the ports of JMX, a debugger and other agents. They answer before the application has begun to load."""
    return {int(port[1]) for pid in pids for port in map(_AGENT_PORT.match, _read_options(processes, pid)) if port}


def _read_property_names(processes: Processes, pid: int) -> set[str]:
    return {word[2:].partition("=")[0] for word in _read_options(processes, pid) if word.startswith("-D")}


def _read_options(processes: Processes, pid: int) -> list[str]:
    environment = processes.environment(pid)
    words = processes.command_line(pid)
    for variable in OPTION_VARIABLES:
        words += _split_options(environment.get(variable, ""))
    files = set()
    for word in words:  # the loop appends the options from each file
        named = _OPTIONS_FILE.match(word)
        if named and named[2] not in files:
            files.add(named[2])
            words += _split_options(processes.text_for(pid, named[2]), is_argfile=named[1] == "@")
    return words


def _split_options(text: str, is_argfile: bool = False) -> list[str]:
    """Split ``text`` into single Java options, honouring quotes.

    Only the launcher's @-files (``is_argfile``) have comments, and escapes in quotes.
    """
    lexer = shlex.shlex(text, posix=True, punctuation_chars=False)
    lexer.whitespace_split = True
    lexer.commenters = "#" if is_argfile else ""
    lexer.escape = "\\" if is_argfile else ""
    lexer.escapedquotes = "\"'"
    try:
        return list(lexer)
    except ValueError:  # an unclosed quote
        return text.split()
