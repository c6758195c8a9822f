# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# This workflow has not run anywhere yet. It has only been checked by actionlint (`make lint`).
---
name: Test

"on":
  push:
    branches: [main]
    tags: ["*"]
  pull_request:
  schedule:
    - cron: "43 1 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: make test, ${{ matrix.core }} ansible-core
    strategy:
      fail-fast: false
      matrix:
        # The Python decides the ansible-core: see tests/requirements-lab.txt.
        include:
          - {core: oldest, python: "3.11"}
          - {core: middle, python: "3.12"}
          - {core: newest, python: "3.14"}
    uses: ./.github/workflows/make.yml
    with:
      arguments: test
      python: ${{ matrix.python }}
      minutes: 15

  rest:
    name: make ${{ matrix.arguments }}
    strategy:
      fail-fast: false
      matrix:
        arguments: [lint, sanity, properties histories, molecule, integration]
    uses: ./.github/workflows/make.yml
    with:
      arguments: ${{ matrix.arguments }}
      minutes: 45

  sanity:
    name: make sanity, Python ${{ matrix.python }}
    strategy:
      fail-fast: false
      matrix:
        python: ["3.11", "3.12"]
    uses: ./.github/workflows/make.yml
    with:
      arguments: sanity
      python: ${{ matrix.python }}
      minutes: 45
