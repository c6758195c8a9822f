---
bugfixes:
  - A printed command keeps the SSH options, ``--forks``, ``--timeout``, ``--module-path`` and ``-e`` of the call. A
    value that may be a secret is left out, and the line above the command names its option.
