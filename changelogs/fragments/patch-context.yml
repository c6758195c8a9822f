---
security_fixes:
  - "migrate, reverse - a run's patch had no context. ``git apply``, or ``patch`` on a copy with a line more, put a
    block under another key and reported success. Check the files that you have patched. A patch now gives the right
    file or fails, with both programs."
