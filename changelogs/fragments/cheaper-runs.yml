---
minor_changes:
  - A run takes less of the controller's processor, which shortens the plan of a large fleet and the outage of a wide
    service. Its workers share the templates that they compile, and it sleeps while all forks are busy.
