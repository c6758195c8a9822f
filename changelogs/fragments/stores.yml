---
security_fixes:
  - migrate - a forgotten node behind a pooler that no other node uses went unnoticed while that pooler had no session,
    and timestamps went back. Each pooler in ``timelock_kvs_poolers``, and on the hosts of ``postgres_poolers``, is now
    asked. Plan and report say what only a fence covers.
  - plan - on hosts with two Cassandra clusters, the CQL port could be that of the other cluster. It is now compared
    with the Thrift port that the service uses.
minor_changes:
  - plan - a PostgreSQL that withholds the functions of its WAL, its identifier, or its views of replication and locks
    is migrated. Plan and report say what was not seen.
bugfixes:
  - PgBouncer's list missed an idle client whose login had been slow, if its database came from the fallback entry
    (``*``). Such a client is now found.
  - migrate - behind a PgBouncer with ``application_name_add_host``, the run took its own session for a stranger's, and
    no entry of ``timelock_ignore_sessions`` matched.
  - plan - a store that turns the connection down gets the remedy of its reason, such as a connection limit, a disabled
    login, a server that is starting, or a password that ends in a line break.
