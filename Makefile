.DEFAULT_GOAL := help
SHELL := bash
STORE := postgres
MANAGER :=
ENTER := source tests/tools/environment.sh

.PHONY: help setup demo test test-all test-long test-real newest histories mutants bench benchback benchgrowth benchside benchkubernetes lint sanity units properties integration molecule docs durations screens picture release-data build clean

help: ## list these targets
	@sed -n 's/^\([a-z-]*\):.* ## /\1\t/p' $(MAKEFILE_LIST) | expand -t 17
	@echo
	@echo "A full run of a bench target also rewrites its section of docs/benchmarks.md."

setup: ## set up an environment in which the playbooks run from this checkout
	@$(ENTER) demo && python tests/tools/setup_checkout.py

demo: ## migrate two sample services on this machine (STORE=cassandra, STORE=mixed, MANAGER=kubernetes)
	@$(ENTER) demo && PYTHONPATH=tests python -m lab demo --store $(STORE) $(MANAGER:%=--manager %)

test: ## run the linters, the unit tests and the main use cases; takes about four minutes
	@$(ENTER) test && PYTHONPATH=tests/tools python -m checks test

test-all: test ## run everything that CI runs: make test, all other checks, and a scenario for each feature
	@$(ENTER) all && PYTHONPATH=tests/tools python -m checks rest

test-long: ## run the long tests, with more faults, kills, stores and hosts (PART=kills runs one part)
	@$(ENTER) all && PYTHONPATH=tests/tools python -m checks $(or $(PART:%=long-%),long)

test-real: ## test with the real TimeLock and AtlasDB client (TIMELOCK_JARS=FOLDER CLIENT_JARS=FOLDER)
	@compgen -G "$$TIMELOCK_JARS/*.jar" >/dev/null && compgen -G "$$CLIENT_JARS/*.jar" >/dev/null || { \
		echo "usage: make test-real TIMELOCK_JARS=FOLDER CLIENT_JARS=FOLDER    (needs a JDK 17 and Maven)"; \
		echo "The folders hold the jars of TimeLock's server and of AtlasDB's client: see docs/maintainers/lab.md."; exit 2; }
	@$(ENTER) test && PYTHONPATH=tests/tools python -m checks real

newest: ## run the checks that depend most on Python's version on Python 3.15 (needs gcc and libev's headers)
	@tests/tools/newest.sh documentation sanity units stories

WITH_FLEETS := PYTHONPATH="$$ANSIBLE_COLLECTIONS_PATH:tests:tests/integration" python -m

histories: ## simulate random sequences of runs and faults (COUNT=500, FROM=SEED, PLANNER=hostile or backups)
	@$(ENTER) test && $(WITH_FLEETS) histories $(COUNT:%=--count %) $(FROM:%=--from %) $(PLANNER:%=--planner %)

mutants: ## remove each bug fix in turn, and check that the simulator finds the bug (ONLY=rules or planted)
	@$(ENTER) test && $(WITH_FLEETS) histories.mutants $(or $(ONLY),mends) $(COUNT:%=--count %)

bench: ## time migrations and a plan, and compare them with the last release (ONLY=quick runs one case)
	@$(ENTER) test && PYTHONPATH="$$ANSIBLE_COLLECTIONS_PATH:tests" python -m bench $(ONLY:%=--only %) $(COUNT:%=--count %) \
		$(NODES:%=--nodes %) $(if $(NO_RELEASE),--no-release) $(if $(SSH),--ssh) $(if $(VIA),--via) \
		$(if $(ONLY)$(NODES)$(NO_RELEASE)$(SSH)$(VIA),,--table docs/benchmarks.md)

benchback: ## time a rollback, and compare it with a migration
	@$(ENTER) test && PYTHONPATH="$$ANSIBLE_COLLECTIONS_PATH:tests" python -m bench.back \
		$(if $(COUNT),--count $(COUNT)) --table docs/benchmarks.md

benchgrowth: ## measure how processor time grows with the size of each input (ONLY=services runs one case)
	@$(ENTER) test && $(WITH_FLEETS) bench.growth $(ONLY:%=--only %) $(COUNT:%=--count %) \
		$(if $(ONLY),,--table docs/benchmarks.md)

benchside: ## time the migration of several services, side by side and one after the other
	@$(ENTER) test && $(WITH_FLEETS) bench.side_by_side --table docs/benchmarks.md

benchkubernetes: ## time the outage of a Kubernetes workload, and compare it with a restart by hand
	@$(ENTER) test && $(WITH_FLEETS) bench.kubernetes $(if $(COUNT),--count $(COUNT)) --table docs/benchmarks.md

lint: ## check the code's style, the documentation, the changelog and the packaging

sanity: ## run ansible-test sanity on the files that are shipped

units: ## run the unit tests, which need no server and no network

properties: ## run the unit tests that draw random cases

integration: ## run the tests that use real databases and processes

molecule: ## test the playbooks with molecule

docs: ## build the documentation site in .build/docs/html, and check its links

lint sanity units properties integration molecule docs:
	@$(ENTER) all && PYTHONPATH=tests/tools python -m checks $@

durations: ## save the tests' latest run times in tests/durations.json, and list the slowest files
	@$(ENTER) demo && PYTHONPATH=tests/tools python -m checks.durations

screens: ## renew the output that the manual shows, from simulated and real runs
	@$(ENTER) test && $(WITH_FLEETS) histories.kept_screens && $(WITH_FLEETS) support.first_migration

picture: demo ## renew the manual's picture of a report; needs Chromium
	@$(ENTER) demo && python tests/tools/report_picture.py

release-data: ## record this version's interfaces and files, to test later versions against them
	@$(ENTER) test && $(WITH_FLEETS) releases.record

build: ## build the collection's tarball in build/
	@$(ENTER) demo && ansible-galaxy collection build --force --output-path build

clean: ## stop the lab, and remove everything that these targets have built in this checkout
	@if [[ -e .build/lab ]]; then $(ENTER) demo && PYTHONPATH=tests python -m lab down; fi
	@if [[ -e .build/hosts/hub ]]; then $(ENTER) demo && PYTHONPATH=tests python -m lab hosts down; fi
	@rm -rf .ansible .build build playbooks/collections
