---
bugfixes:
  - PostgreSQL - the trial of statements in step 1, also of a rehearsal, took a lock that standbys replay. A long reader
    on a standby was cancelled, and with ``remote_apply`` commits waited for up to 30 s. With standbys the trial now
    uses a temporary copy of the table.
  - Report - the page of a killed run no longer speaks of a cause to fix (``interrupted`` in the JSON). The page of a
    resumed run says from when its seconds count, and that its nodes were held already. The store's names are labelled.
  - The callback ``progress`` no longer has Ansible's "Pausing for" among its lines.
minor_changes:
  - The plan says what a long reader on a standby would cost the invalidation.
  - The plan says in one sentence which nodes will stop and for about how long, in place of "Expected outage".
  - A run that goes well repeats its verdict below the recap, and shows the title of its seventh step before the start.
  - Ansible's default callback no longer shows the collection's skipped tasks, includes and ``set_fact`` tasks, unless
    the call has ``-v`` or sets ``display_skipped_hosts`` or ``display_ok_hosts``. Tasks that pass in a good run are
    called "Check that ..." in place of "Refuse unless ...".
