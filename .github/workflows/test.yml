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
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          # The type check needs the commit of release 0.1.0 to tell new files from old ones.
          fetch-depth: 0
          persist-credentials: false

      - uses: actions/setup-python@v6
        with:
          # This Python gets the oldest supported ansible-core.
          python-version: "3.11"

      - name: Run the tests
        run: make test

      - name: Keep the logs
        # A job that runs out of time counts as cancelled.
        if: failure() || cancelled()
        uses: actions/upload-artifact@v6
        with:
          name: logs
          path: |
            .build/logs/
            .build/python-*.log
          include-hidden-files: true
          retention-days: 14
