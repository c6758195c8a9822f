---
security_fixes:
  - >-
    A refusal for missing rights on PostgreSQL no longer advises to make a login a member of an administrator. If
    ``postgres`` owned the tables, as after ``pg_restore --no-owner``, it printed ``GRANT postgres TO orders``, which
    lets the service become a superuser. A fence printed the like for its new login. If you ran such a statement, revoke
    it, and follow the new advice. ``\du`` in ``psql``, or ``\drg`` since version 16, lists the memberships.
minor_changes:
  - >-
    The plan prints the least statements for missing rights on PostgreSQL, such as ``ALTER TABLE ... OWNER TO``, or
    ``CREATE SCHEMA`` in place of ``GRANT CREATE ON DATABASE``. They fit the server's version, and the administrator of
    a hosted database can run them. A denied read or connection prints its statement too.
bugfixes:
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
