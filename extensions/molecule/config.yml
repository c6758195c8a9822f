---
# What all scenarios have in common. A scenario's molecule.yml says what differs, and common/ has the lab's playbooks.
prerun: false
ansible:
  env:
    ANSIBLE_COLLECTIONS_PATH: ${MOLECULE_PROJECT_DIRECTORY}/collections
    LAB_INVENTORY: ${MOLECULE_PROJECT_DIRECTORY}/.build/molecule/inventory.yml
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/.build/molecule/inventory.yml
  playbooks:
    create: ../common/create.yml
    destroy: ../common/destroy.yml
scenario:
  test_sequence:
    - destroy
    - create
    - prepare
    - converge
    - verify
    - destroy
