# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# This workflow has not run anywhere yet. It has only been checked by actionlint (`make lint`).
---
name: Long tests

"on":
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  part:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [faults, draws, kills, cassandra, hosts, kubernetes, lab, pairs, slow, oldest]
    uses: ./.github/workflows/make.yml
    with:
      arguments: test-long PART=${{ matrix.part }}
      minutes: 90
