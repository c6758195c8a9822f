---
- name: Kill the run, which gets no chance to clean up
  ansible.builtin.command:
    argv: [sh, -c, "kill -KILL {{ controller_pid }}"]
  delegate_to: localhost
  changed_when: true
  when: controller_pid is defined
