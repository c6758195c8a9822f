# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# For resume.yml and abort.yml: reads the services as status.yml does, and lets each one's record choose its procedure.
# The plan follows, since a node is probed for one procedure. See module_utils/planning/resume_abort.py.
- name: Inspect the node
  ansible.builtin.import_tasks: look.yml
  vars: {timelock_starts_nodes: false}

- name: Read stores and TimeLock
  ansible.builtin.include_tasks:
    file: plan/services.yml
    # The plan says why, if this fails.
    apply: {ignore_errors: true}
  vars:
    timelock_plan_host_looks: []
    timelock_plan_known_clients: []
    timelock_plan_hosts: "{{ groups['atlasdb_services'] }}"
    timelock_plan_playing: "{{ ansible_play_hosts_all }}"
    timelock_plan_kept:
    timelock_plan_takes_timestamps: false
  run_once: true

- name: Save the choices for the later plays
  ansible.builtin.set_fact:
    timelock_choices_by_service: >-
      {{ dict(timelock_read_services | zip(timelock_read_services.values() | map(attribute='choice'))) }}
  vars:
    timelock_read_services: "{{ timelock_now.services | default({}) }}"
  delegate_to: localhost
  delegate_facts: true
  run_once: true
  when: atlasdb_look is defined

- name: Note that the run has no plan yet
  ansible.builtin.set_fact:
    timelock_now: {failed: true}
  run_once: true
