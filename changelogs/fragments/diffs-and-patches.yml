---
security_fixes:
  - >-
    plan - in 1.1.0 the diff of a template lacked a changed line if its old and its new value also stood elsewhere in
    the file, as ``true`` and ``false`` do. The run wrote that change all the same. If you migrated with
    ``atlasdb_config_template``, read the run's patch. A diff now has every changed line, also that of
    a password, and true line numbers.
bugfixes:
  - >-
    plan, migrate, rehearse, reverse, rename_namespace, server_list - the plan refuses a Java option that would undo the
    run's edit, such as ``-Ddw.atlasdb.leader.localServer``, also if ``atlasdb_config_harmless_keys`` lists it. Such a
    run used to fail in the outage, or to leave the old setting in force.
  - >-
    migrate - a plan file of 1.0.0 was refused as stale if the service had a template and a value of several lines.
  - >-
    migrate, reverse - ``git apply`` failed for a patch whose change stood next to an ordinary value, such as
    ``transactionReadTimeoutMillis: 3600000``.
  - >-
    plan - a diff no longer masks booleans, timeouts, hosts, paths and other values that are no secrets.
minor_changes:
  - >-
    A patch is a plain unified diff, and no longer removes lines to add them again. Use ``git apply``, which also
    notices a copy that has changed. Use GNU ``patch --fuzz=0 -p1`` only on an unchanged copy.
  - >-
    The time for the patch of a large file grows with its length, and no longer with the square of it.
