---
minor_changes:
  - >-
    In a clone, ``make test-real`` runs the main procedures against the real TimeLock server and the real AtlasDB
    client, from two folders of jars that you give it. See "The real TimeLock and client" in the development page.
