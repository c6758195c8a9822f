---
security_fixes:
  - >-
    A printed command no longer lets the shell or Ansible run what the record, the inventory or a node has put into it.
    The name of the run that has the lock, which the service's database login can write, could run a program on the
    controller through the advice to add ``-e timelock_take_over_run=RUN``. A value that is not plain is now printed as
    JSON, and one that looks like a template is marked as text. So a lock is also taken over if that name has a blank.
bugfixes:
  - >-
    A printed command no longer has a hook or clean-up file that this controller lacks, as after a CI job that was
    killed in another workspace. The status names the file (``hook-missing``), and says which option to add.
  - >-
    The plan refuses a ``timelock_cleanup_tasks`` that cannot be loaded. Before, the run changed the services and then
    failed with "no reason given".
  - >-
    A failed task without a message is explained by the rest of its result: a file that could not be included, the
    failed item of a loop, ``failed_when``, ``until``, or an exit status.
