---
# Two services move to TimeLock under load, and a second run changes nothing.
ansible:
  env:
    LAB_SERVICES: "2"
  playbooks:
    prepare: ../common/load.yml
scenario:
  test_sequence:
    - destroy
    - create
    - prepare
    - converge
    - idempotence
    - verify
    - destroy
