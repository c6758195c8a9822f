---
minor_changes:
  - plan, migrate - the plan, the verdict of a failure and its report give the command to type next.
bugfixes:
  - migrate - the lock of a killed run is taken over while its process is still a zombie.
  - migrate - a run that has lost its lock no longer says that nodes are held which another run has started.
