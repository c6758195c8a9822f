# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Watches Ansible's privilege escalation (become) during a remote command, and diagnoses why it has failed.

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
from ..output.call_secrets import mask_secrets_in_result


class BecomeFailure(NamedTuple):
    """A diagnosed failure of privilege escalation (become): what went wrong, and advice on what to do."""

    what: str
    do: str


_HOW_TO_GIVE_PASSWORD = "with --ask-become-pass, or in ansible_become_password from a vault"
_WRONG_PASSWORD = BecomeFailure("has not accepted the password", f"Give the right password, {_HOW_TO_GIVE_PASSWORD}.")
_NO_PASSWORD = BecomeFailure("requires a password", f"Give it {_HOW_TO_GIVE_PASSWORD}, or allow passwordless become.")
_TAKES_NO_PASSWORD = BecomeFailure(
    "requires a password, which Ansible cannot give to this method",
    "Allow passwordless become, such as by a polkit rule, or set another ansible_become_method.",
)
_UNRECOGNIZED_PROMPT = BecomeFailure(
    "shows a prompt that Ansible does not recognize",
    "Disable that prompt for the login, set the method's prompt_l10n, or name another program in ansible_become_exe.",
)
_UNKNOWN_FAILURE = BecomeFailure(
    "has not run the command", "Try it by hand on that host, and correct ansible_become_method and its options."
)
_FAILURES_BY_PATTERN = {
    r"account\b.*\b(locked|expired)|password\b.*\bexpired|required to change your password": BecomeFailure(
        "reports a locked account or an expired password", "Have the account unlocked, or its password renewed."
    ),
    r"authentication fail|try again|incorrect password|password incorrect": _WRONG_PASSWORD,
    r"password is required|authentication is required|auth\w+ required|no password given": _NO_PASSWORD,
    r"must have a tty|no tty present|(terminal|tty) is required|from a terminal": BecomeFailure(
        "requires a terminal",
        "Set timelock_pipelining to false. Or add 'Defaults:LOGIN !requiretty' to sudoers, for Ansible's login.",
    ),
    r"unknown (user|login)|user \S+ (does not exist|not found)": BecomeFailure(
        "does not know the user to become", "Correct ansible_become_user."
    ),
    r"not in the sudoers|not allowed to|may not run|afraid I can't do that|not permitted|not authorized|not enabled"
    r"|request rejected|access denied|\bsu: permission denied": BecomeFailure(
        "does not allow this login to run /bin/sh as that user",
        "Allow that on the host, or correct ansible_user. For sudo, see 'On the nodes, and on Cassandra's hosts' in the"
        " manual.",
    ),
    r"setuid|no new privileges": BecomeFailure(
        "cannot switch users", "Have the host's administrator repair it, or set another ansible_become_method."
    ),
    r"not found|no such file": BecomeFailure(
        "is not installed, or not on the login's PATH", "Correct ansible_become_method or ansible_become_exe."
    ),
}
"""The become failures, by patterns for what sudo, sudo-rs, su, doas, polkit and others print. The first match counts.
"""
_PROMPT = re.compile(r".*:\s*")
_SSH_NOISE = re.compile(r"(Shared c|C)onnection to \S+ closed|debug\d: |Warning: Permanently added|>>> Standard ")
_COLOUR_ESCAPE = re.compile(r"\x1b\[[0-9;]*m")
_MAX_KEPT_LINES = 50


class BecomeObserver:
    """Observes privilege escalation in one remote command: whether a password was sent and worked, and the output.

    It wraps two methods of the become plugin.
    """

    def __init__(self, become: BecomeBase):
        self.has_sent_password = self.has_succeeded = False
        self._become = become
        self._lines: list[str] = []
        self._before_prompt: list[str] = []  # such as ssh's banner, which says nothing of the password
        become.check_password_prompt, become.check_success = self._intercept_prompt_check, self._intercept_success_check

    def _intercept_prompt_check(self, output: bytes) -> bool:
        is_prompt = bool(type(self._become).check_password_prompt(self._become, output))
        if is_prompt and has_become_password(self._become) and not self.has_sent_password:
            self.has_sent_password, self._before_prompt, self._lines = True, self._lines, []
        return is_prompt

    def _intercept_success_check(self, output: bytes) -> bool:
        self.record_output(output)
        return bool(type(self._become).check_success(self._become, output))

    def record_output(self, output: bytes | str) -> None:
        """Scan a command's ``output`` for become's success marker, and until then keep its last lines for diagnosis.

        The same text may come again, or longer.
        """
        text = to_text(bytes(output) if isinstance(output, bytearray) else output, errors="replace")
        self.has_succeeded |= bool(type(self._become).check_success(self._become, text.encode(errors="replace")))
        lines = (
            () if self.has_succeeded else map(str.strip, _COLOUR_ESCAPE.sub("", text).splitlines()[-_MAX_KEPT_LINES:])
        )
        for line in lines:
            if line and not _SSH_NOISE.match(line) and line not in self._before_prompt:
                self._lines = [*(kept for kept in self._lines[-_MAX_KEPT_LINES:] if not line.startswith(kept)), line]

    def find_known_failure(self, is_waiting: bool = False) -> BecomeFailure | None:
        """Return the become failure whose known message or prompt appears in the recorded output, or None.

        A method that ``is_waiting`` without having got a password has refused nothing, so only a question counts then.
        """
        unsent = _NO_PASSWORD if "become_pass" in self._become.option_definitions else _TAKES_NO_PASSWORD
        if is_waiting and not self.has_sent_password:
            if not (self._lines and _PROMPT.fullmatch(self._lines[-1])):
                return None
            return _UNRECOGNIZED_PROMPT if has_become_password(self._become) else unsent
        for pattern, failure in _FAILURES_BY_PATTERN.items():
            if line := _find_last_matching_line(pattern, self._lines):
                is_unsent = failure in (_WRONG_PASSWORD, _NO_PASSWORD) and not has_become_password(self._become)
                return self._add_output_line_to_failure(unsent if is_unsent else failure, line)
        return None

    def diagnose_failure(self) -> BecomeFailure:
        """Return the most likely reason why privilege escalation has ended without success."""
        otherwise = _WRONG_PASSWORD if self.has_sent_password else _UNKNOWN_FAILURE
        return self.find_known_failure() or self._add_output_line_to_failure(otherwise, "".join(self._lines[-1:]))

    def _add_output_line_to_failure(self, failure: BecomeFailure, line: str) -> BecomeFailure:
        """Return ``failure`` with a ``line`` of the become method's output added, and its secrets masked.

        A terminal may have echoed the password into that line.
        """
        if has_become_password(self._become):
            line = line.replace(str(self._become.get_option("become_pass")), MASK)
        line = mask_secrets_in_result({"line": line})["line"]  # before it is cut, which would leave a part of a secret
        return failure._replace(what=f'{failure.what}: "{brief(printable(line))}"') if line else failure


def _find_last_matching_line(pattern: str, lines: Iterable[str]) -> str:
    return "".join([line for line in lines if re.search(pattern, line, re.IGNORECASE)][-1:])


def has_become_password(become: BecomeBase | None) -> bool:
    """Return whether the connection uses privilege escalation (``become``) with a password."""
    return bool(become and become.has_option("become_pass") and become.get_option("become_pass"))


def is_become_command(become: BecomeBase | None, command: object) -> bool:
    """Return whether the ``become`` plugin has wrapped this remote ``command`` for privilege escalation."""
    return bool(become and isinstance(become.success, str) and become.success and become.success in str(command))
