---
minor_changes:
  - The new variable ``timelock_accept_start_risk`` takes a reason, and lifts the refusals that only predict a failed
    start.
  - timelock_servers - a server that does not come back from a change gets its former files and version again, if that
    is safe.
security_fixes:
  - With an administrator's login in ``atlasdb_kvs_overrides``, functions, operators and triggers of the service's login
    ran as that administrator on PostgreSQL. See docs/upgrades.md for what to check.
  - Diffs, reports and patches showed the values next to a change, such as a webhook's URL.
bugfixes:
  - Without a health URL, a node counted as started at its open port. A rolling rehearsal or ``server_list`` could then
    take the quorum away, and outages were reported too short. A node now counts when it answers.
  - An idle thread of AtlasDB before 0.100.0 no longer makes a healthy node count as waiting.
  - The trial of a login only warns if the service connects with a setting that the trial does not reproduce, and a
    session at a standby no longer hides that the primary rejects the login.
  - On Kubernetes, a pod that is not ready and may have an overwritten file is named and replaced.
  - The ``patch`` of macOS applies the patches.
  - A rollback's refusals about the fence lead on, also if the old login was dropped or has lost its tables.
  - timelock_servers - a server keeps its Java unless the inventory names another, and a Java that cannot run the
    package is refused before the stop.
