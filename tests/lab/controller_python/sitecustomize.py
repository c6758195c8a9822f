# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run of ansible-playbook in less of a processor's time. Python imports this file by itself, by its name.

Ansible forks a process for each task and host, and each of them compiles its templates, loads the same plugins, and has
Python's garbage collector write to memory that it shares with its parent. Here what templates and collections compile
to is kept, and so is what modules are packed to; plugins are loaded before the forks, and the collector leaves alone
what was there before. Ansible looks a thousand times a second whether a task has ended: here it does so less often.
Some tasks get no process (fewer_workers.py), and runs and modules import next to nothing (fork_server.py,
forked_modules.py).
"""

from __future__ import annotations

import gc
import importlib
import importlib.machinery
import os
import sys
import time
import types

from ansible.release import __version__
from compiled_once import FOLDER, keep, kept, key_of

TRIED = "2.22."
"""This reaches into Ansible: later versions are left as they are."""

SECONDS_BETWEEN_LOOKS = 0.02

TESTS = ("defined", "undefined", "mapping", "truthy", "succeeded")
FILTERS = ("default", "combine", "to_json", "bool", "dict2items", "ternary", "atlasdb.timelock.server_urls")
ACTIONS = ("set_fact", "debug", "include_tasks", "normal")
MODULES = (
    "ansible.executor.module_common",
    "ansible.module_utils._internal._json._profiles._module_legacy_c2m",
    "ansible.module_utils._internal._json._profiles._module_legacy_m2c",
)


class _WhenImported:
    """Does something to a module as soon as it is there."""

    def __init__(self, then):
        self._then = then

    def find_spec(self, name, path, target=None):
        if name not in self._then:
            return None
        spec = importlib.machinery.PathFinder.find_spec(name, path)
        execute = spec.loader.exec_module

        def exec_module(module):
            execute(module)
            self._then[name](module)

        spec.loader.exec_module = exec_module
        return spec


def _compile_templates_once(jinja):
    from jinja2.environment import TemplateExpression

    environment = jinja.AnsibleEnvironment
    compile_template, compile_expression = environment.compile, environment.compile_expression
    expressions = []

    def key(self, kind, source):
        """All that the code depends on."""
        context = jinja._TemplateCompileContext.current(optional=True)
        options = [getattr(self, name) for name in jinja._TEMPLATE_OVERRIDE_FIELD_NAMES]
        escapes = context and context.escape_backslashes
        return key_of(__version__, kind, str(source), escapes, options)

    def compile(self, source, name=None, filename=None, raw=False, defer_init=False):
        if raw or name or filename or defer_init:
            return compile_template(self, source, name, filename, raw, defer_init)
        if isinstance(source, str):
            own = key(self, "template", source)
            return kept(own) or keep(own, compile_template(self, source))
        code = compile_template(self, source)
        return keep(expressions[-1], code) if expressions else code

    def compile_an_expression(self, source, undefined_to_none=True):
        own = key(self, "expression", source)
        if code := kept(own):
            template = self.template_class.from_code(self, code, self.make_globals(None))
            return TemplateExpression(template, undefined_to_none)
        expressions.append(own)
        try:
            return compile_expression(self, source, undefined_to_none)
        finally:
            expressions.pop()

    environment.compile = compile
    environment.compile_expression = compile_an_expression


def _compile_collections_once(finder):
    """Ansible imports them by a loader of its own, which compiles each file and parses each runtime.yml anew."""
    parse = finder._meta_yml_to_dict

    def parsed(source, name):
        own = key_of(__version__, "runtime.yml", source)
        return kept(own) or keep(own, parse(source, name))

    def compiled(source, filename, *options, **more):
        own = key_of(filename, source)
        return kept(own) or keep(own, compile(source, filename, *options, **more))

    finder.compile = compiled
    finder._meta_yml_to_dict = parsed


def _load_plugins_first(manager):
    from ansible import constants
    from ansible.plugins import loader

    constants.DEFAULT_INTERNAL_POLL_INTERVAL = SECONDS_BETWEEN_LOOKS
    run = manager.TaskQueueManager.run

    def loaded(self, play):
        for kind, names in ((loader.test_loader, TESTS), (loader.filter_loader, FILTERS)):
            for name in names:
                kind.get(name)
        for name in ACTIONS:
            loader.action_loader.get(f"ansible.builtin.{name}", class_only=True)
        for kind, name in ((loader.connection_loader, "local"), (loader.shell_loader, "sh")):
            kind.get(name, class_only=True)
        for name in MODULES:
            importlib.import_module(name)
        _share_packed_modules()
        return run(self, play)

    manager.TaskQueueManager.run = loaded


def _share_packed_modules():
    """Ansible packs a module for the nodes once a run. While the checkout's plugins stay, it is the same in each."""
    from ansible import constants

    of_the_checkout = os.environ.get("ANSIBLE_COLLECTIONS_PATH") == f"{os.environ.get('LAB_CHECKOUT')}/collections"
    own = os.path.join(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache")
    if of_the_checkout and not os.path.lexists(own):
        shared = os.path.join(FOLDER, f"modules-{os.environ['LAB_PLUGINS']}-{__version__}")
        os.makedirs(shared, exist_ok=True)
        os.symlink(shared, own)


def _fork_less(strategies):
    # While all workers are busy, Ansible looks for a free one ten thousand times a second.
    strategies.time = types.SimpleNamespace(sleep=lambda _seconds: time.sleep(SECONDS_BETWEEN_LOOKS))
    importlib.import_module("fewer_workers").use_in(strategies)
    local = importlib.import_module("ansible.plugins.loader").connection_loader.get("local", class_only=True)
    importlib.import_module("forked_modules").use_in(local)


def _clean_only_facts(manager):
    """For each task and host Ansible searches the disk for connection plugins, whose names no fact may have."""
    clean = manager.clean_facts
    manager.clean_facts = lambda facts: clean(facts) if facts else {}


THEN = {
    "ansible.utils.collection_loader._collection_finder": _compile_collections_once,
    "ansible._internal._templating._jinja_bits": _compile_templates_once,
    "ansible.executor.task_queue_manager": _load_plugins_first,
    "ansible.plugins.strategy": _fork_less,
    "ansible.vars.manager": _clean_only_facts,
}

if FOLDER and __version__.startswith(TRIED):
    gc.disable()
    os.register_at_fork(before=gc.freeze)
    sys.meta_path.insert(0, _WhenImported(THEN))
    if requests := os.environ.pop("LAB_FORK_SERVER", None):
        importlib.import_module("fork_server").serve(int(requests))
