# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the collection supports this ansible-core. Ansible itself only warns about an unsupported version."""

from __future__ import annotations

import re

from ansible.errors import AnsibleError
from ansible.release import __version__

from ..module_utils.refusal import Refusal

MIN_CORE_VERSION = "2.19"
"""The oldest supported version of ansible-core, the same as in meta/runtime.yml."""

MIN_CORE_VERSION_FOR_STEPS = "2.19.4"
"""Earlier versions crash when they load a run's first step: an import_tasks below an include_role."""


def require_supported_ansible_core() -> None:
    """Raise AnsibleError if ansible-core is too old. Before 2.19, it would evaluate ``{{`` in a node's quoted log."""
    if not is_ansible_core_at_least(MIN_CORE_VERSION):
        raise AnsibleError(
            f"The collection atlasdb.timelock needs ansible-core {MIN_CORE_VERSION} or later, not {__version__}: in a"
            f" virtual environment, run pip install --upgrade 'ansible-core>={MIN_CORE_VERSION}'"
        )


def check_core_can_take_steps() -> Refusal | None:
    """Return a refusal if this ansible-core can plan, but would crash in a run that changes a service."""
    if is_ansible_core_at_least(MIN_CORE_VERSION_FOR_STEPS):
        return None
    return Refusal(
        "controller-requirements",
        f"A run that changes a service needs ansible-core {MIN_CORE_VERSION_FOR_STEPS} or later, because {__version__}"
        " crashes when it loads the steps.",
        f"In a virtual environment, run pip install --upgrade 'ansible-core>={MIN_CORE_VERSION_FOR_STEPS}'",
    )


def is_ansible_core_at_least(release: str) -> bool:
    """Return whether the installed ansible-core is ``release``, such as 2.21, or a later one."""
    return _parse_version(__version__) >= _parse_version(release)


def _parse_version(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)[:3]]
