# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What makes the tests' controllers quicker, and with which ansible-core it does."""

from __future__ import annotations

import re
import subprocess
import sys

import pytest
from ansible.release import __version__

from lab import controller_python, playbooks
from support.fleets.fleet import Run

PLAYBOOK = """\
- hosts: all
  gather_facts: false
  vars: {ansible_connection: local, is_first: "{{ inventory_hostname == 'one' }}"}
  roles: [atlasdb]
"""
TASKS = """\
- ignore_errors: "{{ is_first }}"
  block:
    - ansible.builtin.include_tasks: "{{ item }}"
      loop: [keep.yml]
    - ansible.builtin.debug: {msg: "{{ kept }}"}
      when: is_first
      register: told
    - ansible.builtin.debug: {var: told}
    - ansible.builtin.set_fact: {wrong: "{{ unknown }}"}
    - ansible.builtin.debug: {msg: never}
      when: unknown
"""
KEEP = """\
- ansible.builtin.set_fact:
    kept: "{{ inventory_hostname }}"
- ansible.builtin.set_fact:
    process: "process {{ lookup('pipe', 'echo $PPID') }}"
"""
CALLS = """\
- hosts: all
  gather_facts: false
  vars: {ansible_connection: local, ansible_pipelining: true, ansible_python_interpreter: "{{ playbook_dir }}/python"}
  tasks:
    - atlasdb.timelock.kvs_sockets_info: {unknown: option}
      ignore_errors: true
    - atlasdb.timelock.node_info:
        path: "{{ playbook_dir }}/absent.yml"
        service_name: orders
        service: {manager: sls, unit: "{{ playbook_dir }}"}
"""


@pytest.mark.skipif(not __version__.startswith("2.22."), reason="does not apply: every task has a worker")
def test_a_task_without_a_worker_ends_for_each_host_as_it_does_with_one(tmp_path):
    folder = tmp_path / "atlasdb/timelock"
    (folder / "roles/atlasdb/tasks").mkdir(parents=True)
    (folder / "roles/atlasdb/tasks/main.yml").write_text(TASKS)
    (folder / "roles/atlasdb/tasks/keep.yml").write_text(KEEP)
    (folder / "play.yml").write_text(PLAYBOOK)

    def run(**settings):
        command = playbooks.command("one,two", folder / "play.yml", "-v", "--forks=1")
        said = subprocess.run(
            command, env=playbooks.environment(**settings), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, check=False,
        ).stdout  # fmt: skip
        return sorted(re.sub(r"process \d+", "", said).splitlines()), len(set(re.findall(r"process \d+", said)))

    usual, quicker = run(), run(**controller_python.environment())

    assert quicker[0] == usual[0]
    assert (usual[1], quicker[1]) == (2, 1)


@pytest.mark.skipif(not __version__.startswith("2.22."), reason="does not apply: no run is forked")
def test_a_forked_run_with_forked_modules_ends_as_a_usual_one_does(tmp_path):
    (tmp_path / "play.yml").write_text(CALLS)
    (tmp_path / "lab.json").touch()
    (tmp_path / "python").write_text(f'#!/bin/sh\necho >>"$LAB_RUN/pythons"\nexec {sys.executable} "$@"\n')
    (tmp_path / "python").chmod(0o755)
    command = playbooks.command("one,", tmp_path / "play.yml")

    usual = Run(tmp_path / "usual", command, (), {"PYTHONPATH": ""}).wait()
    forked = Run(tmp_path / "forked", command, (), {}).wait()

    assert (forked.process.returncode, forked.codes, forked.said()) == (2, usual.codes, usual.said())
    assert usual.process.returncode == 2 and usual.codes and len(usual.said()) == 2, usual.tail
    assert [(run.folder / "pythons").exists() for run in (usual, forked)] == [True, False]
    assert not isinstance(forked.process, subprocess.Popen)
