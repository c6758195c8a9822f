---
minor_changes:
  - A failed start has a ``cause_kind`` beside its ``cause``, in the result of ``node_online`` and in the report, and
    ``node_info`` has it as ``cause.kind``. The last screen shows the cause first, in one line.
  - The new ``atlasdb_health_timeout`` sets how long an answer of the health URL may take, and messages name that limit.
bugfixes:
  - The cause of a failed start is the root of a stack trace, also in Dropwizard's layouts, and the key of a file that
    Dropwizard refuses. A line of a request log is no cause, and ``OOMKilled`` comes before a pod's log.
  - A health URL that refuses a good login early in a start no longer fails that start. The login is sent again when
    ``atlasdb_start_timeout`` has passed. A login that gets 403 is no longer repeated at each poll.
  - A password for ``become`` that has not worked is sent once, with every method of ansible-core and community.general.
    The message names the cause, such as a login that is not in sudoers, or a sudo-rs that wants a password.
  - A crash of a service on Dropwizard no longer counts as two restarts.
