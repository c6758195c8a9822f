---
- name: Put the service under load
  ansible.builtin.import_playbook: ../common/load.yml

# The run is to die, so it is a command and not an import. After exec, it has the shell's process id.
- name: Begin a migration that does not end
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Run migrate.yml, and kill it once the first node serves on TimeLock
      ansible.builtin.shell: >-
        exec ansible-playbook --inventory "$LAB_INVENTORY" atlasdb.timelock.migrate
        --extra-vars controller_pid=$$ --extra-vars {{ hook | to_json | quote }}
      vars:
        hook:
          atlasdb_after_start_tasks: &hook >-
            {{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/tasks/kill_controller.yml
      register: migration
      changed_when: true
      failed_when: migration.rc != -9

- name: See that the status says what to run
  ansible.builtin.import_playbook: ../common/expect.yml
  vars:
    hook: *hook
    expected:
      state: unfinished
      up: 1/2
      do: resume.yml --limit orders -e atlasdb_after_start_tasks={{ hook }}
