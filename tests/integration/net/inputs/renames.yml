# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Renames of the namespace.
---
plain-postgres:
  entries:
    - migrate.yml
    - rename_namespace.yml -e timelock_rename_to=sales
    - status.yml

plain-cassandra:
  setup: Cassandra
  entries:
    - migrate.yml
    - rename_namespace.yml -e timelock_rename_to=sales
    - status.yml

then-rolled-back:
  entries:
    - migrate.yml
    - rename_namespace.yml -e timelock_rename_to=sales
    - reverse.yml

resumed:
  entries:
    - migrate.yml
    - run: rename_namespace.yml -e timelock_rename_to=sales
      with: [kill after orders-1 started]
    - status.yml
    - resume.yml

aborted:
  entries:
    - migrate.yml
    - run: rename_namespace.yml -e timelock_rename_to=sales
      with: [kill after orders-1 started]
    - abort.yml

no-node-starts:
  entries:
    - migrate.yml
    - run: rename_namespace.yml -e timelock_rename_to=sales
      with: [break_new_file after lock taken]
    - status.yml
