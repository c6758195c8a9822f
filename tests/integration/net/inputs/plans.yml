# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Plans, statuses and check mode.
---
embedded-postgres:
  entries:
    - plan.yml
    - status.yml

embedded-cassandra:
  setup: Cassandra
  entries:
    - plan.yml
    - status.yml

behind-a-pooler:
  setup: PostgreSQL behind a pooler
  entries:
    - plan.yml
    - status.yml

without-cassandra-nodes:
  setup: Cassandra without cassandra_nodes
  entries:
    - plan.yml
    - status.yml

with-a-fence-postgres:
  options: [a fence]
  entries:
    - plan.yml

with-a-fence-cassandra:
  setup: Cassandra
  options: [a fence]
  entries:
    - plan.yml

automated:
  options: [the client's own migration]
  entries:
    - plan.yml

one-node:
  nodes: 1
  entries:
    - plan.yml

one-node-that-names-itself:
  nodes: 1
  names_itself: true
  entries:
    - plan.yml

five-nodes-that-wait:
  nodes: 5
  waits: true
  entries:
    - plan.yml

migrated-postgres:
  entries:
    - migrate.yml
    - plan.yml
    - status.yml

migrated-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml
    - plan.yml
    - status.yml

after-die:
  entries:
    - die orders-3
    - plan.yml
    - status.yml

after-crash:
  entries:
    - crash orders-3
    - plan.yml
    - status.yml

after-fill-disk:
  entries:
    - fill_disk orders-3
    - plan.yml
    - status.yml

after-drop:
  entries:
    - drop orders-3
    - plan.yml
    - status.yml

another-client-postgres:
  entries:
    - start_stray
    - plan.yml
    - status.yml

another-client-cassandra:
  setup: Cassandra
  entries:
    - start_stray
    - plan.yml
    - status.yml

wrong-port:
  entries:
    - name_a_wrong_port
    - plan.yml
    - status.yml

replica-down:
  setup: Cassandra
  entries:
    - stop_replica
    - plan.yml
    - status.yml

one-of-two-lost-store-hosts-is-confirmed:
  setup: Cassandra
  entries:
    - lose_ssh store-2
    - lose_ssh store-3
    - plan.yml
    - plan.yml -e timelock_confirmed_down=127.0.8.3
    - plan.yml -e timelock_confirmed_down=127.0.8.2,127.0.8.3

history-of-timestamps:
  entries:
    - migrate.yml
    - wait
    - wait
    - status.yml -e timelock_history_hours=24
    - status.yml -e timelock_fresh=false

wrong-options:
  entries:
    - plan.yml -e timelock_migration=other
    - rename_namespace.yml
    - reverse.yml
    - server_list.yml
    - repair.yml -e timelock_repair_action=fast-forward
    - repair.yml -e timelock_repair_action=invalidate

check-mode-embedded-postgres:
  entries:
    - migrate.yml --check
    - rehearse.yml --check
    - resume.yml --check
    - abort.yml --check
    - repair.yml --check
    - repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=NUMBER --check

check-mode-embedded-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml --check
    - rehearse.yml --check
    - resume.yml --check
    - abort.yml --check
    - repair.yml --check
    - repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=NUMBER --check

check-mode-migrated:
  entries:
    - migrate.yml
    - migrate.yml --check
    - reverse.yml --check
    - rename_namespace.yml -e timelock_rename_to=sales --check
    - server_list.yml --check

check-mode-unfinished-postgres:
  entries:
    - run: migrate.yml
      with: [kill after store invalidated]
    - migrate.yml --check
    - resume.yml --check
    - abort.yml --check
    - reverse.yml --check

check-mode-unfinished-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [kill after store invalidated]
    - migrate.yml --check
    - resume.yml --check
    - abort.yml --check
    - reverse.yml --check
