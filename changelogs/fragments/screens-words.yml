---
minor_changes:
  - >-
    A row of the status fits 120 columns, and says ``closed`` of a closed store. Each command stands below the table on
    a line of its own, and so does the lock. The JSON has the same keys and values as before.
  - Screens and reports point to a section of the manual by the path of its page in the installed collection.
  - >-
    Before the outage, the plan lists what it could not check and what would settle it, once for the whole fleet. The
    JSON has that list in the new key ``unchecked``, and the report's sentences say what would settle each.
bugfixes:
  - >-
    The report shows the notes that hold at the end of the run (the new key ``notes`` of ``end``), and of the plan's
    notes only those on what the run's proofs rest on or leave out, such as ignored sessions. Its heading no longer
    counts a service that has failed as migrated or rolled back, and names an interrupted run as such.
  - >-
    A failure names its step by the title that the run has shown, and says which nodes do not serve, where it called
    them missing.
  - >-
    ``docs/refusals.md`` has its own remedy for each cause of a code. For ``fence-unsupported``,
    ``config-store-unsupported`` and ``reverse-multi-node`` its two columns gave opposite advice. The codes stay.
