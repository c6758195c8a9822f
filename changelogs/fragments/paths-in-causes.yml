---
bugfixes:
  - The cause of a pod that does not serve shows the path of its configuration and of its mounted files. A path that was
    also the value of an environment variable was masked like a secret.
