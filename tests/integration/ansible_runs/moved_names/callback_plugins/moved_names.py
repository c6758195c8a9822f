# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes a run look to the collection like one of an ansible-core that has moved all its private names.

Ansible itself, and the tests, go on using the names.
"""

from __future__ import annotations

import contextlib
import importlib
import inspect
import re
import sys
from types import ModuleType

from ansible.plugins.callback import CallbackBase
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.ansible_insides import features
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.ansible_insides.names import FeatureApiRequirements

FEATURES = {title: value for title, value in vars(features).items() if isinstance(value, FeatureApiRequirements)}
NAMES = {str(name): name for feature in FEATURES.values() for name in feature}
PRIVATE_MODULES = re.compile(r"ansible\.(_internal|cli|executor|playbook|plugins\.strategy)\b")
"""The classes of these may move too."""
_ABSENT = object()


def _refuse_the_collection(name):
    if sys._getframe(2).f_globals.get("__name__", "").startswith("ansible_collections.atlasdb."):
        raise AttributeError(name)


class _HiddenAttribute:
    """Stands in for an attribute of a class, or of its instances."""

    def __init__(self, name, original):
        self._name, self._original = name, original

    def __get__(self, instance, kind):
        _refuse_the_collection(self._name)
        if self._name in getattr(instance, "__dict__", ()):
            return vars(instance)[self._name]
        if self._original is _ABSENT:
            raise AttributeError(self._name)
        return self._original.__get__(instance, kind) if hasattr(self._original, "__get__") else self._original

    def __set__(self, instance, value):
        if hasattr(self._original, "__set__"):
            self._original.__set__(instance, value)
        else:
            vars(instance)[self._name] = value


def _hide_in_class(kind, name, undo):
    own = vars(kind).get(name, _ABSENT)
    undo.callback(lambda: delattr(kind, name) if own is _ABSENT else setattr(kind, name, own))
    setattr(kind, name, _HiddenAttribute(name, inspect.getattr_static(kind, name, _ABSENT)))


def _hide_in_module(module, names, undo):
    class Hiding(ModuleType):
        def __getattribute__(self, name):
            if name in names:
                _refuse_the_collection(name)
            return super().__getattribute__(name)

    undo.callback(setattr, module, "__class__", ModuleType)
    module.__class__ = Hiding


def hide(names, with_classes=False):
    """Hide `names` from the collection, and return the context manager whose end shows them again."""
    undo, of_modules = contextlib.ExitStack(), {}
    for name in names:
        module = importlib.import_module(name.module)
        first, is_in_class, attribute = name.path.partition(".")
        if is_in_class:
            _hide_in_class(getattr(module, first), attribute, undo)
        if not is_in_class or (with_classes and PRIVATE_MODULES.match(name.module)):
            of_modules.setdefault(module, set()).add(first)
    for module, hidden in of_modules.items():
        _hide_in_module(module, hidden, undo)
    return undo


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "moved_names"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self):
        super().__init__()
        hide(NAMES.values(), with_classes=True)
