# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# New lists of TimeLock's servers.
---
plain-postgres:
  entries:
    - migrate.yml
    - server_list.yml
    - server_list.yml

plain-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml
    - server_list.yml
    - server_list.yml

resumed:
  entries:
    - migrate.yml
    - run: server_list.yml
      with: [kill after orders-2 stopped]
    - status.yml
    - resume.yml

aborted:
  setup: Cassandra
  entries:
    - migrate.yml
    - run: server_list.yml
      with: [kill after orders-2 stopped]
    - abort.yml
    - status.yml

a-node-fails:
  entries:
    - migrate.yml
    - break_start orders-2
    - server_list.yml
    - status.yml
