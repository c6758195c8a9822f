---
# What an execution environment with this collection needs, by names in the collection's folder. The packages bring what
# they need of the system. How to build one: docs/execution-environment.md.
version: 3
dependencies:
  python: meta/ee-requirements.txt
