# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# This workflow has not run anywhere yet. It has only been checked by actionlint (`make lint`).
---
name: Make a target

"on":
  workflow_call:
    inputs:
      arguments:
        description: The arguments of make.
        type: string
        required: true
      python:
        description: The version of Python. The default is that of .python-version.
        type: string
        default: "3.14"
      minutes:
        description: The time after which the job is cancelled.
        type: number
        required: true

permissions:
  contents: read

jobs:
  make:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    env:
      ARGUMENTS: ${{ inputs.arguments }}
      PYTHON: python${{ inputs.python }}
      FIRST_SEED: ${{ github.event_name == 'schedule' && github.run_number || 0 }}
    steps:
      - uses: actions/checkout@v6
        with:
          # The type check and the tests of earlier releases need their commits.
          fetch-depth: 0
          persist-credentials: false

      - uses: actions/setup-python@v6
        with:
          python-version: ${{ inputs.python }}

      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none

      - name: Install the keys with which the lab's hosts are made
        run: sudo apt-get update -qq && sudo apt-get install -qq debian-archive-keyring

      - name: Run the tests as root, who alone has booted hosts and Kubernetes
        run: |
          read -ra arguments <<<"$ARGUMENTS"
          sudo env PATH="$PATH" FIRST_SEED="$FIRST_SEED" .ci/run PYTHON="$PYTHON" "${arguments[@]}"
