# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Migrations, and their resume and abort.
---
one-of-two-lost-store-hosts-is-confirmed:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [kill after orders-3 stopped]
    - lose_ssh store-2
    - lose_ssh store-3
    - resume.yml -e timelock_confirmed_down=127.0.8.3
    - resume.yml -e timelock_confirmed_down=127.0.8.2,127.0.8.3

plain-postgres:
  entries:
    - migrate.yml
    - migrate.yml

plain-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml
    - migrate.yml

behind-a-pooler:
  setup: PostgreSQL behind a pooler
  entries:
    - migrate.yml

without-cassandra-nodes:
  setup: Cassandra without cassandra_nodes
  entries:
    - migrate.yml

with-a-fence-postgres:
  options: [a fence]
  entries:
    - migrate.yml

with-a-fence-cassandra:
  setup: Cassandra
  options: [a fence]
  entries:
    - migrate.yml

automated-postgres:
  options: [the client's own migration]
  entries:
    - migrate.yml

automated-cassandra:
  setup: Cassandra
  options: [the client's own migration]
  entries:
    - migrate.yml

five-nodes-start-together:
  nodes: 5
  options: [starts all together]
  entries:
    - migrate.yml

one-node:
  nodes: 1
  entries:
    - migrate.yml

window-limit:
  entries:
    - run: migrate.yml -e timelock_window_limit=60
      with: [wait after orders-1 stopped]
    - status.yml

proofs-grow-old:
  entries:
    - run: migrate.yml
      with: [wait after namespace moved]
    - status.yml

no-node-starts-on-timelock-postgres:
  entries:
    - run: migrate.yml
      with: [break_new_file after lock taken]
    - status.yml

no-node-starts-on-timelock-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [break_new_file after lock taken]
    - status.yml

no-node-starts-and-no-rollback:
  options: [no rollback after a failed start]
  entries:
    - run: migrate.yml
      with: [break_new_file after lock taken]
    - status.yml
    - abort.yml

a-node-fails-to-start:
  entries:
    - break_start orders-3
    - migrate.yml
    - status.yml
    - repair orders-3
    - resume.yml

a-further-node-joins:
  entries:
    - migrate.yml
    - add_embedded
    - status.yml
    - migrate.yml

a-colleague-takes-over:
  entries:
    - run: migrate.yml
      with: [kill after store invalidated]
    - change_operator
    - resume.yml
    - resume.yml -e timelock_take_over_run=20270115T090000Z-000001

resume-after-the-stop-postgres:
  entries:
    - run: migrate.yml
      with: [kill after orders-2 stopped]
    - resume.yml

resume-after-the-stop-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [kill after orders-2 stopped]
    - resume.yml

abort-after-the-stop-postgres:
  entries:
    - run: migrate.yml
      with: [kill after orders-2 stopped]
    - abort.yml

abort-after-the-stop-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [kill after orders-2 stopped]
    - abort.yml

resume-before-the-invalidation-postgres:
  entries:
    - run: migrate.yml
      with: [kill before store invalidated]
    - resume.yml

resume-before-the-invalidation-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [kill before store invalidated]
    - resume.yml

abort-before-the-invalidation-postgres:
  entries:
    - run: migrate.yml
      with: [kill before store invalidated]
    - abort.yml

abort-before-the-invalidation-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [kill before store invalidated]
    - abort.yml

resume-after-the-first-start-postgres:
  entries:
    - run: migrate.yml
      with: [kill after orders-1 started]
    - resume.yml

resume-after-the-first-start-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [kill after orders-1 started]
    - resume.yml

abort-after-the-first-start-postgres:
  entries:
    - run: migrate.yml
      with: [kill after orders-1 started]
    - abort.yml

abort-after-the-first-start-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [kill after orders-1 started]
    - abort.yml

answer-to-the-invalidation-is-lost-postgres:
  entries:
    - run: migrate.yml
      with: [lose_answer before store invalidated]

answer-to-the-invalidation-is-lost-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [lose_answer before store invalidated]

invalidation-arrives-after-the-abort:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [delay_write_and_kill before store invalidated]
    - abort.yml
    - arrive
    - status.yml

power-cut-in-the-hold:
  entries:
    - run: migrate.yml
      with: [cut_power before orders-2 held]
    - come_back orders-2
    - status.yml
    - resume.yml
