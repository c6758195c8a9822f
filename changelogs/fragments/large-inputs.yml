---
bugfixes:
  - >-
    The time of a plan or a status grows in proportion to the number of services. It grew with its square, so that 3,000
    services took minutes without any call on a node. The same holds now for dependent services, the nodes of a service,
    the sessions of a store, the pods of a workload, the sockets of a host, the lines of a journal or a log,
    and the secrets to mask.
