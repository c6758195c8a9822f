# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Watches a call's become, and names why it has failed.

Ansible's errors differ by method and by connection, and several methods give none for a wrong password. But every
connection asks the become plugin whether it sees the prompt, and whether it sees the mark of success. A prompt without
that mark is a password that was sent and has not worked.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

from ansible.module_utils.common.text.converters import to_text
from ansible.plugins.become import BecomeBase

from ...module_utils.masking import MASK
from ...module_utils.printable import brief, printable
from ..output.call_secrets import hide_in_prose


class BecomeFailure(NamedTuple):
    """``what`` the method has done, and what to ``do`` about it."""

    what: str
    do: str


_GIVE_IT = "with --ask-become-pass, or in ansible_become_password from a vault"
_WRONG_PASSWORD = BecomeFailure("has not accepted the password", f"Give the right password, {_GIVE_IT}.")
_NO_PASSWORD = BecomeFailure("wants a password", f"Give it {_GIVE_IT}, or let the login do without one.")
_TAKES_NO_PASSWORD = BecomeFailure(
    "wants a password, which Ansible cannot give to this method",
    "Let the login do without one, as by a rule of polkit, or set another ansible_become_method.",
)
_OTHER_PROMPT = BecomeFailure(
    "asks in words that Ansible does not answer",
    "Let the login do without that question, or set the method's prompt_l10n. For sudo-rs, upgrade ansible-core or name"
    " the original sudo in ansible_become_exe.",
)
_UNKNOWN = BecomeFailure(
    "has not run the command", "Try it by hand on that host, and correct ansible_become_method and what belongs to it."
)
_BY_ITS_WORDS = {
    r"account\b.*\b(locked|expired)|password\b.*\bexpired|required to change your password": BecomeFailure(
        "finds the account locked, or its password expired", "Have the account unlocked, or its password renewed."
    ),
    r"authentication fail|try again|incorrect password|password incorrect": _WRONG_PASSWORD,
    r"password is required|authentication is required|auth\w+ required|no password given": _NO_PASSWORD,
    r"must have a tty|no tty present|(terminal|tty) is required|from a terminal": BecomeFailure(
        "wants a terminal",
        "Set timelock_pipelining to false. For sudo, 'Defaults:LOGIN !requiretty' in sudoers does too, with Ansible's"
        " login.",
    ),
    r"unknown (user|login)|user \S+ (does not exist|not found)": BecomeFailure(
        "does not know the user to become", "Correct ansible_become_user."
    ),
    r"not in the sudoers|not allowed to|may not run|afraid I can't do that|not permitted|not authorized|not enabled"
    r"|request rejected|access denied|\bsu: permission denied": BecomeFailure(
        "does not allow this login to run /bin/sh as that user",
        "Allow that on the host, as docs/privileges.md shows for sudo, or correct ansible_user.",
    ),
    r"setuid|no new privileges": BecomeFailure(
        "cannot become root itself", "Have the host's administrator repair it, or set another ansible_become_method."
    ),
    r"not found|no such file": BecomeFailure(
        "is not installed, or not on the login's PATH", "Correct ansible_become_method or ansible_become_exe."
    ),
}
"""By what sudo, sudo-rs, su, doas, polkit and the others print. The first match counts."""
_PROMPT = re.compile(r".*:\s*")
_OF_SSH = re.compile(r"(Shared c|C)onnection to \S+ closed|debug\d: |Warning: Permanently added|>>> Standard ")
_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_KEPT_LINES = 50


class BecomeWatch:
    """What ``become`` does during one call. It sees that by standing in front of two of the plugin's methods."""

    def __init__(self, become: BecomeBase):
        self.has_sent_password = self.has_succeeded = False
        self._become = become
        self._lines: list[str] = []
        self._before_prompt: list[str] = []  # such as ssh's banner, which says nothing of the password
        become.check_password_prompt, become.check_success = self._check_prompt, self._check_success

    def _check_prompt(self, output: bytes) -> bool:
        is_prompt = bool(type(self._become).check_password_prompt(self._become, output))
        if is_prompt and has_password(self._become) and not self.has_sent_password:
            self.has_sent_password, self._before_prompt, self._lines = True, self._lines, []
        return is_prompt

    def _check_success(self, output: bytes) -> bool:
        self.see(output)
        return bool(type(self._become).check_success(self._become, output))

    def see(self, output: bytes | str) -> None:
        """Note ``output`` of the call. The same text may come again, or longer."""
        text = to_text(bytes(output) if isinstance(output, bytearray) else output, errors="replace")
        self.has_succeeded |= bool(type(self._become).check_success(self._become, text.encode(errors="replace")))
        lines = () if self.has_succeeded else map(str.strip, _COLOUR.sub("", text).splitlines()[-_KEPT_LINES:])
        for line in lines:
            if line and not _OF_SSH.match(line) and line not in self._before_prompt:
                self._lines = [*(one for one in self._lines[-_KEPT_LINES:] if not line.startswith(one)), line]

    def find_known_failure(self, is_waiting: bool = False) -> BecomeFailure | None:
        """Return the failure that the method's own words name.

        A method that ``is_waiting`` without having got a password has refused nothing, so only a question counts then.
        """
        unsent = _NO_PASSWORD if "become_pass" in self._become.option_definitions else _TAKES_NO_PASSWORD
        if is_waiting and not self.has_sent_password:
            if not (self._lines and _PROMPT.fullmatch(self._lines[-1])):
                return None
            return _OTHER_PROMPT if has_password(self._become) else unsent
        for pattern, failure in _BY_ITS_WORDS.items():
            if line := _find_last(pattern, self._lines):
                is_unsent = failure in (_WRONG_PASSWORD, _NO_PASSWORD) and not has_password(self._become)
                return self._quote(unsent if is_unsent else failure, line)
        return None

    def name_failure(self) -> BecomeFailure:
        """Return why a become has failed that has ended without success."""
        otherwise = _WRONG_PASSWORD if self.has_sent_password else _UNKNOWN
        return self.find_known_failure() or self._quote(otherwise, "".join(self._lines[-1:]))

    def _quote(self, failure: BecomeFailure, line: str) -> BecomeFailure:
        """Return the ``failure`` with the method's ``line``. A terminal may have echoed the password into that."""
        if has_password(self._become):
            line = line.replace(str(self._become.get_option("become_pass")), MASK)
        line = hide_in_prose({"line": line})["line"]  # before it is cut, which would leave a part of a secret
        return failure._replace(what=f'{failure.what}: "{brief(printable(line))}"') if line else failure


def _find_last(pattern: str, lines: Iterable[str]) -> str:
    return "".join([line for line in lines if re.search(pattern, line, re.IGNORECASE)][-1:])


def has_password(become: BecomeBase | None) -> bool:
    """Return whether ``become`` is used, and has a password."""
    return bool(become and become.has_option("become_pass") and become.get_option("become_pass"))


def is_used_by(become: BecomeBase | None, command: object) -> bool:
    """Return whether the ``command`` of a call was built by ``become``."""
    return bool(become and isinstance(become.success, str) and become.success and become.success in str(command))
