# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Repairs.
---
raise-postgres:
  entries:
    - rehearse.yml
    - back up first and work on
    - restore: {table: first}
    - status.yml
    - repair.yml -e timelock_repair_action=raise
    - status.yml

raise-cassandra:
  setup: Cassandra
  entries:
    - rehearse.yml
    - back up first and work on
    - restore: {table: first}
    - status.yml
    - repair.yml -e timelock_repair_action=raise
    - status.yml

invalidate-postgres:
  entries:
    - back up first
    - migrate.yml
    - restore: {store: first}
    - status.yml
    - repair.yml -e timelock_repair_action=invalidate
    - resume.yml

invalidate-cassandra:
  setup: Cassandra
  entries:
    - back up first
    - migrate.yml
    - restore: {store: first}
    - status.yml
    - repair.yml -e timelock_repair_action=invalidate
    - resume.yml

fast-forward-postgres:
  entries:
    - migrate.yml
    - back up first and work on
    - restore: {timelock: first}
    - status.yml
    - repair.yml -e timelock_repair_action=fast-forward -e timelock_highest_issued=NUMBER
    - resume.yml

fast-forward-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml
    - back up first and work on
    - restore: {timelock: first}
    - status.yml
    - repair.yml -e timelock_repair_action=fast-forward -e timelock_highest_issued=NUMBER
    - resume.yml

open-postgres:
  entries:
    - migrate.yml
    - reverse.yml
    - repair.yml -e timelock_repair_action=open

open-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml
    - reverse.yml
    - repair.yml -e timelock_repair_action=open

accept-a-moved-database:
  entries:
    - rehearse.yml
    - crash orders-1
    - crash orders-2
    - crash orders-3
    - back up first
    - restore: {dump: first}
    - status.yml
    - start orders-1
    - start orders-2
    - start orders-3
    - status.yml
    - repair.yml -e timelock_repair_action=accept
    - status.yml

invalidated-by-hand-postgres:
  entries:
    - invalidate_by_hand
    - status.yml
    - repair.yml
    - repair.yml -e timelock_accept_unproven=checked

invalidated-by-hand-cassandra:
  setup: Cassandra
  entries:
    - invalidate_by_hand
    - status.yml
    - repair.yml
    - repair.yml -e timelock_accept_unproven=checked

held-nodes-and-no-record:
  entries:
    - migrate.yml
    - back up first
    - run: reverse.yml
      with: [kill after orders-3 stopped]
    - restore: {tables_alone: first}
    - status.yml
    - reverse.yml
    - resume.yml
    - repair.yml -e timelock_repair_action=fast-forward -e timelock_highest_issued=NUMBER

held-nodes-and-a-record-from-before-the-rename:
  entries:
    - migrate.yml
    - back up first
    - rename_namespace.yml -e timelock_rename_to=sales
    - run: reverse.yml
      with: [kill after orders-3 stopped]
    - restore: {store: first}
    - fail_over
    - status.yml
    - reverse.yml -e timelock_accept_identity=restored
    - repair.yml -e timelock_repair_action=invalidate

held-nodes-and-a-record-from-before-the-start:
  entries:
    - run: migrate.yml
      with: [kill after store invalidated]
    - back up first
    - resume.yml
    - run: reverse.yml
      with: [kill after orders-3 stopped]
    - restore: {store: first}
    - fail_over
    - status.yml
    - abort.yml -e timelock_accept_identity=restored
    - resume.yml -e timelock_accept_identity=restored
