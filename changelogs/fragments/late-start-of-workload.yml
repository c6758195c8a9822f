---
bugfixes:
  - >-
    Kubernetes - a start of an earlier run that was still at work could scale a held workload up after a later run had
    staged its file. No timestamp went back, since the later run stopped those pods. Now that start makes no pod.
