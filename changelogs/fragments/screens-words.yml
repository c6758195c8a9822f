---
minor_changes:
  - >-
    A row of the status fits 120 columns, and says ``closed`` of a closed store. Each command stands below the table on
    a line of its own, and so does the lock. The JSON has the same keys and values as before.
  - Screens and reports point to a section of the manual by the path of its page in the installed collection.
