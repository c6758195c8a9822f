---
bugfixes:
  - >-
    All roles - ``y`` and ``t`` now mean true in every boolean variable. The plan accepted them, but ``timelock_lost``,
    ``timelock_reverse_on_failure``, ``timelock_reverse_opens_store``, ``timelock_start_together`` and some others took
    them for false.
  - >-
    plan - it no longer refuses nodes whose ``atlasdb_service_is_new`` or ``timelock_adopt_namespace`` differ only in
    spelling, such as the text ``yes`` and the boolean ``true``.
