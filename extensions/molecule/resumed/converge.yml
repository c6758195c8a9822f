---
- name: Finish what was begun
  ansible.builtin.import_playbook: atlasdb.timelock.resume
  vars:
    atlasdb_after_start_tasks: >-
      {{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/tasks/kill_controller.yml
