# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The environment variables that a printed command needs, so that a new shell gives Ansible the same settings."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from ansible import constants
from ansible.plugins import loader

from ..inventory.internal_variables import COLLECTION
from ..kubernetes_binding import VARIABLE, describe_contexts
from .public_values import is_public_setting

_FOR_THE_EYE = re.compile(r"CALLBACK|COLOR|COW|DIFF_|DISPLAY_|SHOW_|VERBOS|WARNING|EDITOR|PAGER|GALAXY|ENCRYPT|^_")
"""Matches the variables that change only what a run shows, or are for Ansible's other programs."""
_OF_TAGS = ("TAGS_RUN", "TAGS_SKIP")
"""The command has these settings as options, since not every selection fits its playbook."""
_NO_SETTINGS = {"ANSIBLE_CONFIG": "path", "KUBECONFIG": "pathspec", VARIABLE: "pathspec"}
_LOADED_AT_START = ("inventory", "vars", "cache")
_LOADED_BY_TASKS = (
    (loader.shell_loader, "sh"), (loader.connection_loader, "ssh"), (loader.become_loader, "sudo"),
    (loader.become_loader, "su"),
)  # fmt: skip
_IN_A_PATH = re.compile(r"\$\{?(?!(?:HOME|USER|PWD)\b)([A-Za-z_]\w*)")


class Variable(NamedTuple):
    """A variable of the call's environment."""

    name: str
    value: str
    is_public: bool


def find_variables(playbook_folders: Sequence[str]) -> list[Variable]:
    """Return the variables that have changed a setting of this run, sorted by name.

    Paths are extended by the collections and plugins that Ansible has found in the ``playbook_folders``.
    """
    given = dict(os.environ)
    if "ANSIBLE_SSH_AGENT" in given:  # Ansible overwrites it with a socket that ends with the run
        given["ANSIBLE_SSH_AGENT"] = constants.SSH_AGENT
    given.update(_extend_paths(playbook_folders))
    if contexts := describe_contexts():
        given[VARIABLE] = contexts
    settings = constants.config.get_configuration_definitions()
    of_tags = _types_of({name: settings[name] for name in _OF_TAGS})
    given = {name: value for name, value in given.items() if name not in of_tags and not _FOR_THE_EYE.search(name)}
    types = _find_types(given)
    return [
        Variable(name, value, is_public_setting(name, value, types.get(name)))
        for name, value in sorted(given.items())
        if name in types or name.startswith("ANSIBLE_")
    ]


def _find_types(given: Mapping[str, str]) -> dict[str, str]:
    """Return the type of each variable that Ansible reads, as its definitions of settings have it."""
    config = constants.config
    types = {**dict.fromkeys(_read_names_in_paths(), "str"), **_types_of(config.get_configuration_definitions())}
    types.update(_NO_SETTINGS)
    of_python = given.get("PYTHONPATH", "").split(os.pathsep)
    if COLLECTION in {Path(folder, "ansible_collections/atlasdb/timelock").resolve() for folder in of_python}:
        types["PYTHONPATH"] = "pathspec"
    for kind in _LOADED_AT_START:
        for options in config.get_configuration_definitions(kind).values():
            types = {**_types_of(options), **types}
    # Which of these are loaded depends on the process, and all processes of a run must print the same command.
    for plugins, name in _LOADED_BY_TASKS:
        if any(variable.startswith("ANSIBLE_") and variable not in types for variable in given):
            plugins.get(name, class_only=True)
            types = {**_types_of(config.get_configuration_definitions(plugins.type, name)), **types}
    return types


def _types_of(settings: Mapping[str, Any]) -> dict[str, str]:
    return {
        source["name"]: setting.get("type") or "str"
        for setting in settings.values()
        for source in setting.get("env") or ()
    }


def _read_names_in_paths() -> list[str]:
    """Return the variables that Ansible expands in its configuration file, as in ``inventory = $STAGE/hosts``."""
    try:
        text = Path(constants.CONFIG_FILE or os.devnull).read_text(encoding="utf-8", errors="replace")
    except OSError:
        return []
    return _IN_A_PATH.findall(re.sub(r"(?m)^\s*[#;].*", "", text))


def _extend_paths(playbook_folders: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield each search path that has a folder beside a playbook, such as ``collections``, with that folder first."""
    for name, setting in constants.config.get_configuration_definitions().items():
        # Ansible looks for roles beside the playbook that has the play, which is the collection's.
        if setting.get("type") == "pathspec" and name != "DEFAULT_ROLES_PATH":
            variable = setting["env"][-1]["name"]
            subfolder = variable.removeprefix("ANSIBLE_").removesuffix("_PATH").lower()
            beside = [os.path.join(folder, subfolder) for folder in playbook_folders]
            if any(map(os.path.isdir, beside)):
                yield variable, os.pathsep.join(filter(os.path.isdir, [*beside, *getattr(constants, name)]))
