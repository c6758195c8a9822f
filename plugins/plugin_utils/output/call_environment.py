# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the environment variables that a suggested command needs to give Ansible the same settings as this run."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from ansible import constants
from ansible.plugins import loader

from ..inventory.internal_variables import COLLECTION
from ..kubernetes_binding import CONTEXTS_VARIABLE, format_pinned_contexts_env_var
from .public_values import is_env_variable_safe_to_print

_IRRELEVANT_VARIABLE = re.compile(
    r"CALLBACK|COLOR|COW|DIFF_|DISPLAY_|SHOW_|VERBOS|WARNING|EDITOR|PAGER|GALAXY|ENCRYPT|^_"
)
"""Matches the environment variables that change only what a run shows, or are for Ansible's other programs."""
_TAG_SETTINGS = ("TAGS_RUN", "TAGS_SKIP")
"""Ansible's settings for tags, which a suggested command gets as options instead of environment variables.

Not every selection of tags fits its playbook.
"""
_NON_SETTING_VARIABLE_TYPES = {"ANSIBLE_CONFIG": "path", "KUBECONFIG": "pathspec", CONTEXTS_VARIABLE: "pathspec"}
_STARTUP_PLUGIN_TYPES = ("inventory", "vars", "cache")
_PLUGINS_LOADED_BY_TASKS = (
    (loader.shell_loader, "sh"), (loader.connection_loader, "ssh"), (loader.become_loader, "sudo"),
    (loader.become_loader, "su"),
)  # fmt: skip
_VARIABLE_REFERENCE = re.compile(r"\$\{?(?!(?:HOME|USER|PWD)\b)([A-Za-z_]\w*)")


class EnvironmentVariable(NamedTuple):
    """An environment variable of this run, and whether its value is safe to print."""

    name: str
    value: str
    is_public: bool


def find_ansible_environment(playbook_folders: Sequence[str]) -> list[EnvironmentVariable]:
    """Return the environment variables that change a setting of this Ansible run, sorted by name.

    Paths are extended by the collections and plugins that Ansible has found in the ``playbook_folders``.
    """
    environment = dict(os.environ)
    if "ANSIBLE_SSH_AGENT" in environment:  # Ansible overwrites it with a socket that ends with the run
        environment["ANSIBLE_SSH_AGENT"] = constants.SSH_AGENT
    environment.update(_extend_search_paths(playbook_folders))
    if contexts := format_pinned_contexts_env_var():
        environment[CONTEXTS_VARIABLE] = contexts
    settings = constants.config.get_configuration_definitions()
    tag_variables = _map_env_names_to_types({name: settings[name] for name in _TAG_SETTINGS})
    environment = {
        name: value
        for name, value in environment.items()
        if name not in tag_variables and not _IRRELEVANT_VARIABLE.search(name)
    }
    types = _find_env_variable_types(environment)
    return [
        EnvironmentVariable(name, value, is_env_variable_safe_to_print(name, value, types.get(name)))
        for name, value in sorted(environment.items())
        if name in types or name.startswith("ANSIBLE_")
    ]


def _find_env_variable_types(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the declared type of each environment variable that Ansible or its plugins read, by name."""
    config = constants.config
    types = {
        **dict.fromkeys(_find_variables_in_ansible_cfg(), "str"),
        **_map_env_names_to_types(config.get_configuration_definitions()),
    }
    types.update(_NON_SETTING_VARIABLE_TYPES)
    python_path = environment.get("PYTHONPATH", "").split(os.pathsep)
    if COLLECTION in {Path(folder, "ansible_collections/atlasdb/timelock").resolve() for folder in python_path}:
        types["PYTHONPATH"] = "pathspec"
    for kind in _STARTUP_PLUGIN_TYPES:
        for options in config.get_configuration_definitions(kind).values():
            types = {**_map_env_names_to_types(options), **types}
    # Which of these are loaded depends on the process, and all processes of a run must print the same command.
    for plugins, name in _PLUGINS_LOADED_BY_TASKS:
        if any(variable.startswith("ANSIBLE_") and variable not in types for variable in environment):
            plugins.get(name, class_only=True)
            types = {**_map_env_names_to_types(config.get_configuration_definitions(plugins.type, name)), **types}
    return types


def _map_env_names_to_types(settings: Mapping[str, Any]) -> dict[str, str]:
    return {
        source["name"]: setting.get("type") or "str"
        for setting in settings.values()
        for source in setting.get("env") or ()
    }


def _find_variables_in_ansible_cfg() -> list[str]:
    """Return the environment variables that ansible.cfg refers to, as in ``inventory = $STAGE/hosts``."""
    try:
        text = Path(constants.CONFIG_FILE or os.devnull).read_text(encoding="utf-8", errors="replace")
    except OSError:
        return []
    return _VARIABLE_REFERENCE.findall(re.sub(r"(?m)^\s*[#;].*", "", text))


def _extend_search_paths(playbook_folders: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield Ansible's search-path environment variables, each prefixed with the matching folder beside a playbook.

    A variable is yielded only if there is such a folder, such as ``collections``.
    """
    for name, setting in constants.config.get_configuration_definitions().items():
        # Ansible looks for roles beside the playbook that has the play, which is the collection's.
        if setting.get("type") == "pathspec" and name != "DEFAULT_ROLES_PATH":
            variable = setting["env"][-1]["name"]
            subfolder = variable.removeprefix("ANSIBLE_").removesuffix("_PATH").lower()
            beside = [os.path.join(folder, subfolder) for folder in playbook_folders]
            if any(map(os.path.isdir, beside)):
                yield variable, os.pathsep.join(filter(os.path.isdir, [*beside, *getattr(constants, name)]))
