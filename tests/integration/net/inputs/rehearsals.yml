# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Rehearsals.
---
plain-postgres:
  entries:
    - rehearse.yml
    - plan.yml
    - migrate.yml

plain-cassandra:
  setup: Cassandra
  entries:
    - rehearse.yml
    - plan.yml
    - migrate.yml

rolling-postgres:
  entries:
    - rehearse.yml -e timelock_rehearse_rolling=true
    - status.yml

rolling-cassandra:
  setup: Cassandra
  entries:
    - rehearse.yml -e timelock_rehearse_rolling=true
    - status.yml

store-stays-open:
  entries:
    - rehearse.yml -e timelock_rehearse_closes_store=false

rolling-and-a-node-fails:
  entries:
    - break_start orders-2
    - rehearse.yml -e timelock_rehearse_rolling=true
    - status.yml
    - repair orders-2
    - resume.yml

killed-postgres:
  entries:
    - run: rehearse.yml
      with: [kill after store closed]
    - status.yml
    - resume.yml

killed-cassandra:
  setup: Cassandra
  entries:
    - run: rehearse.yml
      with: [kill after store closed]
    - status.yml
    - resume.yml
