---
security_fixes:
  - >-
    repair - if a ``raise`` or ``fast-forward`` with ``timelock_highest_issued`` was refused after a restore that the
    status cannot see, the last screen printed a start of the nodes, or ``resume``. That repeated timestamps. It now
    prints the repair again, with what it lacks. If you have followed such a screen and never ran the repair, see
    'Timestamps went back' in the manual.
