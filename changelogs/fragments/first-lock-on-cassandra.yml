---
bugfixes:
  - migrate - of several services that took their first lock on one Cassandra cluster at once, one could fail with
    ``kvs-unreachable`` before its outage.
