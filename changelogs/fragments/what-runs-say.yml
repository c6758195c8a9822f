---
bugfixes:
  - The plan's estimate of an outage comes only from earlier runs that took the same procedure without a fault, and found
    the service as it is now. That of a workload that was never timed includes the grace period of its pods.
