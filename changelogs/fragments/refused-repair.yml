---
security_fixes:
  - >-
    reverse - if a rollback with ``timelock_lost`` failed while it stopped the nodes, it started them again on TimeLock.
    A TimeLock that ran without its data then repeated timestamps. The nodes now stay held. If that has happened to you,
    see 'Timestamps went back' in the manual.
  - >-
    repair - if a ``raise`` or ``fast-forward`` with ``timelock_highest_issued`` was refused after a restore that the
    status cannot see, the last screen printed a start of the nodes, or ``resume``. That repeated timestamps. It now
    prints the repair again, with what it lacks. If you have followed such a screen and never ran the repair, see
    'Timestamps went back' in the manual.
