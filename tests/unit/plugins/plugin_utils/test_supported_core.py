# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An ansible-core that is too old."""

from __future__ import annotations

import importlib
from pathlib import Path

import pytest
import yaml
from ansible.errors import AnsibleError
from ansible_collections.atlasdb.timelock.plugins import plugin_utils
from ansible_collections.atlasdb.timelock.plugins.plugin_utils import supported_core


def test_the_first_action_of_a_playbook_says_in_one_sentence_that_ansible_core_is_too_old(monkeypatch):
    monkeypatch.setattr(supported_core, "__version__", "2.18.19")
    with pytest.raises(AnsibleError, match=r"needs ansible-core 2\.19 or later, not 2\.18\.19: .* pip install"):
        importlib.reload(plugin_utils)


@pytest.mark.parametrize("version", ["2.19.0", "2.22.0rc1", "3.0.0.dev0"])
def test_later_ones_are_welcome(monkeypatch, version):
    monkeypatch.setattr(supported_core, "__version__", version)
    supported_core.require_supported_ansible_core()


def test_the_oldest_is_the_one_that_galaxy_is_told():
    runtime = yaml.safe_load((Path(supported_core.__file__).parents[2] / "meta/runtime.yml").read_text())
    assert runtime["requires_ansible"] == f">={supported_core.MIN_CORE_VERSION}.0"
