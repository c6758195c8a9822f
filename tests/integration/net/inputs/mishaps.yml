# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Several faults in a row, each history named for its first ones.
---
add+kill:
  nodes: 1
  options: [a fence, the client's own migration]
  names_itself: true
  entries:
    - migrate.yml
    - rename_namespace.yml -e timelock_rename_to=sales
    - add
    - run: reverse.yml
      with: [kill after record written]
    - abort.yml

break-start+kill+repair:
  nodes: 1
  options: [a rollback that opens the store]
  entries:
    - migrate.yml
    - run: rename_namespace.yml -e timelock_rename_to=sales
      with: [break_start orders-1 after record written (3), kill after orders-1 started]
    - abort.yml
    - repair orders-1
    - status.yml
    - resume.yml

change-migration+kill+lose-ssh:
  setup: PostgreSQL behind a pooler
  nodes: 1
  names_itself: true
  waits: true
  entries:
    - change_migration
    - run: migrate.yml
      with: [kill after namespace moved]
    - lose_ssh orders-1
    - abort.yml
    - come_back orders-1
    - abort.yml

delay-write+wait+arrive:
  setup: Cassandra
  waits: true
  entries:
    - run: migrate.yml
      with: [delay_write before store invalidated, wait after orders-3 started]
    - run: server_list.yml
      with: [arrive before orders-1 staged, die orders-2 after orders-1 started]
    - rebuild orders-2
    - reimage_from_smaller orders-1
    - rebuild orders-3
    - rename orders-3
    - rebuild orders-1
    - rebuild orders-111
    - break_start orders-2
    - add
    - server_list.yml
    - repair orders-2

delay-write-and-kill+arrive+kill:
  setup: Cassandra
  entries:
    - rehearse.yml -e timelock_rehearse_rolling=true
    - run: migrate.yml -e timelock_accept_unproven=checked
      with: [delay_write_and_kill before store invalidated]
    - run: abort.yml
      with: [arrive before lock taken]
    - run: migrate.yml
      with: [kill after record written]
    - deploy_embedded orders-2
    - reimage orders-2
    - wait
    - wait
    - deploy_embedded orders-2
    - wait
    - change_operator
    - rebuild orders-1
    - resume.yml
    - status.yml
    - resume.yml -e timelock_take_over_run=20270115T090000Z-000004

delay-write-and-lose-store+use-up-block+fill-disk:
  setup: Cassandra
  entries:
    - run: migrate.yml
      with: [delay_write_and_lose_store before record written, use_up_block after lock taken]
    - fill_disk orders-2
    - arrive
    - repair orders-2

deploy-current+lose-timelock+deploy-embedded:
  setup: PostgreSQL behind a pooler
  options: [starts all together, no rollback after a failed start, a rollback that opens the store]
  entries:
    - migrate.yml
    - deploy_current orders-2
    - run: rename_namespace.yml -e timelock_rename_to=shop
      with: [lose_timelock after namespace moved]
    - deploy_embedded orders-3
    - add_embedded
    - reverse.yml
    - rehearse.yml
    - status.yml
    - crash orders-3
    - crash orders-112
    - status.yml
    - migrate.yml

deploy-current+wait+delay-write-and-lose-store:
  setup: Cassandra
  options: [a fence, the client's own migration]
  entries:
    - migrate.yml
    - deploy_current orders-2
    - wait
    - run: reverse.yml
      with: [delay_write_and_lose_store before record written]
    - run: reverse.yml
      with: [kill before lock taken]
    - run: reverse.yml
      with: [arrive after orders-1 stopped, delay_write_and_lose_store before store closed]
    - status.yml
    - resume.yml

deploy-embedded+drop+give-right-file:
  options: [a fence, no rollback after a failed start]
  entries:
    - migrate.yml
    - deploy_embedded orders-2
    - drop orders-3
    - reverse.yml
    - give_right_file orders-2
    - list_again orders-3
    - run: reverse.yml
      with: [break_new_file after store closed]
    - drop orders-1
    - migrate.yml
    - list_again orders-1
    - run: migrate.yml
      with: [kill after orders-3 stopped]
    - change_operator
    - deploy_for_timelock orders-2
    - status.yml
    - give_kept_file orders-2
    - status.yml
    - resume.yml -e timelock_take_over_run=20270115T090000Z-000005

deploy-embedded+give-right-file+kill:
  setup: PostgreSQL behind a pooler
  options: [the client's own migration, starts all together]
  entries:
    - migrate.yml
    - resume.yml
    - status.yml
    - run: rename_namespace.yml -e timelock_rename_to=shop
      with: [deploy_embedded orders-2 after orders-3 staged]
    - rename_namespace.yml -e timelock_rename_to=sales
    - give_right_file orders-2
    - run: rename_namespace.yml -e timelock_rename_to=sales
      with: [kill after record written (3)]
    - die_and_drop orders-3
    - abort.yml -e timelock_confirmed_down=orders-3
    - reboot orders-1
    - come_back orders-3
    - list_again orders-3
    - status.yml
    - resume.yml

destroy+lose-ssh+kill:
  options: [a fence]
  entries:
    - destroy orders-2
    - run: migrate.yml -e timelock_accept_unproven=checked
      with: [lose_ssh orders-1 after record written, kill after orders-3 staged]
    - abort.yml -e timelock_confirmed_down=orders-2
    - come_back orders-1

destroy-timelock+break-start+kill:
  nodes: 5
  waits: true
  entries:
    - migrate.yml
    - destroy_timelock
    - break_start orders-4
    - run: reverse.yml -e timelock_lost=true -e timelock_highest_issued=NUMBER
      with: [kill after orders-5 started]
    - start_stray
    - abort.yml
    - drop orders-3
    - run: resume.yml
      with: [kill before lock taken]
    - change_operator
    - drop orders-2
    - restore_timelock
    - repair orders-4
    - list_again orders-2
    - list_again orders-3

die+come-back+kill:
  setup: Cassandra without cassandra_nodes
  nodes: 2
  options: [no rollback after a failed start]
  waits: true
  entries:
    - migrate.yml
    - die orders-1
    - come_back orders-1
    - run: reverse.yml
      with: [kill after store closed]
    - lose_ssh orders-1
    - resume.yml
    - reboot orders-1
    - come_back orders-1
    - run: resume.yml -e timelock_accept_unproven=checked
      with: [kill after record written]

die+destroy+use-up-block:
  options: [a rollback that opens the store]
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [die orders-1 after orders-2 started]
    - destroy orders-1
    - use_up_block
    - resume.yml
    - invalidate_by_hand
    - status.yml
    - repair.yml -e timelock_confirmed_down=orders-1,orders-2,orders-3

die-and-drop+come-back+list-again:
  nodes: 5
  options: [a rollback that opens the store]
  entries:
    - migrate.yml
    - die_and_drop orders-1
    - resume.yml -e timelock_confirmed_down=orders-1
    - rename_namespace.yml -e timelock_rename_to=sales -e timelock_confirmed_down=orders-1
    - come_back orders-1
    - list_again orders-1
    - status.yml
    - give_right_file orders-1
    - status.yml
    - resume.yml

elect+add+die-and-drop:
  options: [a fence]
  entries:
    - run: migrate.yml
      with: [elect after record written (3)]
    - add
    - die_and_drop orders-1
    - run: reverse.yml -e timelock_confirmed_down=orders-1
      with: [lose_answer before lock taken]
    - die_and_drop orders-3
    - come_back orders-1
    - come_back orders-3
    - list_again orders-1
    - list_again orders-3

elect+isolate+lose-replica:
  setup: Cassandra without cassandra_nodes
  entries:
    - run: migrate.yml
      with: [elect after record written (3), isolate orders-1 after record written (4)]
    - lose_replica
    - crash orders-3
    - deploy_current orders-3
    - reimage_from_smaller orders-1
    - status.yml
    - crash orders-1
    - status.yml
    - migrate.yml
    - repair_store

fill-disk+destroy:
  options: [starts all together]
  waits: true
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [fill_disk orders-3 after orders-1 staged]
    - destroy orders-3
    - resume.yml

kill+change-operator+start-stray:
  nodes: 1
  options: [the client's own migration, a rollback that opens the store]
  names_itself: true
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [kill after store closed]
    - change_operator
    - start_stray
    - abort.yml
    - resume.yml -e timelock_take_over_run=20270115T090000Z-000002
    - elect
    - status.yml
    - stop_stray
    - status.yml
    - resume.yml -e timelock_take_over_run=20270115T090000Z-000002

kill+die-and-drop+reboot:
  nodes: 2
  waits: true
  entries:
    - run: migrate.yml
      with: [kill after record written (3)]
    - die_and_drop orders-2
    - reboot orders-1
    - run: resume.yml
      with: [kill after record written]
    - reboot orders-1
    - resume.yml -e timelock_confirmed_down=orders-2
    - list_again orders-2
    - die_and_drop orders-1
    - rename_namespace.yml -e timelock_rename_to=sales -e timelock_confirmed_down=orders-1,orders-2
    - come_back orders-1
    - come_back orders-2
    - list_again orders-1
    - rename_namespace.yml -e timelock_rename_to=sales
    - rename_namespace.yml -e timelock_rename_to=sales
    - reboot orders-1
    - server_list.yml
    - give_right_file orders-2
    - reverse.yml
    - resume.yml

kill+isolate+delay-write:
  setup: Cassandra without cassandra_nodes
  entries:
    - run: migrate.yml
      with: [kill after namespace moved]
    - run: resume.yml
      with: [isolate orders-3 after lock taken, delay_write before record written]
    - change_operator
    - use_up_block
    - resume.yml
    - come_back orders-3
    - run: resume.yml -e timelock_confirmed_down=orders-3 -e timelock_take_over_run=20270115T090000Z-000002
      with: [arrive after record written, kill after record written]
    - add_fence
    - resume.yml
    - status.yml
    - abort.yml

kill+lose-replica+repair-store:
  setup: Cassandra without cassandra_nodes
  nodes: 2
  options: [no rollback after a failed start]
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [kill after orders-2 stopped]
    - lose_replica
    - resume.yml
    - repair_store
    - deploy_embedded orders-2
    - rehearse.yml -e timelock_rehearse_rolling=true
    - deploy_for_timelock orders-1
    - lose_store_ssh
    - migrate.yml
    - migrate.yml
    - give_right_file orders-1
    - repair_store
    - status.yml
    - start orders-1

kill+replace+give-right-file:
  options: [no rollback after a failed start]
  waits: true
  entries:
    - migrate.yml
    - run: rename_namespace.yml -e timelock_rename_to=shop
      with: [kill after record written (3)]
    - replace orders-3
    - abort.yml -e timelock_confirmed_down=orders-3
    - give_right_file orders-107
    - run: abort.yml
      with: [break_new_file after orders-107 staged]
    - isolate orders-1
    - use_up_block
    - status.yml
    - resume.yml
    - come_back orders-1

kill+use-up-block+start-stray-on-timelock:
  entries:
    - run: migrate.yml
      with: [kill before lock taken]
    - run: migrate.yml
      with: [use_up_block after record written (2)]
    - start_stray_on_timelock
    - rename_namespace.yml -e timelock_rename_to=shop
    - deploy_embedded orders-3
    - name_a_port_too_many
    - resume.yml
    - reverse.yml
    - give_right_file orders-3
    - status.yml
    - correct_ports
    - status.yml
    - resume.yml

lose-replica+change-migration+repair-store:
  setup: Cassandra
  nodes: 2
  options: [starts all together]
  entries:
    - lose_replica
    - migrate.yml
    - change_migration
    - plan.yml
    - migrate.yml
    - migrate.yml
    - repair_store
    - migrate.yml
    - die_and_drop orders-1
    - deploy_embedded orders-2
    - run: reverse.yml -e timelock_confirmed_down=orders-1
      with: [lose_store before lock taken]
    - server_list.yml
    - give_right_file orders-2
    - come_back orders-1
    - list_again orders-1
    - reverse.yml
    - status.yml
    - resume.yml

lose-store+deploy-embedded+kill-in-flight:
  nodes: 1
  options: [a fence, starts all together]
  waits: true
  entries:
    - plan.yml
    - run: rehearse.yml
      with: [lose_store after orders-1 started]
    - deploy_embedded orders-1
    - run: resume.yml
      with: [kill_in_flight before lock released]
    - resume.yml
    - arrive
    - reimage orders-1
    - migrate.yml
    - deploy_current orders-1
    - rebuild orders-1
    - status.yml
    - resume.yml

lose-store+die-and-drop+come-back:
  options: [no rollback after a failed start]
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [lose_store after orders-3 staged]
    - die_and_drop orders-1
    - abort.yml
    - reverse.yml -e timelock_accept_unproven=checked
    - come_back orders-1
    - list_again orders-1
    - status.yml
    - resume.yml

lose-store-ssh+die+add-fence:
  setup: PostgreSQL behind a pooler
  entries:
    - migrate.yml
    - lose_store_ssh
    - reverse.yml
    - die orders-3
    - add_fence
    - reverse.yml
    - repair_store
    - come_back orders-3
    - run: reverse.yml
      with: [lose_ssh orders-2 after orders-3 staged]
    - come_back orders-2

lose-store-ssh+kill+die-and-drop:
  setup: PostgreSQL behind a pooler
  options: [a fence, no rollback after a failed start, a rollback that opens the store]
  entries:
    - rehearse.yml -e timelock_rehearse_rolling=true
    - run: rehearse.yml
      with: [lose_store_ssh after old login disabled, kill after orders-2 started]
    - die_and_drop orders-2
    - resume.yml -e timelock_confirmed_down=orders-2
    - abort.yml -e timelock_confirmed_down=orders-2
    - replace orders-1
    - abort.yml -e timelock_confirmed_down=orders-1,orders-2
    - repair_store
    - status.yml
    - migrate.yml -e timelock_confirmed_down=orders-107
    - come_back orders-2
    - list_again orders-2
    - status.yml
    - migrate.yml

lose-store-ssh+reboot+release:
  setup: Cassandra without cassandra_nodes
  nodes: 1
  options: [a fence, the client's own migration, no rollback after a failed start]
  names_itself: true
  entries:
    - migrate.yml
    - run: reverse.yml
      with: [lose_store_ssh before lock taken, reboot orders-1 after orders-1 configured]
    - run: migrate.yml
      with: [release orders-1 after namespace moved, delay_write_and_lose_store before store open]
    - arrive
    - resume.yml
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-1
    - repair_store

lose-store-ssh+repair-store+kill:
  setup: Cassandra without cassandra_nodes
  nodes: 1
  options: [a rollback that opens the store]
  entries:
    - lose_store_ssh
    - rehearse.yml -e timelock_rehearse_rolling=true
    - repair_store
    - plan.yml
    - run: migrate.yml
      with: [kill before lock taken]
    - change_operator
    - lose_store_ssh
    - reboot orders-1
    - plan.yml
    - run: migrate.yml
      with: [break_new_file before store invalidated, lose_store after lock released]
    - resume.yml
    - start_stray
    - run: reverse.yml
      with: [delay_write_and_lose_store before store open]
    - run: resume.yml
      with: [kill after record written (2)]
    - change_operator
    - wait
    - start_stray
    - resume.yml
    - run: resume.yml -e timelock_take_over_run=20270115T090000Z-000008
      with: [arrive after record written]
    - repair_store

name-a-port-too-many+correct-ports+drop:
  setup: Cassandra without cassandra_nodes
  options: [a rollback that opens the store]
  entries:
    - name_a_port_too_many
    - rehearse.yml -e timelock_rehearse_rolling=true
    - rehearse.yml -e timelock_rehearse_rolling=true -e timelock_accept_unproven=checked
    - correct_ports
    - rehearse.yml -e timelock_rehearse_rolling=true -e timelock_accept_unproven=checked
    - drop orders-1
    - list_again orders-1

name-a-port-too-many+correct-ports+kill-in-flight:
  nodes: 2
  entries:
    - name_a_port_too_many
    - server_list.yml
    - server_list.yml
    - correct_ports
    - server_list.yml
    - plan.yml
    - run: rehearse.yml
      with: [kill_in_flight before orders-1 started]
    - change_operator
    - die orders-1
    - die orders-2
    - name_a_wrong_port
    - resume.yml -e timelock_confirmed_down=orders-1,orders-2
    - resume.yml -e timelock_confirmed_down=orders-1,orders-2
    - come_back orders-1
    - come_back orders-2
    - arrive
    - status.yml
    - resume.yml -e timelock_take_over_run=20270115T090000Z-000005

release+die+wait:
  setup: Cassandra
  options: [a fence, a rollback that opens the store]
  waits: true
  entries:
    - run: migrate.yml
      with: [release orders-2 before store invalidated]
    - die orders-1
    - server_list.yml -e timelock_confirmed_down=orders-1
    - run: reverse.yml -e timelock_confirmed_down=orders-1
      with: [wait after orders-3 configured, delay_write_and_lose_store before store open]
    - arrive
    - come_back orders-1
    - status.yml
    - give_right_file orders-1
    - status.yml
    - resume.yml

release+start-stray+stop-stray:
  setup: Cassandra
  nodes: 1
  options: [a fence]
  entries:
    - plan.yml
    - run: rehearse.yml
      with: [release orders-1 after old login disabled]
    - start_stray
    - plan.yml
    - migrate.yml
    - stop_stray
    - status.yml
    - start orders-1

stop-replica+remove-fence+repair-store:
  setup: Cassandra without cassandra_nodes
  options: [a fence, the client's own migration, starts all together]
  entries:
    - plan.yml
    - rehearse.yml
    - stop_replica
    - plan.yml
    - migrate.yml
    - remove_fence
    - repair_store
    - plan.yml
    - migrate.yml
    - die_and_drop orders-1
    - reverse.yml -e timelock_accept_unproven=checked
    - come_back orders-1
    - list_again orders-1
    - run: reverse.yml -e timelock_accept_unproven=checked
      with: [delay_write_and_lose_store before store closed]
    - die orders-3
    - come_back orders-3
    - arrive
    - status.yml
    - resume.yml

use-up-block+kill+invalidate-by-hand:
  setup: PostgreSQL behind a pooler
  entries:
    - use_up_block
    - run: rehearse.yml -e timelock_rehearse_rolling=true
      with: [kill before lock taken]
    - invalidate_by_hand
    - rename_namespace.yml -e timelock_rename_to=sales
    - run: repair.yml -e timelock_confirmed_down=orders-1,orders-2,orders-3 -e timelock_accept_old_namespace=deleted
      with: [lose_store_ssh after namespace moved, kill after namespace moved]
    - fill_disk orders-2
    - die orders-2
    - repair_store
    - status.yml
    - resume.yml -e timelock_confirmed_down=orders-2
    - repair orders-2
    - come_back orders-2
    - status.yml
    - migrate.yml

use-up-block+name-a-wrong-port+correct-ports:
  setup: PostgreSQL behind a pooler
  options: [a fence]
  entries:
    - migrate.yml
    - use_up_block
    - name_a_wrong_port
    - server_list.yml
    - server_list.yml
    - correct_ports
    - name_a_port_too_many
    - rehearse.yml -e timelock_rehearse_rolling=true
    - rehearse.yml -e timelock_rehearse_rolling=true

use-up-block+release+lose-store-ssh:
  setup: PostgreSQL behind a pooler
  options: [a fence]
  entries:
    - run: migrate.yml
      with: [use_up_block after namespace moved, release orders-1 after namespace moved]
    - lose_store_ssh
    - drop orders-2
    - reverse.yml
    - repair_store
    - list_again orders-2
    - run: reverse.yml
      with: [use_up_block after orders-3 configured]
    - rename orders-3
    - break_start orders-1
    - run: rehearse.yml -e timelock_rehearse_rolling=true
      with: [lose_answer before record written (2)]
    - rebuild orders-1
    - break_start orders-110
    - rehearse.yml -e timelock_rehearse_rolling=true
    - isolate orders-1
    - lose_store_ssh
    - abort.yml
    - crash orders-2
    - repair_store
    - repair orders-110
    - come_back orders-1
    - crash orders-1
    - status.yml
    - resume.yml

wait+kill-in-flight+arrive:
  setup: Cassandra without cassandra_nodes
  nodes: 2
  options: [a fence, no rollback after a failed start]
  entries:
    - migrate.yml
    - wait
    - run: reverse.yml
      with: [kill_in_flight before lock taken]
    - reverse.yml
    - arrive
    - drop orders-2
    - plan.yml
    - migrate.yml
    - list_again orders-2

wait+reimage-from-smaller+start-stray-on-timelock:
  options: [a fence, a rollback that opens the store]
  entries:
    - migrate.yml
    - wait
    - reimage_from_smaller orders-1
    - reverse.yml -e timelock_accept_unproven=checked
    - start_stray_on_timelock
    - server_list.yml -e timelock_confirmed_down=orders-1
    - give_right_file orders-1
    - rename_namespace.yml -e timelock_rename_to=sales -e timelock_confirmed_down=orders-1
    - die_and_drop orders-2
    - status.yml
    - resume.yml
    - come_back orders-2
    - list_again orders-2
