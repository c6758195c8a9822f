---
security_fixes:
  - Kubernetes - a restart could make an autoscaler add a second embedded pod without a leader block, and timestamps
    went back. The plan now refuses such an autoscaler, and the status alarms at two such pods.
