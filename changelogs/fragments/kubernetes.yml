---
major_changes:
  - A Deployment or a StatefulSet on Kubernetes is planned, rehearsed, migrated and rolled back, with
    ``atlasdb_service_manager`` set to ``kubernetes``. The controller needs only ``kubectl``. The run leaves its change
    as a patch for the chart.
