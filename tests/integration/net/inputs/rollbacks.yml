# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Rollbacks.
---
plain-postgres:
  entries:
    - migrate.yml
    - reverse.yml
    - status.yml
    - migrate.yml

plain-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml
    - reverse.yml
    - status.yml
    - migrate.yml

with-a-fence-postgres:
  options: [a fence]
  entries:
    - migrate.yml
    - reverse.yml

with-a-fence-cassandra:
  setup: Cassandra
  options: [a fence]
  entries:
    - migrate.yml
    - reverse.yml

opens-the-store:
  options: [a rollback that opens the store]
  entries:
    - migrate.yml
    - reverse.yml -e timelock_reverse_margin=50000000

timelock-is-lost-postgres:
  entries:
    - migrate.yml
    - destroy_timelock
    - status.yml
    - reverse.yml
    - reverse.yml -e timelock_lost=true -e timelock_highest_issued=NUMBER

timelock-is-lost-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml
    - destroy_timelock
    - status.yml
    - reverse.yml
    - reverse.yml -e timelock_lost=true -e timelock_highest_issued=NUMBER

resumed-postgres:
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [kill after store closed]
    - status.yml
    - resume.yml

resumed-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [kill after store closed]
    - status.yml
    - resume.yml

aborted:
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [kill after orders-3 stopped]
    - abort.yml
