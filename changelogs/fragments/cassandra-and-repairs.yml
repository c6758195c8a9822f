---
minor_changes:
  - repair - ``timelock_repair_action`` invalidates a store again, raises its bound, fast-forwards its namespace, opens
    it, or accepts its invalidation. ``status`` prints the command.
  - rehearse - ``timelock_rehearse_closes_store`` leaves the store closed to a node that gets its new file too early.
  - rename_namespace - the new namespace begins a billion above the old one, so that a client refuses the old one.
  - "``timelock_confirmed_down`` also takes a host of Cassandra whose connections cannot be checked."
  - "``requirements.txt`` accepts older releases of each library."
security_fixes:
  - status - after a store and the old files were restored, it reported no fault until a node had repeated timestamps.
  - Cassandra could answer "applied" to a write that a row with a later time ignored, and the bound was then lost.
bugfixes:
  - The loss of one host of Cassandra after the invalidation no longer leaves the service down.
  - The plan warns if the keyspace ``atlasdb_timelock`` needs a data centre that the service does not.
  - Cassandra's members are read as its driver reads them, and refusals name the keyspace, node or setting at fault.
  - status - it fails for a stopped embedded service whose timestamp table was emptied.
  - resume - it fails, with the cause, for a service that is down and whose timestamp table is empty.
  - An older ansible-core gets a clear error, and a controller without ``/proc`` knows that its killed run is dead.
  - The HTML report marks the nodes that the last screen calls unverified.
