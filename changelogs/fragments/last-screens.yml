---
minor_changes:
  - >-
    Messages, notes and the report use the words of the glossary, such as "restored", "rolled back" and "final bound".
    Codes, JSON keys and stored values are unchanged. A script that reads the screen may need a change.
  - >-
    The alternative command after a failed run says what it does, and which serving nodes it stops.
  - >-
    The plan's columns ``PROOFS`` and ``WOULD`` are now ``DETECTED`` and ``ACTION``, and the status's ``AGREE`` is
    ``CONSISTENT``. JSON keys and values are unchanged.
  - >-
    The general note on unlisted poolers is in the report and in JSON, and no longer on each screen.
bugfixes:
  - >-
    Printed commands work as printed. The plan's command keeps ``timelock_confirmed_down``. If a run on another machine
    has the lock, the commands name it in ``timelock_take_over_run``, on condition that it has died. A ``--limit`` that
    splits a service gets a command for all its nodes, and a rename of several services gets one for each.
  - >-
    The plan's table says that a run would refuse a service while other clients use its store.
  - >-
    The report has the same fresh timestamp as the screen, and its heading counts a service that lacks only some nodes.
  - >-
    ``status.yml`` fails on ``internal-error``.
  - >-
    A run names a node that gets no patch because it could not be read at the end.
