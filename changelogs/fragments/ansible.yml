---
bugfixes:
  - plan, status - with ``display_ok_hosts = false`` no table was printed. The tables are now plain lines, whatever that
    setting says.
