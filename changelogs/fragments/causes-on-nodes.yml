---
minor_changes:
  - node_info - returns ``restarts``, ``ended``, ``coming`` and ``start_timeout``, and in ``process`` who else has a port
    of the service.
bugfixes:
  - A program that has taken the port of a stopped node is named with its number and command, and is not taken for the
    service.
