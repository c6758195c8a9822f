---
bugfixes:
  - >-
    All roles - ``y`` and ``t`` now mean true in every boolean variable. The plan accepted them, but ``timelock_lost``,
    ``timelock_reverse_on_failure``, ``timelock_reverse_opens_store``, ``timelock_start_together`` and some others took
    them for false.
