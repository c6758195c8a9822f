---
minor_changes:
  - One bad node costs one node. If the first node fails, the next one is the first, and a migration or a rename is
    rolled back only if no node comes to serve. The printed command starts the mended node, and restarts no other.
  - An unfinished run goes on without a node that cannot be reached or written to, if the record shows that this is
    safe, or else puts the others back. The record now says on which side each node may live.
  - The nodes of a migrated service that are down are started, although another one cannot be reached.
  - A rollback goes on without a held node that cannot get its embedded file, or was added after the migration. That
    node stays held.
bugfixes:
  - A migration also rolls back by itself if TimeLock answers with errors, or has reached its limit of namespaces,
    before any node was on it.
  - Another program on a stopped node's port no longer keeps the node from being proved gone.
