---
minor_changes:
  - timelock_servers - the admin port of a new server listens on loopback. A configured server keeps what it has, with a
    warning if other hosts can reach it. ``timelock_server_admin_address`` chooses the address.
  - timelock_servers - a bootstrap that fails says what each server is left with, and that a second run finishes it
    (``server-bootstrap-unfinished``).
  - timelock_info, timelock_fast_forward - a refusal has the remedy for its cause, such as a name, a route, a closed
    port, a proxy, each fault of a certificate, or slow answers, for which it names ``timelock_timeout``. Each of the
    ``nodes`` has it as ``do``.
  - plan - a client of AtlasDB 0.1140.0 or later gets a warning if TimeLock's package is older than 0.1606.0.
bugfixes:
  - timelock_servers - if one server could not be reached, the run said that ``--limit`` leaves out all of them. It
    now names that server, and the cause.
  - timelock_servers - calls during the first election, the rolling restart and the proof gave up after 30 s, whatever
    ``timelock_server_start_timeout`` said.
  - timelock_servers - no run could start the servers of an unfinished bootstrap once several of them were down, since
    they still had ``is-new-service`` switched on.
  - timelock_info, timelock_fast_forward - a request was given up after 5 s and a handshake after 2 s, however long the
    timeout was. Both now grow with a timeout above 30 s.
  - timelock_info - with a short timeout, ``timelock-many-leaders`` could leave out a server, or be missed.
