---
minor_changes:
  - Docker's own engine is supported with compose, also under a unit or a program of supervisord. The plan refuses a
    unit that does not show which container is the service, and one whose stop would end a database in another
    container.
bugfixes:
  - A service stayed down if a unit ran ``docker compose up`` and its stop removed the container. The unit is now
    stopped and started.
  - On a host with glibc before 2.34, such as RHEL 8, TimeLock's names did not resolve for a service in a container.
    They are now resolved by the container's hosts file and DNS servers, whatever the host's C library. So is the
    store's name when a node tries the new login of a fence.
  - A failed start under supervisord without ``redirect_stderr`` had no cause. It now has the end of standard error.
  - "``atlasdb_manager_user`` was refused on RHEL 7, whose ``setpriv`` lacks ``--init-groups``."
