---
# The controller is killed with one node on TimeLock and the other one held, and resume.yml finishes the migration.
# Then it is killed in a rename, which abort.yml takes back.
ansible:
  playbooks:
    verify: ../default/verify.yml
scenario:
  test_sequence: [create, prepare, converge, side_effect, verify, destroy]
