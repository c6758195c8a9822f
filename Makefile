.DEFAULT_GOAL := help
SHELL := bash
STORE := postgres
MANAGER :=
ENTER := source tests/tools/environment.sh

.PHONY: help setup demo test test-all test-long test-real newest histories mutants bench benchback benchgrowth benchside benchkubernetes lint sanity units properties integration molecule docs durations picture release-data build clean

help: ## what there is
	@sed -n 's/^\([a-z-]*\):.* ## /\1\t/p' $(MAKEFILE_LIST) | expand -t 17

setup: ## an environment in which the playbooks run from this checkout
	@$(ENTER) demo && python tests/tools/setup_checkout.py

demo: ## migrate two services, one through a killed run, in a fleet made for it (STORE=cassandra, STORE=mixed, MANAGER=kubernetes)
	@$(ENTER) demo && PYTHONPATH=tests python -m lab demo --store $(STORE) $(MANAGER:%=--manager %)

test: ## whether the product works, in four minutes: style, units, and what a user would ask for
	@$(ENTER) test && PYTHONPATH=tests/tools python -m checks test

test-all: test ## that, and then every other check, and each feature's story: what CI runs
	@$(ENTER) all && PYTHONPATH=tests/tools python -m checks rest

test-long: ## what repeats those stories: more faults, kills, stores and hosts; PART=kills runs one part
	@$(ENTER) all && PYTHONPATH=tests/tools python -m checks $(or $(PART:%=long-%),long)

test-real: ## the main stories with the real TimeLock and AtlasDB client: TIMELOCK_JARS and CLIENT_JARS are folders
	@compgen -G "$$TIMELOCK_JARS/*.jar" >/dev/null && compgen -G "$$CLIENT_JARS/*.jar" >/dev/null || { \
		echo "usage: make test-real TIMELOCK_JARS=FOLDER CLIENT_JARS=FOLDER    (needs a JDK 17 and Maven)"; \
		echo "The folders hold the jars of TimeLock's server and of AtlasDB's client: see docs/development.md."; exit 2; }
	@$(ENTER) test && PYTHONPATH=tests/tools python -m checks real

newest: ## documentation, sanity, units and the stories of `make test`, with the newest ansible-core on Python 3.13
	@tests/tools/newest.sh documentation sanity units stories

WITH_FLEETS := PYTHONPATH="$$ANSIBLE_COLLECTIONS_PATH:tests:tests/integration" python -m

histories: ## histories of several runs, in the simulator: COUNT (500), FROM a seed, PLANNER=hostile
	@$(ENTER) test && $(WITH_FLEETS) histories $(COUNT:%=--count %) $(FROM:%=--from %) $(PLANNER:%=--planner %)

mutants: ## after how many histories the simulator misses each mend; ONLY=rules of the gate, ONLY=planted bugs; COUNT (2000)
	@$(ENTER) test && $(WITH_FLEETS) histories.mutants $(or $(ONLY),mends) $(COUNT:%=--count %)

bench: ## migrations and a plan against a bare restart, ping and 1.0.0; writes docs/benchmarks.md; ONLY=quick|slow|wide|forty|plan|cassandra
	@$(ENTER) test && PYTHONPATH="$$ANSIBLE_COLLECTIONS_PATH:tests" python -m bench $(ONLY:%=--only %) $(COUNT:%=--count %) \
		$(NODES:%=--nodes %) $(if $(NO_RELEASE),--no-release) $(if $(SSH),--ssh) $(if $(VIA),--via) \
		$(if $(ONLY)$(NODES)$(NO_RELEASE)$(SSH)$(VIA),,--table docs/benchmarks.md)

benchback: ## how long a rollback takes against a migration; writes docs/benchmarks.md
	@$(ENTER) test && PYTHONPATH="$$ANSIBLE_COLLECTIONS_PATH:tests" python -m bench.back \
		$(if $(COUNT),--count $(COUNT)) --table docs/benchmarks.md

benchgrowth: ## the processor time of large inputs, against a tenth of them; writes docs/benchmarks.md; ONLY=services
	@$(ENTER) test && $(WITH_FLEETS) bench.growth $(ONLY:%=--only %) $(COUNT:%=--count %) \
		$(if $(ONLY),,--table docs/benchmarks.md)

benchside: ## services with slow nodes, side by side and one after the other; writes docs/benchmarks.md
	@$(ENTER) test && $(WITH_FLEETS) bench.side_by_side --table docs/benchmarks.md

benchkubernetes: ## a workload's outage, against scaling it to 0 and back by hand; writes docs/benchmarks.md
	@$(ENTER) test && $(WITH_FLEETS) bench.kubernetes $(if $(COUNT),--count $(COUNT)) --table docs/benchmarks.md

lint: ## style, documentation, changelog, packaging

sanity: ## ansible-test sanity, of what ships

units: ## pytest without servers and without a network

properties: ## the units that draw their cases, with those of this commit

integration: ## pytest against real parts

molecule: ## the collection's playbooks by molecule

docs: ## the documentation site, in .build/docs/html

lint sanity units properties integration molecule docs:
	@$(ENTER) all && PYTHONPATH=tests/tools python -m checks $@

durations: ## keep how long each test took in its last run here, in tests/durations.json, and show the dearest files
	@$(ENTER) demo && PYTHONPATH=tests/tools python -m checks.durations

picture: demo ## the README's picture, of the demo's report; needs chromium
	@$(ENTER) demo && python tests/tools/report_picture.py

release-data: ## what this version offers and leaves on machines, as data for the tests of later versions
	@$(ENTER) test && $(WITH_FLEETS) releases.record

build: ## the collection's tarball, in build/
	@$(ENTER) demo && ansible-galaxy collection build --force --output-path build

clean: ## end the lab, and remove all that was made in this checkout
	@if [[ -e .build/lab ]]; then $(ENTER) demo && PYTHONPATH=tests python -m lab down; fi
	@if [[ -e .build/hosts/hub ]]; then $(ENTER) demo && PYTHONPATH=tests python -m lab hosts down; fi
	@rm -rf .ansible .build build playbooks/collections
