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
    name: Python ${{ matrix.python }}
    strategy:
      fail-fast: false
      matrix:
        python: ["3.14", "3.15"]
    uses: ./.github/workflows/make.yml
    with:
      arguments: demo test-all
      python: ${{ matrix.python }}
      minutes: 45
