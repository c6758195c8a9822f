---
- name: Run the command of the lab
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, 'tests/run.py', 'lab'] + lab_arguments + ['--dir', '.build/molecule'] }}"
    chdir: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
  register: lab
  changed_when: lab_arguments[0] != 'check'
