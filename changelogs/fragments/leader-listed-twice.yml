---
bugfixes:
  - plan - a leader of TimeLock that is listed by two names is refused as ``timelock-clusters-differ``, like any server
    listed twice, and not as ``timelock-many-leaders``.
