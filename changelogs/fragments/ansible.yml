---
bugfixes:
  - plan, status - with ``display_ok_hosts = false`` no table was printed. The tables are now plain lines, whatever that
    setting says.
  - all playbooks - one failed SSH connection could leave a service down. Each call of a node is now repeated three
    times, unless you have set Ansible's own number of retries. A host that falls silent is called lost after 75 s.
  - hooks and ``atlasdb_config_template`` had no facts. They are gathered at the plan, for nodes that have either.
  - plan - a hook with an undefined variable or a broken template failed in the outage. It is refused before the stop.
  - migrate - a template that gives another text each time, as with ``template_run_date``, was always refused as
    ``plan-stale``. It is rendered once for a run, and its comments do not make a plan file stale.
  - client_config_info - a call outside of a role ended with an error of Python if the node had a hook.
  - plan - warns if ``timelock_report_dir`` cannot be written.
  - plan - the table said ``migrate`` although the fleet as a whole was refused.
  - all playbooks - ``--start-at-task``, and ``--limit`` with a host that has the name of its group, get a remedy that
    fits.
  - side by side, a service could hang for ever as it began, on a lock that a callback held for another service.
