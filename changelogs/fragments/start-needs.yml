---
bugfixes:
  - plan - a service that served on old sessions was stopped although it could not start again, as after a rotated
    password or a revoked right. The plan now tries what a start needs, and refuses with ``node-would-not-start``.
  - reverse - the password of a login that a fence has disabled is checked before the stop, while it stays disabled.
  - node_online - a start failed with the saved ``JAVA_HOME`` of a JDK that an update had replaced. It is now repeated
    without such variables, and a failed start names the variables that the run has supplied.
  - migrate - a node that was broken before the first run blocked the migration while its host answered. With
    ``timelock_confirmed_down`` it stays held, and the other nodes move.
