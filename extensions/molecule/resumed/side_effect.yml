---
- name: Begin a rename that does not end
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Run rename_namespace.yml, and kill it once the first node serves with the new namespace
      ansible.builtin.shell: >-
        exec ansible-playbook --inventory "$LAB_INVENTORY" atlasdb.timelock.rename_namespace
        --extra-vars controller_pid=$$ --extra-vars {{ options | to_json | quote }}
      vars:
        options:
          atlasdb_after_start_tasks: &hook >-
            {{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/tasks/kill_controller.yml
          timelock_rename_to: shop
          timelock_accept_old_namespace: the lab has no copy of an old file
          timelock_quiet_seconds: 1
      register: rename
      changed_when: true
      failed_when: rename.rc != -9

- name: See that the status says how to give it up
  ansible.builtin.import_playbook: ../common/expect.yml
  vars:
    hook: *hook
    expected:
      state: being renamed
      otherwise: abort.yml --limit orders -e atlasdb_after_start_tasks={{ hook }}

- name: Give it up
  ansible.builtin.import_playbook: atlasdb.timelock.abort
  vars:
    atlasdb_after_start_tasks: *hook
    # The lab has no forgotten client. In production keep the default, which gives one the time to show itself.
    timelock_quiet_seconds: 1
