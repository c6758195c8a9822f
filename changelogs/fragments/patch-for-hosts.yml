---
minor_changes:
  - A run that changes the configuration of a node on a host leaves that change as ``RUN.HOST.patch`` beside its report,
    as it does for a workload. The end of the run names the patches in one line for hosts, and one for workloads.
  - handover_report - ``patches`` has those of hosts too, and ``patch_lines`` has the lines that name them.
  - node_info - returns ``last_change``, the files before and after the last change that a run has made.
bugfixes:
  - A workload's patch had wrong line numbers below a secret of several lines, and left out a line in which only a
    password had changed.
