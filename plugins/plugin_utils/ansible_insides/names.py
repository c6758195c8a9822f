# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Look up ansible-core's private names when they are used, so that a name that has moved costs only its feature."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

from ansible.errors import AnsibleError
from ansible.release import __version__

from ..supported_core import is_at_least


class NameMoved(AnsibleError):  # type: ignore[misc]  # Ansible has no types.
    """This release of ansible-core lacks a private name."""


class PrivateName(NamedTuple):
    """A name that any release of ansible-core may move.

    ``path`` is ``NAME`` or ``CLASS.NAME`` within ``module``. For an attribute that only instances have,
    ``find_instance`` returns an instance of the class. Releases before ``since`` do not need the name.
    """

    module: str
    path: str
    find_instance: Callable[[Any], object] | None = None
    since: str = "2.19"

    def __str__(self) -> str:
        return f"{self.module}.{self.path}"

    @property
    def attribute(self) -> str:
        """The last part of the name."""
        return self.path.rpartition(".")[2]

    def look_up(self) -> Any:
        """Return what the name refers to. Raises NameMoved."""
        owner = self.look_up_owner()
        with self._translating_errors():
            return getattr(self.find_instance(owner) if self.find_instance else owner, self.attribute)

    def look_up_owner(self) -> Any:
        """Return the class or the module that has the name. Raises NameMoved."""
        first, is_in_class, _attribute = self.path.partition(".")
        with self._translating_errors():
            module = __import__(self.module, globals(), fromlist=[first])
            return getattr(module, first) if is_in_class else module

    def read_from(self, owner: object) -> Any:
        """Return this attribute of ``owner``. Raises NameMoved."""
        with self._translating_errors():
            return getattr(owner, self.attribute)

    def patch(self, wrapper: Callable[..., Any]) -> None:
        """Have each call of this method go to ``wrapper``, with the original as first argument. Raises NameMoved."""
        original, owner = self.look_up(), self.look_up_owner()

        def call_wrapper(*args: Any, **kwargs: Any) -> Any:
            return wrapper(original, *args, **kwargs)

        with self._translating_errors():
            setattr(owner, self.attribute, call_wrapper)

    def has_moved(self) -> bool:
        """Return whether this release needs the name, and lacks it."""
        try:
            self.look_up()
        except NameMoved:
            return is_at_least(self.since)
        return False

    @contextmanager
    def _translating_errors(self) -> Iterator[None]:
        try:
            yield
        except (ImportError, AttributeError, TypeError):
            raise NameMoved(f"ansible-core {__version__} lacks {self}.") from None


class Feature(tuple[PrivateName, ...]):
    """The private names that one feature of the collection needs."""

    def find_moved(self) -> list[str]:
        """Return the names that this release lacks. Call it where the instances exist, as they all do in an action."""
        return [str(name) for name in dict.fromkeys(self) if name.has_moved()]

    def is_available(self) -> bool:
        """Return whether this release has all the names."""
        return not self.find_moved()


def iterate_caller_locals() -> Iterator[Any]:
    """Yield the values of the local variables of all calling functions, from the innermost outwards.

    A worker is a fork, so its callers include the strategy, the queue manager and the command line's program.
    """
    frame = inspect.currentframe()
    while frame := frame and frame.f_back:
        yield from list(frame.f_locals.values())


def find_in_callers(kind: type) -> object:
    """Return the nearest instance of ``kind`` that a calling function has, or None."""
    return next((value for value in iterate_caller_locals() if issubclass(type(value), kind)), None)
