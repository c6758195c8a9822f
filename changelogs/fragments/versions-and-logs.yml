---
minor_changes:
  - >-
    timelock_servers - a new server writes its logs to rotated files in ``var/log``. Without that, TimeLock writes up to
    500 MB a day, which nothing rotates with ``timelock_server_manager=sls``. An existing server is not restarted; the
    run warns, and prints the setting to add.
  - >-
    kvs_login_info, node_info - a session says whether the server has asked for SCRAM, and ``atlasdb_version`` has the
    version of PostgreSQL's JDBC driver.
bugfixes:
  - >-
    migrate and the other playbooks that change services - with ansible-core 2.19.0 to 2.19.3 they name 2.19.4, where
    they ended with "Unexpected Exception". ``plan`` and ``status`` show their results there, and the plan warns of it.
  - >-
    plan - the checks of a start fit an old JDBC driver. Before 42.2.11, which AtlasDB before 0.541.0 lacks, the advice
    is ``targetServerType=master``, and ``primary`` is refused. Before 42.2.0, a login that needs SCRAM is found.
  - >-
    plan - a Cassandra keyspace with several data centres is refused before the stop if the client's version of AtlasDB
    would not start on it.
  - >-
    timelock_servers - with ``timelock_server_manager=sls``, a host's ``JAVA_11_HOME`` no longer replaces the Java that
    the role has tested.
