# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What ssh and the login's shell print is not taken for the words of become."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleActionFail
from ansible.plugins.loader import become_loader
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions import reconnecting
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.become import BecomeObserver

PROMPT = "[sudo via ansible, key=a] password:"
EVERY_GREETING = pytest.mark.parametrize(
    "greeting",
    [
        b"If you are not authorized to use this system, disconnect now.\n",
        b"Your account will be locked after three failures.\n",
        b"bash: warning: setlocale: LC_ALL: cannot change locale (en_US.UTF-8): No such file or directory\n",
    ],
)


def watch_sudo(greeting: bytes, password: str | None) -> BecomeObserver:
    """Return the watch of a call that has printed the ``greeting``, and then the prompt if there is a ``password``."""
    sudo = become_loader.get("sudo")
    sudo.set_options(direct={"become_pass": password})
    sudo.prompt, sudo.success = PROMPT, "BECOME-SUCCESS-a"
    watch = BecomeObserver(sudo)
    sudo.check_success(greeting)
    if password:
        sudo.check_password_prompt(PROMPT.encode())
    return watch


@EVERY_GREETING
@pytest.mark.parametrize("password", [None, "hunter22"])
def test_a_call_that_is_cut_off_after_a_greeting_has_not_been_refused(greeting, password):
    assert watch_sudo(greeting, password).find_known_failure(is_waiting=True) is None


@EVERY_GREETING
def test_a_wrong_password_is_named_whatever_stood_before_the_prompt(greeting):
    watch = watch_sudo(greeting, "hunter22")
    watch.record_output(greeting + b"Sorry, try again.\n")
    assert watch.diagnose_failure().what.endswith(': "Sorry, try again."')


def test_a_password_that_has_not_worked_is_named_and_no_later_task_sends_it_again(monkeypatch, tmp_path, snapshot):
    monkeypatch.setattr(reconnecting.constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    sudo, sent = become_loader.get("sudo"), []
    sudo.set_options(direct={"become_pass": "hunter22"})
    sudo.prompt, sudo.success = PROMPT, "BECOME-SUCCESS-a"

    def call(_command):
        sent.append(sudo.check_password_prompt(PROMPT.encode()))
        return 1, b"", b"Words that nobody knows\n"

    for _task in range(2):
        with pytest.raises(AnsibleActionFail) as raised:
            reconnecting._call_with_retries(call, SimpleNamespace(become=sudo), "node", 3, True, f"echo {sudo.success}")
        assert str(raised.value) == snapshot
    assert sent == [True]
