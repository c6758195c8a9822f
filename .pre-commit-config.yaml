# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Each hook runs the project's check of the same name, with the versions that `make lint` uses. A check reads the whole
# checkout, so `files` only decides whether it runs. The slow checks run before a push.
---
minimum_pre_commit_version: "3.2.0"
default_install_hook_types: [pre-commit, pre-push]
default_stages: [pre-commit]

repos:
  - repo: local
    hooks:
      - &check
        id: ruff
        name: Python style (ruff)
        language: system
        entry: bash -c 'source tests/tools/environment.sh all && PYTHONPATH=tests/tools python -m checks "$@"' --
        args: [ruff]
        pass_filenames: false
        files: \.py$|^ruff\.toml$

      - <<: *check
        id: yamllint
        name: YAML style (yamllint)
        args: [yamllint]
        files: \.ya?ml$|^\.yamllint$

      - <<: *check
        id: actionlint
        name: GitHub workflows (actionlint)
        args: [actionlint]
        files: ^\.github/workflows/

      - <<: *check
        id: types
        name: Types (mypy)
        args: [types]
        files: \.py$|^tests/mypy\.ini$
        stages: [pre-push]

      - <<: *check
        id: oldest-python
        name: Python 3.8 on nodes (vermin)
        args: [oldest-python]
        files: ^plugins/(modules|module_utils)/
        stages: [pre-push]

      - <<: *check
        id: changelog
        name: Changelog (antsibull-changelog)
        args: [changelog]
        files: ^changelogs/|^galaxy\.yml$
        stages: [pre-push]

      - <<: *check
        id: licences
        name: Licences (reuse)
        args: [licences]
        files: ""
        stages: [pre-push]

      - <<: *check
        id: ansible-lint
        name: Playbooks and roles (ansible-lint)
        args: [ansible-lint]
        files: ^(extensions|meta|playbooks|roles)/|^galaxy\.yml$|^\.ansible-lint$
        stages: [pre-push]
