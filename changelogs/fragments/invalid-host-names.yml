---
bugfixes:
  - a host name with an empty or overlong part, such as ``db..example``, counts as unreachable. It raised
    ``UnicodeError`` for PostgreSQL, and in the look at a node or at a server of TimeLock.
