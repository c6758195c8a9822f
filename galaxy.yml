---
namespace: atlasdb
name: timelock
version: 2.0.0
readme: README.md
authors:
  - the atlasdb.timelock authors
description: Moves AtlasDB services from embedded timestamp and lock services to an external TimeLock cluster.
license:
  - GPL-3.0-or-later
tags:
  - application
  - database
  - atlasdb
  - timelock
  - migration
dependencies: {}
# For its publisher to fill in, with what CONTRIBUTING names under "A release".
repository: ""
build_ignore:
  # What develops and tests the collection.
  - .ansible-lint
  - .ci
  - .github
  - .gitignore
  - .pre-commit-config.yaml
  - .python-version
  - .yamllint
  - LICENSES
  - Makefile
  - REUSE.toml
  - changelogs/fragments
  - collections
  - extensions
  - pyproject.toml
  - tests
  # What tools make in the checkout.
  - .ansible
  - .build
  - .git
  - .hypothesis
  - .import_linter_cache
  - .mypy_cache
  - .pytest_cache
  - .ruff_cache
  - .venv
  - build
  - changelogs/.plugin-cache.yaml
  - playbooks/collections
  - uv.lock
  - "*.log"
