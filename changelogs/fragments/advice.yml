---
minor_changes:
  - The advice of a refusal (``do``) says what a person must do, and no longer names a playbook to run next. The last
    screen and ``status.yml`` give the command. A cause that several services share is spelt out once there.
