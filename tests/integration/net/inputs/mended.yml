# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Histories in which earlier code went wrong, each named for what its mend is about.
---
a-clients-own-migration-goes-on-behind-its-fence-without-a-replica:
  setup: Cassandra without cassandra_nodes
  options: [a fence, the client's own migration]
  entries:
    - run: migrate.yml
      with: [kill_in_flight before record written (4)]
    - stop_replica
    - arrive
    - status.yml
    - resume.yml
    - repair_store

a-command-confirms-an-unknown-client-also-if-the-held-node-was-replaced:
  setup: Cassandra
  nodes: 1
  entries:
    - run: migrate.yml
      with: [start_stray after record written (2)]
    - lose_store_ssh
    - replace orders-1
    - status.yml
    - stop_stray
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-client-2010000
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-103,orders-client-2010000,127.0.8.3
    - repair_store

a-dead-runs-lock-keeps-no-node-down:
  nodes: 5
  entries:
    - run: migrate.yml
      with: [kill after record written (2)]
    - break_start orders-4
    - abort.yml
    - repair orders-4
    - change_operator
    - lose_ssh orders-3
    - status.yml
    - start orders-4
    - come_back orders-3

a-foreign-block-keeps-the-nodes-held-where-no-session-shows:
  setup: Cassandra without cassandra_nodes
  entries:
    - run: migrate.yml
      with: [start_stray after record written (2)]
    - abort.yml
    - status.yml
    - stop_stray
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-client-3010000 -e timelock_accept_unproven=checked

a-late-start-does-nothing-once-a-later-run-has-staged-its-file:
  nodes: 2
  entries:
    - break_start orders-1
    - run: migrate.yml
      with: [lose_timelock after record written (2), kill_in_flight before orders-2 configured]
    - run: abort.yml
      with: [arrive after orders-1 staged]
    - status.yml
    - migrate.yml
    - repair orders-1
    - status.yml
    - resume.yml

a-migration-that-could-not-end-for-a-wrong-port-is-refused:
  entries:
    - run: migrate.yml
      with: [kill after orders-3 started]
    - name_a_port_too_many
    - resume.yml

a-node-is-started-by-hand-although-another-has-left-the-inventory:
  setup: PostgreSQL behind a pooler
  nodes: 5
  options: [a fence]
  entries:
    - run: migrate.yml
      with: [lose_store after old login disabled]
    - release orders-5
    - die_and_drop orders-1
    - status.yml
    - abort.yml
    - status.yml
    - start orders-5
    - come_back orders-1
    - list_again orders-1
    - status.yml
    - give_right_file orders-1
    - give_right_file orders-2
    - status.yml
    - start orders-1
    - start orders-2

a-node-that-has-missed-the-fence-is-not-started-with-the-disabled-login:
  setup: Cassandra
  entries:
    - migrate.yml
    - add_fence
    - die orders-2
    - reverse.yml -e timelock_confirmed_down=orders-2
    - migrate.yml -e timelock_confirmed_down=orders-2
    - come_back orders-2
    - status.yml
    - give_right_file orders-2
    - status.yml
    - resume.yml

a-node-that-is-released-during-the-stop-is-stopped-again:
  setup: Cassandra without cassandra_nodes
  entries:
    - run: migrate.yml
      with: [release orders-2 after orders-2 stopped]
    - deploy_embedded orders-3
    - status.yml
    - give_right_file orders-3
    - status.yml
    - resume.yml

a-node-whose-stop-has-lost-its-answer-explains-no-block-of-an-unknown-client:
  nodes: 1
  entries:
    - run: migrate.yml
      with: [lose_answer before orders-1 held, start_stray after orders-1 stopped]
    - status.yml
    - stop_stray
    - status.yml
    - resume.yml

a-port-too-many-in-the-inventory-does-not-stop-a-healthy-service:
  entries:
    - migrate.yml
    - name_a_port_too_many
    - resume.yml

a-raise-that-has-died-goes-on-although-the-restore-has-undone-a-rename:
  entries:
    - migrate.yml
    - back up early
    - rename_namespace.yml -e timelock_rename_to=sales
    - reverse.yml
    - restore: {dump: early}
    - status.yml
    - run: repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=1112010195
      with: [kill after orders-3 held]
    - status.yml
    - repair.yml -e timelock_repair_action=raise
    - status.yml

a-rehearsal-puts-up-no-fence-that-it-could-not-lift:
  setup: PostgreSQL behind a pooler
  entries:
    - run: rehearse.yml
      with: [kill after orders-2 started]
    - add_fence
    - start_stray
    - status.yml
    - stop_stray
    - status.yml
    - abort.yml

a-released-node-that-the-fence-has-cut-off-can-be-proved-stopped:
  setup: Cassandra without cassandra_nodes
  options: [a fence]
  entries:
    - run: migrate.yml
      with: [release orders-1 after orders-1 stopped, kill after record written (3)]
    - status.yml
    - resume.yml

a-released-node-with-a-full-disk-is-no-unknown-client-to-a-restore:
  setup: Cassandra
  entries:
    - run: rehearse.yml
      with: [kill after orders-3 started]
    - fill_disk orders-3
    - release orders-3
    - status.yml
    - resume.yml
    - repair orders-3

a-rename-goes-on-when-the-only-renamed-node-is-lost:
  entries:
    - migrate.yml
    - run: rename_namespace.yml -e timelock_rename_to=sales
      with: [kill after record written (5)]
    - wait
    - die orders-1
    - resume.yml
    - come_back orders-1

a-rename-misses-a-node-that-has-left-the-inventory:
  entries:
    - migrate.yml
    - die_and_drop orders-3
    - rename_namespace.yml -e timelock_rename_to=sales
    - come_back orders-3
    - list_again orders-3

a-repair-that-is-refused-is-not-followed-by-a-start-below-its-number:
  entries:
    - back up early and work on
    - restore: {store: early}
    - repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=102010003
    - >-
      repair.yml -e timelock_confirmed_down=orders-1,orders-2,orders-3 -e timelock_repair_action=raise -e
      timelock_highest_issued=102010003
    - start orders-1
    - start orders-2
    - start orders-3
    - status.yml

a-restore-needs-no-look-at-a-lost-host-of-the-store:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [kill after orders-1 stopped]
    - lose_store_ssh
    - isolate orders-3
    - status.yml
    - resume.yml
    - repair_store
    - come_back orders-3

a-rollback-leaves-the-store-closed:
  entries:
    - migrate.yml
    - reverse.yml
    - deploy_for_timelock orders-3
    - status.yml
    - give_right_file orders-3
    - status.yml
    - start orders-3

a-rollback-stops-no-node-while-the-poolers-host-is-lost:
  setup: PostgreSQL behind a pooler
  entries:
    - run: migrate.yml
      with: [lose_answer before orders-1 configured]
    - lose_store_ssh
    - abort.yml
    - repair_store

a-rollback-that-fails-starts-no-node-on-a-timelock-that-has-lost-its-data:
  entries:
    - back up early
    - migrate.yml
    - restore: {timelock: early}
    - status.yml
    - run: reverse.yml -e timelock_lost=true -e timelock_highest_issued=102010030
      with: [time_out before orders-3 held]
    - status.yml
    - resume.yml -e timelock_lost=true -e timelock_highest_issued=102010030
    - status.yml
    - arrive

a-rollback-that-goes-on-watches-a-timelock-that-is-back-for-an-idle-client-too:
  setup: Cassandra without cassandra_nodes
  entries:
    - migrate.yml
    - start_stray_on_timelock
    - destroy_timelock
    - run: reverse.yml -e timelock_lost=true -e timelock_highest_issued=NUMBER
      with: [kill after record written (4)]
    - destroy orders-2
    - restore_timelock
    - status.yml
    - resume.yml
    - stop_stray
    - status.yml
    - resume.yml

a-rollback-that-waits-for-a-lost-node-turns-around:
  entries:
    - run: migrate.yml
      with: [kill after record written (4)]
    - run: abort.yml
      with: [lose_ssh orders-3 after orders-3 staged]
    - status.yml
    - resume.yml
    - come_back orders-3
    - status.yml
    - resume.yml

a-run-goes-on-with-a-host-that-has-replaced-another:
  entries:
    - run: migrate.yml
      with: [kill after store invalidated]
    - replace orders-3
    - status.yml
    - crash orders-104
    - status.yml
    - resume.yml

a-run-that-goes-on-forgets-no-node:
  entries:
    - run: migrate.yml
      with: [kill after record written (4)]
    - isolate orders-1
    - drop orders-1
    - abort.yml
    - run: resume.yml
      with: [kill after record written]
    - abort.yml
    - come_back orders-1
    - status.yml
    - resume.yml
    - list_again orders-1

a-second-resume-still-counts-a-node-that-has-left-the-inventory-during-the-rollback:
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [kill after orders-3 configured]
    - add_embedded
    - die_and_drop orders-1
    - status.yml
    - resume.yml
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-1
    - come_back orders-1
    - list_again orders-1
    - status.yml
    - retire orders-107
    - status.yml
    - start orders-1

a-second-timestamp-service-keeps-the-nodes-held:
  entries:
    - run: migrate.yml
      with: [start_stray after record written (2)]
    - abort.yml
    - status.yml
    - stop_stray
    - status.yml
    - resume.yml

an-abort-asks-again-for-the-waiver-of-a-node-that-has-had-a-permit:
  nodes: 1
  names_itself: true
  entries:
    - migrate.yml
    - rebuild orders-1
    - run: reverse.yml -e timelock_accept_unproven=checked
      with: [kill after record written (3)]
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-1

embedded-files-on-an-older-invalidated-store-are-not-sent-to-a-migration-that-refuses-it:
  entries:
    - migrate.yml
    - back up migrated
    - reverse.yml
    - back up embedded
    - migrate.yml
    - restore: {tables: migrated, files: embedded}
    - status.yml
    - status.yml
    - repair.yml -e timelock_repair_action=invalidate
    - status.yml
    - resume.yml
    - status.yml

no-rollback-is-offered-for-tables-from-before-a-later-migration-since-timelock-may-be-as-old:
  entries:
    - migrate.yml
    - back up first
    - reverse.yml
    - migrate.yml
    - back up second
    - restore: {tables: first, timelock: second}
    - status.yml
    - status.yml
    - repair.yml -e timelock_repair_action=invalidate
    - status.yml
    - resume.yml
    - status.yml

no-start-is-printed-for-tables-that-were-restored-beside-the-record:
  nodes: 1
  entries:
    - back up early
    - rehearse.yml
    - restore: {tables: early}
    - status.yml
    - repair.yml -e timelock_repair_action=raise
    - status.yml

one-node-of-two-has-no-quorum-and-explains-no-block-of-an-unknown-client:
  nodes: 2
  entries:
    - run: migrate.yml
      with: [lose_ssh orders-2 after orders-2 staged, start_stray after orders-1 stopped]
    - status.yml
    - stop_stray
    - status.yml
    - resume.yml
    - come_back orders-2

sockets-from-before-a-foreign-block-prove-nothing-on-cassandra:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [start_stray after record written (2), lose_timelock after record written (2)]
    - status.yml
    - stop_stray
    - status.yml
    - resume.yml

sockets-from-before-a-foreign-block-prove-nothing-on-postgresql-behind-a-pooler:
  setup: PostgreSQL behind a pooler
  entries:
    - run: migrate.yml
      with: [start_stray after record written (2), lose_timelock after record written (2)]
    - status.yml
    - stop_stray
    - status.yml
    - resume.yml

the-held-file-of-a-repair-offers-no-release:
  entries:
    - back up early and work on
    - restore: {table: early}
    - status.yml
    - run: repair.yml -e timelock_confirmed_down=orders-1,orders-2,orders-3 -e timelock_repair_action=raise
      with: [kill after orders-3 held]
    - status.yml
    - repair.yml -e timelock_repair_action=raise
    - start orders-1
    - start orders-2
    - start orders-3
    - status.yml

the-plan-asks-again-for-that-waiver-in-a-rollback:
  setup: PostgreSQL behind a pooler
  entries:
    - migrate.yml
    - lose_store_ssh
    - run: reverse.yml -e timelock_accept_unproven=checked
      with: [kill after orders-1 stopped]
    - repair_store
    - status.yml
    - abort.yml

the-plan-asks-again-for-the-waiver-of-sessions-that-no-run-has-seen:
  setup: PostgreSQL behind a pooler
  entries:
    - lose_store_ssh
    - run: migrate.yml -e timelock_accept_unproven=checked
      with: [kill after orders-3 stopped]
    - repair_store
    - status.yml
    - abort.yml

the-plan-warns-that-a-waiver-does-not-cover-a-poolers-own-sessions:
  setup: PostgreSQL behind a pooler
  entries:
    - migrate.yml
    - lose_store_ssh
    - reverse.yml -e timelock_accept_unproven=checked
    - repair_store

the-record-remembers-the-sessions-of-a-node-that-is-confirmed-to-be-down:
  nodes: 1
  names_itself: true
  entries:
    - run: migrate.yml
      with: [start_stray after record written (2)]
    - fail_over
    - replace orders-1
    - status.yml
    - stop_stray
    - accept_failover
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-1,orders-103

the-sides-outlive-a-run-that-has-only-taken-the-lock:
  entries:
    - run: migrate.yml
      with: [kill after namespace moved]
    - lose_ssh orders-3
    - run: resume.yml
      with: [kill after lock taken]
    - status.yml
    - resume.yml
    - come_back orders-3
    - status.yml
    - resume.yml

the-status-names-an-unknown-client-if-the-fence-cannot-lock-it-out:
  setup: Cassandra without cassandra_nodes
  entries:
    - lose_replica
    - run: migrate.yml
      with: [start_stray after record written (2)]
    - add_fence
    - status.yml
    - stop_stray
    - remove_fence
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-client-3010000 -e timelock_accept_unproven=checked
    - repair_store

the-status-offers-the-fence-in-place-of-a-word-for-an-unknown-client:
  setup: Cassandra without cassandra_nodes
  options: [a fence]
  entries:
    - run: rehearse.yml
      with: [start_stray after orders-2 stopped, kill after old login disabled]
    - status.yml
    - stop_stray
    - status.yml
    - migrate.yml

what-an-earlier-run-has-staged-does-not-keep-a-node-that-is-left-out-from-its-hold:
  waits: true
  entries:
    - migrate.yml
    - server_list.yml
    - deploy_current orders-1
    - die_and_drop orders-1
    - die_and_drop orders-2
    - add
    - die_and_drop orders-3
    - run: reverse.yml -e timelock_confirmed_down=orders-1,orders-2,orders-3
      with: [lose_ssh orders-111 after record written (2)]
    - come_back orders-1
    - come_back orders-2
    - come_back orders-3
    - come_back orders-111
    - list_again orders-1
    - list_again orders-2
    - list_again orders-3
    - give_embedded_file orders-111
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-111
    - status.yml
    - retire orders-111
