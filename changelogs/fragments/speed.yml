---
minor_changes:
  - roles - with pipelining, a call on a node takes about a fifth less processor time.
  - roles - the other nodes of a service no longer skip each task of its first start.
  - roles - a run loads Cassandra's driver only if a service uses that store.
