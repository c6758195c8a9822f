---
security_fixes:
  - >-
    A refusal for missing rights on PostgreSQL no longer advises to make a login a member of an administrator. If
    ``postgres`` owned the tables, as after ``pg_restore --no-owner``, it printed ``GRANT postgres TO orders``, which
    lets the service become a superuser. A fence printed the like for its new login. If you ran such a statement, revoke
    it, and follow the new advice. ``\du`` in ``psql``, or ``\drg`` since version 16, lists the memberships.
  - >-
    A service's trigger, rule or check on its timestamp table no longer runs as the administrator in
    ``atlasdb_kvs_overrides``. The run makes such a write as the service's role. Unless the run's login is a superuser,
    that role needs ``TEMPORARY`` on the database, which is PostgreSQL's default. The plan prints what is missing.
minor_changes:
  - >-
    A refusal for missing rights on Cassandra no longer advises ``GRANT CREATE ON ALL KEYSPACES``. It prints the
    statement that creates the keyspace ``atlasdb_timelock``, and a grant on that keyspace alone.
  - >-
    The plan prints the least statements for missing rights on PostgreSQL, such as ``ALTER TABLE ... OWNER TO``, or
    ``CREATE SCHEMA`` in place of ``GRANT CREATE ON DATABASE``. They fit the server's version, and the administrator of
    a hosted database can run them. A denied read or connection prints its statement too.
bugfixes:
  - >-
    The plan of a new server list refuses if the run could not make the handover record. Only the run said so.
  - >-
    A site's own triggers on the handover record, such as an audit that an event trigger adds to each table, work again
    as with 1.0.0, with the service's login and with an administrator's. With 1.1.0, runs failed or were refused, also
    ``resume`` and ``abort``. The plan now refuses an event trigger that would run a service's code as an administrator.
  - >-
    A fence on PostgreSQL no longer asks that the new login own tables that the old one does not own.
  - >-
    On PostgreSQL 10, the workers of a node's parallel query no longer count as unknown clients.
  - >-
    A schema whose name has a percent sign works on PostgreSQL, and so does a data centre whose name has a quote on
    Cassandra. A printed SQL statement also works for a name with an unprintable character, and for a withheld function
    that shares its name with others.
