# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Restored backups, each history named for its first parts and faults.
---
dump+lose-store:
  setup: Cassandra
  options: [the client's own migration]
  waits: true
  entries:
    - back up backup_1
    - migrate.yml
    - server_list.yml
    - restore: {dump: backup_1}
    - status.yml
    - run: repair.yml -e timelock_repair_action=invalidate
      with: [lose_store before lock taken]
    - status.yml
    - repair.yml -e timelock_repair_action=invalidate
    - status.yml
    - resume.yml
    - status.yml

files+start:
  setup: Cassandra without cassandra_nodes
  options: [a rollback that opens the store]
  waits: true
  entries:
    - rehearse.yml
    - back up backup_2
    - restore: {files: backup_2}
    - rehearse.yml
    - start orders-1
    - start orders-2
    - start orders-3
    - status.yml

files+tables+lose-store:
  setup: Cassandra without cassandra_nodes
  options: [a rollback that opens the store]
  entries:
    - back up backup_1
    - migrate.yml
    - restore: {files: backup_1, tables: backup_1}
    - status.yml
    - run: repair.yml -e timelock_confirmed_down=orders-1,orders-2,orders-3 -e timelock_repair_action=raise
      with: [lose_store before lock taken]
    - status.yml
    - repair.yml -e timelock_confirmed_down=orders-1,orders-2,orders-3 -e timelock_repair_action=raise
    - start orders-1
    - start orders-2
    - start orders-3
    - status.yml

files+tables-alone+lose-answer:
  entries:
    - migrate.yml
    - back up backup_2
    - reverse.yml
    - restore: {files: backup_2, tables_alone: backup_2}
    - status.yml
    - run: >-
        repair.yml -e timelock_repair_action=invalidate -e timelock_highest_issued=2707010093 -e
        timelock_adopt_namespace=true
      with: [lose_answer before lock taken, kill before lock taken]
    - status.yml
    - >-
      repair.yml -e timelock_repair_action=invalidate -e timelock_highest_issued=2707010093 -e
      timelock_adopt_namespace=true
    - status.yml
    - resume.yml
    - status.yml

tables+timelock+hosts:
  setup: PostgreSQL behind a pooler
  nodes: 2
  entries:
    - back up backup_1 and work on
    - migrate.yml
    - back up backup_2 and work on
    - reverse.yml
    - back up backup_3
    - restore: {tables: backup_3, timelock: backup_2, hosts: backup_1}
    - status.yml
    - >-
      repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=2708010064 -e
      timelock_accept_identity=restored
    - >-
      repair.yml -e timelock_confirmed_down=orders-1,orders-2 -e timelock_repair_action=raise -e
      timelock_highest_issued=2708010064 -e timelock_accept_identity=restored
    - status.yml
    - status.yml

timelock+files+tables-alone:
  setup: Cassandra without cassandra_nodes
  options: [starts all together]
  entries:
    - migrate.yml
    - reverse.yml
    - abort.yml
    - back up backup_3
    - restore: {timelock: backup_3, files: backup_3, tables_alone: backup_3}
    - resume.yml
    - status.yml
    - >-
      repair.yml -e timelock_confirmed_down=orders-1,orders-2,orders-3 -e timelock_repair_action=raise -e
      timelock_highest_issued=115010092
    - status.yml

timelock+store+files:
  setup: Cassandra without cassandra_nodes
  options: [a fence]
  entries:
    - repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=NUMBER
    - back up backup_2
    - restore: {timelock: backup_2, store: backup_2, files: backup_2}
    - repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=2695010008
    - >-
      repair.yml -e timelock_confirmed_down=orders-1,orders-2,orders-3 -e timelock_repair_action=raise -e
      timelock_highest_issued=2695010008
    - start orders-1
    - start orders-2
    - start orders-3
    - status.yml
    - status.yml

timelock+table:
  setup: Cassandra without cassandra_nodes
  nodes: 5
  entries:
    - back up backup_1 and work on
    - migrate.yml
    - reverse.yml
    - back up backup_3 and work on
    - migrate.yml
    - restore: {timelock: backup_3, table: backup_1}
    - abort.yml
    - status.yml
    - repair.yml -e timelock_repair_action=invalidate
    - status.yml
    - resume.yml
    - status.yml

timelock+tables+hosts:
  options: [no rollback after a failed start]
  entries:
    - migrate.yml
    - back up backup_2
    - restore: {timelock: backup_2, tables: backup_2, hosts: backup_2}
    - status.yml
    - run: resume.yml
      with: [kill before lock taken]
    - status.yml
    - resume.yml
    - status.yml
    - repair.yml -e timelock_repair_action=accept
    - status.yml
