---
- name: Finish what was begun
  ansible.builtin.import_playbook: atlasdb.timelock.resume
