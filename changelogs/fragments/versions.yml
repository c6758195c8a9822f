---
breaking_changes:
  - all playbooks - the controller needs ansible-core 2.22 or later, on Python 3.14 or later. Make a new virtual
    environment as the README says, and give an execution environment a newer base image.
  - all playbooks - nodes and all other hosts need Python 3.9 or later, as ansible-core does. Install it there, and name
    it in ``ansible_python_interpreter``.
  - all playbooks - ``requirements.txt`` asks for the latest release of each library. Install it again.
  - all playbooks - ``requirements.txt`` has only what PostgreSQL needs, and so installs on Python 3.15 without a
    compiler. For Cassandra, also install ``cassandra-driver``, and for ``timelock_via_kubernetes``,
    ``websocket-client``. The plan prints the command (``controller-requirements``). An execution environment has both.
bugfixes:
  - plan - a node's key store is checked also if the service's user cannot read Python's library.
