---
bugfixes:
  - >-
    On Cassandra with a partitioner that hashes its keys, such as ``Murmur3Partitioner``, an outage scans the table
    ``_punch`` once, after the stop, for about 3 seconds at most. Each read of the bound scanned it before, which added
    20 seconds to the outage of a service with 100 days of rows.
  - >-
    A scan of ``_punch`` that ends at its time limit no longer counts as evidence that a block of timestamps is unused.
    The run checks the store's sessions instead, as it does if the table cannot be read.
