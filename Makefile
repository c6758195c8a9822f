.DEFAULT_GOAL := help
SHELL := bash
MAKEFLAGS += --no-print-directory

# A name on the PATH proves nothing: version managers leave shims that fail, and some systems ship Python without pip.
USABLE := import ensurepip, sys; sys.exit(sys.version_info < (3, 14))
NAMES := $(or $(PYTHON),python$(file <.python-version) $$(compgen -c python3 | grep -Ex 'python3(\.[0-9]+)?'))
override PYTHON := $(shell for p in $$(type -ap $(NAMES)); do $$p -c '$(USABLE)' 2>/dev/null && echo $$p && break; done)

VENV := .build/venv-$(notdir $(PYTHON))
LOCK := tests/requirements.lock
PIP := $(VENV)/bin/python -m pip --disable-pip-version-check install --quiet --no-compile
RUN := $(VENV)/bin/python tests/run.py
export PYTHON
export PATH := $(CURDIR)/$(VENV)/bin:$(PATH)
export PYTHONPYCACHEPREFIX := $(CURDIR)/.build/pycache

QUICK_LINTERS := mypy ruff imports vermin yamllint
SLOW_LINTERS := sanity ansible-lint docs plugin-docs changelog reuse actionlint
.PHONY: help setup demo test test-all test-long test-real lint histories mutants build clean molecule compiled rest \
	$(QUICK_LINTERS) $(SLOW_LINTERS)

help:
	@sed -n 's/^\([a-z-]*\):.* ## /\1\t/p' $(MAKEFILE_LIST) | expand -t 12

setup: $(VENV)/demo ## set up an environment in which the playbooks run from this checkout
	@ln -sfn $(notdir $(VENV)) .build/python
	@ln -sfn ../collections playbooks/collections
	@echo "Ready. In this folder:  source .build/python/bin/activate"
	@echo "Then:                   ansible-playbook -i INVENTORY playbooks/plan.yml"

demo: $(VENV)/demo ## migrate two sample services on this machine (STORE=cassandra, STORE=mixed, MANAGER=kubernetes)
	@$(RUN) lab demo --store $(or $(STORE),postgres) $(MANAGER:%=--manager %)

test: $(VENV)/test ## run the quick linters, the unit tests and the main use cases
	@$(MAKE) --jobs=2 compiled $(QUICK_LINTERS)
	pytest --quiet -m quick --numprocesses=3

# In a fresh clone, each of pytest's processes would compile all tests and their libraries.
compiled: $(VENV)/test
	@pytest --collect-only -qqq --numprocesses=0 --disable-warnings >/dev/null || true

test-all: test ## run all that CI runs: make test, the other linters, and a scenario for each feature
	@$(MAKE) --jobs=3 rest $(SLOW_LINTERS)

rest: $(VENV)/dev
	pytest --quiet -m "not quick" tests/integration

test-long: $(VENV)/dev ## run the long tests, with more faults, kills, stores and hosts (PART=kills runs one part)
	pytest --quiet --long=$(or $(PART),all) tests/integration

test-real: $(VENV)/test ## test with the real TimeLock and AtlasDB client (TIMELOCK_JARS=FOLDER CLIENT_JARS=FOLDER)
	@compgen -G "$$TIMELOCK_JARS/*.jar" >/dev/null && compgen -G "$$CLIENT_JARS/*.jar" >/dev/null || { \
		echo "usage: make test-real TIMELOCK_JARS=FOLDER CLIENT_JARS=FOLDER    (needs a JDK 17 and Maven)"; \
		echo "The folders hold the jars of TimeLock's server and of AtlasDB's client: see docs/maintainers/lab.md."; exit 2; }
	pytest --quiet --numprocesses=0 -o log_cli=true --log-cli-level=INFO tests/real

lint: $(QUICK_LINTERS) $(SLOW_LINTERS) ## run all linters

docs: $(VENV)/dev ## build the documentation site in .build/docs/html, and check its links
	$(RUN) tools.docs_site

histories: $(VENV)/test ## simulate random sequences of runs and faults (COUNT=500, FROM=SEED, PLANNER=hostile or backups)
	@$(RUN) histories $(COUNT:%=--count %) $(FROM:%=--from %) $(PLANNER:%=--planner %)

mutants: $(VENV)/test ## put known faults into the code, one by one, and check that each is found (ONLY=PATTERN)
	@$(RUN) mutants $(ONLY)

build: $(VENV)/demo ## build the collection's tarball in build/
	ansible-galaxy collection build --force --output-path build

clean: ## stop the lab, and remove everything that these targets have built in this checkout
	@if [[ -e .build/lab ]]; then $(RUN) lab down; fi
	@if [[ -e .build/hosts/hub ]]; then $(RUN) lab hosts down; fi
	@rm -rf .ansible .build build playbooks/collections

molecule: $(VENV)/dev
	$(RUN) molecule test --all

# Linters

ruff: $(VENV)/test
	ruff check --quiet .

mypy: $(VENV)/test
	$(RUN) tools.typed

imports: $(VENV)/test
	PYTHONPATH=collections lint-imports --no-logo

vermin: $(VENV)/test
	vermin --target=3.9- --violations --no-tips --quiet plugins/__init__.py plugins/modules plugins/module_utils

yamllint: $(VENV)/test
	yamllint --strict .

sanity: $(VENV)/dev
	$(RUN) tools.sanity

ansible-lint: $(VENV)/dev
	$(RUN) ansiblelint -q

# It logs to a file in the home.
plugin-docs: $(VENV)/dev
	HOME="$$PWD/.build" antsibull-docs lint-collection-docs --plugin-docs --validate-collection-refs=all .

changelog: $(VENV)/dev
	antsibull-changelog lint

reuse: $(VENV)/dev
	reuse lint --lines

actionlint: .build/actionlint/bin/actionlint $(VENV)/dev
	$<

# Environments: $(VENV)/GROUP stands for a group of dependencies in pyproject.toml.

$(VENV)/created:
	@test -n "$(PYTHON)" || { echo "This needs Python 3.14 or later, with venv and ensurepip." >&2; exit 1; }
	$(PYTHON) -m venv --clear $(VENV)
	@touch $@

$(VENV)/demo $(VENV)/test: $(VENV)/created $(LOCK)
	$(PIP) --constraint $(LOCK) --group $(@F)
	@touch $@

# pip would not accept the override in pyproject.toml, if it looked at the dependencies.
$(VENV)/dev: $(VENV)/test
	$(PIP) --no-deps --requirement $(LOCK)
	@touch $@

.build/actionlint/bin/actionlint:
	micromamba create --quiet --yes --prefix "$$PWD/.build/actionlint" --channel conda-forge actionlint
