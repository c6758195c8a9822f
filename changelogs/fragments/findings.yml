---
minor_changes:
  - The result of fleet_plan and the report give the kind of each note in ``note_kinds``, so that no program has to read
    the sentences. Some refusals say in ``concerns`` what they are about.
bugfixes:
  - A runtime configuration that cannot be parsed is no longer reported with the path of the install configuration in
    front.
  - The report lists a history of timestamps that was not checked also if the store's use went unseen for the same
    reason.
