# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Installs, bootstraps, configures, restarts and upgrades the group timelock_servers, and proves the cluster.
# Run it again after whatever went wrong: it goes on, and changes nothing where all is done.
- name: (1/6) Inspect every server
  hosts: timelock_servers
  gather_facts: false
  # These override ansible.cfg, so that no server runs ahead of the others, or continues after one has failed.
  strategy: ansible.builtin.linear
  any_errors_fatal: true
  timeout: 0
  debugger: never
  vars: &vars
    ansible_pipelining: "{{ timelock_pipelining | default(true) }}"
    timelock_server_applies: >-
      {{ hostvars['localhost'].timelock_server_order | default(undef('no plan' | atlasdb.timelock.refusal_for))
         is sequence and not ansible_check_mode }}
  tasks:
    - name: Inspect
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock_server
        tasks_from: look.yml
      # This result stays only where a condition on the playbook's import skips the server.
      register: timelock_server_look

# The play includes localhost, so that an inventory without servers is refused and not skipped.
- name: (2/6) Plan the cluster
  hosts: timelock_servers:localhost
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: true
  timeout: 0
  debugger: never
  vars: *vars
  tasks:
    - name: Evaluate
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock_server
        tasks_from: weigh.yml
      # This spares localhost, for which a condition on the playbook's import need not be defined. The first server acts
      # for all, unless the condition leaves out that server and not the whole cluster. Such a run is refused.
      run_once: >-
        {{ not timelock_server_look.skipped | default(false)
           or ansible_play_batch | map('extract', hostvars) | selectattr('timelock_server_look', 'defined')
              | map(attribute='timelock_server_look') | reject('skipped') | list | length == 0 }}

- name: &install (3/6) Install the version, without a restart
  hosts: timelock_servers
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: true
  timeout: 0
  debugger: never
  vars:
    <<: *vars
    timelock_title: *install
    timelock_step: install
  tasks:
    - name: Install
      when: timelock_server_applies
      block:
        - name: Take the cluster's lock
          ansible.builtin.include_role:
            name: atlasdb.timelock.timelock_server
            tasks_from: lock.yml
          vars:
            timelock_server_lock_state: taken

        - name: Install
          ansible.builtin.include_role:
            name: atlasdb.timelock.timelock_server
            tasks_from: install.yml
      always: &unlock
        - name: Release the cluster's lock if the run ends here
          ansible.builtin.include_role:
            name: atlasdb.timelock.timelock_server
            tasks_from: lock.yml
          vars:
            timelock_server_lock_state: released
          when: timelock_step == 'prove' or ansible_play_hosts | length < ansible_play_hosts_all | length

        - name: Show the state of a failed bootstrap
          ansible.builtin.include_role:
            name: atlasdb.timelock.timelock_server
            tasks_from: unfinished.yml
          when:
            - timelock_step in ['start', 'take_over']
            - ansible_play_hosts | length < ansible_play_hosts_all | length
            - hostvars['localhost'].timelock_server_planned.bootstrapping

- name: &start (4/6) Start the servers that a quorum needs
  hosts: timelock_servers
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: true
  timeout: 0
  debugger: never
  vars:
    <<: *vars
    timelock_title: *start
    timelock_step: start
  tasks:
    - name: Start
      when: timelock_server_applies
      block:
        - name: Start
          ansible.builtin.include_role:
            name: atlasdb.timelock.timelock_server
            tasks_from: start_first.yml
      always: *unlock

- name: &take_over (5/6) Restart each changed server in turn
  hosts: "{{ (hostvars | default({})).get('localhost', {}).get('timelock_server_order', ['timelock_servers']) }}"
  serial: 1
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: true
  timeout: 0
  debugger: never
  vars:
    <<: *vars
    timelock_title: *take_over
    timelock_step: take_over
  tasks:
    - name: Restart
      when: timelock_server_applies
      block:
        - name: Restart
          ansible.builtin.include_role:
            name: atlasdb.timelock.timelock_server
            tasks_from: take_over.yml
      always: *unlock

- name: &prove (6/6) Verify the cluster
  hosts: timelock_servers
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: true
  timeout: 0
  debugger: never
  vars:
    <<: *vars
    timelock_title: *prove
    timelock_step: prove
  tasks:
    - name: Verify
      when: timelock_server_applies
      block:
        - name: Verify
          ansible.builtin.include_role:
            name: atlasdb.timelock.timelock_server
            tasks_from: prove.yml
      always: *unlock
