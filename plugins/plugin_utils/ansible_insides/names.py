# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Looks up ansible-core's private API names only when they are used, so that a missing one costs just one feature."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

from ansible.errors import AnsibleError
from ansible.release import __version__


class PrivateApiMissing(AnsibleError):  # type: ignore[misc]  # Ansible has no types.
    """Raised if the installed ansible-core lacks a private class, method or attribute that the collection uses."""


class PrivateApiName(NamedTuple):
    """A reference to a private class, method or attribute of ansible-core, which any release may move or remove.

    ``path`` is ``NAME`` or ``CLASS.NAME`` within ``module``. For an attribute that only instances have,
    ``find_instance`` returns an instance of the class.
    """

    module: str
    path: str
    find_instance: Callable[[Any], object] | None = None

    def __str__(self) -> str:
        return f"{self.module}.{self.path}"

    @property
    def attribute(self) -> str:
        """The last component of the dotted name: the attribute, without its module and class."""
        return self.path.rpartition(".")[2]

    def look_up(self) -> Any:
        """Import and return the ansible-core object that this private API name refers to. Raises PrivateApiMissing."""
        owner = self.look_up_class_or_module()
        with self._translate_lookup_errors():
            return getattr(self.find_instance(owner) if self.find_instance else owner, self.attribute)

    def look_up_class_or_module(self) -> Any:
        """Return the class or module of ansible-core that defines this private API name. Raises PrivateApiMissing."""
        first, is_in_class, _attribute = self.path.partition(".")
        with self._translate_lookup_errors():
            module = __import__(self.module, globals(), fromlist=[first])
            return getattr(module, first) if is_in_class else module

    def read_attribute_from(self, owner: object) -> Any:
        """Read this private attribute of ansible-core from the object ``owner``. Raises PrivateApiMissing."""
        with self._translate_lookup_errors():
            return getattr(owner, self.attribute)

    def patch(self, wrapper: Callable[..., Any]) -> None:
        """Monkey-patch this method of ansible-core to call ``wrapper``, with the original as its first argument.

        Raises PrivateApiMissing.
        """
        original, owner = self.look_up(), self.look_up_class_or_module()

        def call_wrapper(*args: Any, **kwargs: Any) -> Any:
            return wrapper(original, *args, **kwargs)

        with self._translate_lookup_errors():
            setattr(owner, self.attribute, call_wrapper)

    def is_missing(self) -> bool:
        """Return whether this private API name is absent from the installed ansible-core."""
        try:
            self.look_up()
        except PrivateApiMissing:
            return True
        return False

    @contextmanager
    def _translate_lookup_errors(self) -> Iterator[None]:
        try:
            yield
        except (ImportError, AttributeError, TypeError):
            raise PrivateApiMissing(f"ansible-core {__version__} lacks {self}.") from None


class FeatureApiRequirements(tuple[PrivateApiName, ...]):
    """The private API names of ansible-core that one feature of the collection needs."""

    def find_missing_names(self) -> list[str]:
        """Return those of the feature's private API names that the installed ansible-core lacks.

        Call it where the instances exist, as they all do in an action.
        """
        return [str(name) for name in dict.fromkeys(self) if name.is_missing()]

    def is_available(self) -> bool:
        """Return whether the installed ansible-core has all the private API names that this feature needs."""
        return not self.find_missing_names()


def iterate_caller_locals() -> Iterator[Any]:
    """Yield the values of the local variables of all calling functions, from the innermost outwards.

    A worker is a fork, so its callers include the strategy, the queue manager and the command line's program.
    """
    frame = inspect.currentframe()
    while frame := frame and frame.f_back:
        yield from list(frame.f_locals.values())


def find_in_call_stack(kind: type) -> object:
    """Return the nearest instance of ``kind`` among the local variables of the calling functions, or None."""
    return next((value for value in iterate_caller_locals() if issubclass(type(value), kind)), None)
