---
minor_changes:
  - reverse, rename_namespace - if TimeLock's leader changes or restarts while the run watches the namespace, the run
    watches again. It used to give up, in a rollback even with the service down.
  - all procedures - if nodes would stay held only because a check is outdated, the run takes its steps once more.
  - repair - ``accept`` also records a database that has moved, while its nodes serve. ``status`` prints the command.
    Later stops then raise no alarm.
breaking_changes:
  - rehearse - a rehearsal has TimeLock create the namespace, and so finds ``timelock-client-limit`` before the day of
    the migration. Choose the namespace before you rehearse.
  - all procedures - an after-start hook that needs a variable of the before-stop hook is refused
    (``inventory-vars-invalid``), since ``resume`` could never finish it. Take the value from the inventory or a file.
  - migrate - with ``timelock_migration`` set to ``automated``, a ``timelock_client_log`` that a node cannot read is
    refused in the plan (``inventory-vars-invalid``). Correct the path.
  - all procedures - Cassandra is refused while its living nodes disagree on the schema (``kvs-rejected``). Finish its
    upgrade first.
  - timelock_servers - the request log no longer holds requests up while it is rotated, which could start an election.
    The next run restarts the servers whose logs it limits, one at a time. If you have set appenders of your own under
    ``server.requestLog``, add ``neverBlock`` to each.
bugfixes:
  - plan - the trial of a login connects as the JDBC driver does. It takes only the first address of a name, sends the
    parameters that a pooler may reject, and trusts an expired certificate that is in ``sslrootcert``.
  - plan - a database address that a node cannot reach also refuses a migration with a fence.
  - plan - if the controller rejects PostgreSQL's certificate, the refusal says why, for example that it has expired.
  - plan - a file that ends in a block scalar without a newline is refused with its line and a remedy.
  - plan - the nodes' sessions are found behind a gateway that passes the login ``orders@db1`` on as ``orders``.
  - reverse - ``reverse-multi-node`` names the node to keep, and prints the rollback to type once the others have left.
  - resume - a rolling rehearsal whose service was down could fail behind a pooler, or with ``cassandra_nodes``.
  - all procedures - if no patch can be written, the run says so, and still says to keep configuration management
    paused.
  - all playbooks - the time to read a folder of rotated logs grows in proportion to their number.
