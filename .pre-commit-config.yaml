# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Each hook runs linters of `make lint`, on the whole checkout. The slow ones run before a push.
---
minimum_pre_commit_version: "3.2.0"
default_install_hook_types: [pre-commit, pre-push]
default_stages: [pre-commit]

repos:
  - repo: local
    hooks:
      - id: style
        name: Style of Python and YAML, and layers
        language: system
        entry: make ruff yamllint imports
        pass_filenames: false

      - id: lint
        name: All linters
        language: system
        entry: make --jobs=2 lint
        pass_filenames: false
        stages: [pre-push]
