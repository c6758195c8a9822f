# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the names of the options of a node's Java processes.

These options may override where the configuration file puts the timestamps. Only names leave the node: a value may be a
password.
"""

from __future__ import annotations

import re
import shlex

from .procfs import Processes

ELSEWHERE = {
    "hikaricp.configurationFile": "search_path",
    "jdk.net.hosts.file": "hosts",
    "socksProxyHost": "hosts",
    "sun.net.spi.nameservice": "hosts",
}
"""Java options that redirect connections to a key-value service, each with the ``kvs`` option that names the target.

They configure all database connection pools, override host name resolution, or set a proxy. ``sun.net.spi.nameservice``
is the prefix of several options.
"""

# In Dropwizard, `dw.PATH` overrides the file's value at PATH; a service may use another prefix. The excluded blocks are
# Dropwizard's own, and none contains AtlasDB.
_MATTERING = re.compile(
    r"dw\.(?!(?:server|logging|metrics|admin|health)\b)|.*\b(?:keyValueService|timelockRuntime)\b|"
    + "|".join(re.escape(name) + r"\b" for name in ELSEWHERE),
    re.DOTALL,
)
VARIABLES = ("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
_FILE = re.compile(r"(@|-XX:VMOptionsFile=)(.+)", re.DOTALL)


def java_options(processes: Processes, pids: list[int]) -> list[str]:
    """The names of the relevant options of ``pids``, from command lines, environments and the files that these name."""
    return sorted({name for pid in pids for name in _options_of(processes, pid) if _MATTERING.match(name)})


def options_in(text: str) -> list[str]:
    """The names of the relevant options in a command line, which may be a shell's."""
    return sorted(set(filter(_MATTERING.match, re.findall(r"""(?<![\w-])-D([^\s="']+)""", text))))


DETOUR = re.compile(r"(https?\.p|socksP)roxyHost|java\.net\.useSystemProxies|jdk\.net\.hosts\.file|sun\.net\.spi\.")


def routing_options(processes: Processes, pids: list[int]) -> list[str]:
    """The names of the options by which ``pids`` may take another route to a server than other programs do."""
    return sorted({name for pid in pids for name in _options_of(processes, pid) if DETOUR.match(name)})


def _options_of(processes: Processes, pid: int) -> set[str]:
    environment = processes.environment(pid)
    words = processes.command_line(pid)
    for variable in VARIABLES:
        words += _split(environment.get(variable, ""))
    files = set()
    for word in words:  # the loop appends the options from each file
        named = _FILE.match(word)
        if named and named[2] not in files:
            files.add(named[2])
            words += _split(processes.text_for(pid, named[2]), of_launcher=named[1] == "@")
    return {word[2:].partition("=")[0] for word in words if word.startswith("-D")}


def _split(text: str, of_launcher: bool = False) -> list[str]:
    """The single options in ``text``. Only the files of Java's launcher have comments, and escapes within quotes."""
    lexer = shlex.shlex(text, posix=True, punctuation_chars=False)
    lexer.whitespace_split = True
    lexer.commenters = "#" if of_launcher else ""
    lexer.escape = "\\" if of_launcher else ""
    lexer.escapedquotes = "\"'"
    try:
        return list(lexer)
    except ValueError:  # an unclosed quote
        return text.split()
