---
security_fixes:
  - >-
    reverse, rehearse, resume, abort and the recovery of a failed migration - several embedded nodes or pods were
    started together if each had any leader block. With blocks that name only the node itself, the same ``localServer``
    twice, or different ``leaders``, each led itself and timestamps went back, while ``status`` agreed. They now start
    together only if one election covers them all. Otherwise the run is refused before the stop, or leaves the other
    nodes held if it has begun. Run ``status.yml``, which reports such a service as ``second-timestamp-service``, and
    see "Several elections" in the runbook.
