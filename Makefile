# Rotunda. `make demo` and `make test` install everything that they need; `make help` lists all targets.
#
# Every cargo call covers the whole workspace with the lock file unchanged. Dependencies then always have the same
# features, so they are compiled only once for demo, tests, lints and docs.

SHELL := /bin/sh
.DEFAULT_GOAL := help
.PHONY: help programs old-programs dashboards dashboards-drift setup toolchain bench-programs demo build test test-rules test-all simulations stories nightly bench bench-peers look bench-mail bench-moves bench-reports bench-shop bench-brokers goals instructions mutants failpoints chaos soak check fix fmt clippy scripts deny doc edges contract contract-drift contract-files streams strangers again picture deb image deploy-check
.NOTPARALLEL:

CARGO ?= cargo
FLAGS := --workspace --locked
# Arguments for `rotunda demo`, as in: make demo DEMO_ARGS="--nodes 5 --for 60"
DEMO_ARGS ?=
# Arguments for the test binaries, as in: make test TEST_ARGS="-- --nocapture"
TEST_ARGS ?=
# Options of `node --test`, then files, as in: make stories STORIES_ARGS=chaos-tests/pages/harness.test.js
STORIES_ARGS ?=
# Arguments for `rotunda-chaos mutants`, as in: make mutants MUTANTS_ARGS="--only FollowerRead --budget 120"
MUTANTS_ARGS ?=

# Arguments for `rotunda-bench run`, as in: make bench BENCH_ARGS="spread --door grpc --seconds 60"
BENCH_ARGS ?= hot
# Arguments for `rotunda-bench peers`, as in: make bench-peers PEERS_ARGS="--seconds 60"
PEERS_ARGS ?=
# Arguments for `rotunda-bench look` and `shop`, as in: make look LOOK_ARGS="--seconds 60"
LOOK_ARGS ?=
# Arguments for `rotunda-bench mail`, as in: make bench-mail MAIL_ARGS="--rate 200"
MAIL_ARGS ?=
# Arguments for `rotunda-bench strangers`, as in: make strangers STRANGERS_ARGS="--quota 20/2s"
STRANGERS_ARGS ?=
# Arguments for `rotunda-bench streams`, as in: make streams STREAMS_ARGS="--streams 1000"
STREAMS_ARGS ?=
# Arguments for `rotunda-bench again`, as in: make again AGAIN_ARGS="--bookings 100000"
AGAIN_ARGS ?=
# Arguments for `rotunda-bench moves`, as in: make bench-moves MOVES_ARGS="--megabytes 1000"
MOVES_ARGS ?=
# Arguments for `rotunda-bench brokers`, as in: make bench-brokers BROKERS_ARGS="--only nats --venues 1"
BROKERS_ARGS ?=
# Arguments for `rotunda-bench goals`, as in: make goals GOALS_ARGS="--only s1,s5 --seconds 20"
GOALS_ARGS ?=

# Arguments for the contract test, as in: make contract CONTRACT_ARGS="--minutes 30 --seed 7"
CONTRACT_ARGS ?=

# How programs are built: `dev` without optimisation; `optimised`; `release` also with optimisation across crates;
# `tuned` also with optimisation for the code that runs while a cluster sells. Programs that are packaged (`make deb`,
# `make image`) or measured (`make bench` and others) are at least `optimised`.
PROFILE ?= dev

# What `make deploy-check` checks: systemd, deb, helm, resize or docker. Default: all of them.
PARTS ?=

# Duration of `make soak`, in hours.
HOURS ?= 1

# Cargo's target folder. Only cargo knows all the ways to set it.
TARGET = $(shell $(CARGO) metadata --format-version 1 --no-deps --locked 2>/dev/null | sed -n 's/.*"target_directory":"\([^"]*\)".*/\1/p')
BIN = $(TARGET)/debug
# The programs that are released.
SHIPPED := --bin rotunda-node --bin rotunda-router --bin rotunda-relay --bin rotunda
OPTIMISED = $(TARGET)/optimised
# Cargo's profile for packages and benchmarks. Its own profile `release` is for `cargo install`, and does not optimise
# across crates.
BUILT_AS = $(patsubst dev,optimised,$(patsubst release,shipped,$(PROFILE)))
PACKED = $(TARGET)/$(BUILT_AS)
# The option for rotunda-bench that selects the programs to measure.
MEASURED = --bin-dir '$(PACKED)'
# The programs of `make demo` and `make build`.
RUN = $(if $(filter dev,$(PROFILE)),$(BIN),$(PACKED))
BUILD = CARGO='$(CARGO)' .ci/build $(FLAGS)

help: ## lists all targets
	@sed -n 's/^\([a-z-]*\):.*## /\1\t/p' $(MAKEFILE_LIST) | while IFS='	' read -r name what; do printf '  make %-12s %s\n' "$$name" "$$what"; done

setup: ## installs compilers and libclang, and compiles an optimised RocksDB, if they are missing
	@.ci/setup optimised

toolchain:
	@.ci/setup

demo: build ## builds, starts a cluster of real processes, imports a museum network, and prints a curl command that books
	@exec '$(RUN)/rotunda' demo $(DEMO_ARGS)

build: $(if $(filter dev,$(PROFILE)),toolchain,programs) ## builds rotunda, rotunda-node, rotunda-router and rotunda-relay, and prints where they are
ifeq ($(PROFILE),dev)
	@$(BUILD) $(SHIPPED)
endif
ifeq ($(filter demo,$(MAKECMDGOALS)),)
	@for name in rotunda rotunda-node rotunda-router rotunda-relay; do test -x '$(RUN)'/$$name && echo '$(RUN)'/$$name || exit 1; done
endif

# Builds the programs to package or measure, as PROFILE says.
programs: setup
ifeq ($(PROFILE),tuned)
	@.ci/setup tuned
	@CARGO='$(CARGO)' deploy/tuned/build '$(TARGET)'
else
	@$(BUILD) --profile '$(BUILT_AS)' $(SHIPPED)
endif

# The load generator shares the machine with the programs that it measures, so it is optimised, too.
bench-programs: programs
	@$(BUILD) --profile optimised --bins

test: toolchain ## tests the product with the tools that a build needs; lists the tests that it skips, and the commands that run them
	@CARGO='$(CARGO)' .ci/tests quick $(TEST_ARGS)

# The package `rotunda` has no library to test. Selecting it gives the dependencies the features of the other builds.
test-rules: toolchain ## tests only the state machine, which is the quickest way after a change of a rule: make test-rules TEST_ARGS=golden
	@$(CARGO) test --locked -p rotunda-inventory -p rotunda --lib $(TEST_ARGS)

test-all: setup ## runs all tests except the nightly ones; first lists and installs a browser, Prometheus, nftables and more
	@.ci/setup tools '$(TARGET)/tools' || true
	@.ci/released >/dev/null || true
	@PATH='$(TARGET)/tools':"$$PATH" CARGO='$(CARGO)' .ci/tests all; status=$$?; \
	    CARGO='$(CARGO)' .ci/tests simulations || status=$$?; \
	    CARGO='$(CARGO)' .ci/stories --if-possible && exit $$status

simulations: setup ## runs all tests of the simulator, also the long ones, with an optimised build
	@CARGO='$(CARGO)' .ci/tests simulations $(TEST_ARGS)

stories: toolchain ## uses the web pages in Chromium, on clusters of real processes; first installs Chromium, fonts and Node.js
	@.ci/setup browser || true
	@.ci/setup node
	@CARGO='$(CARGO)' .ci/stories $(STORIES_ARGS)

nightly: setup ## runs long tests that few changes affect
	@.ci/setup tools '$(TARGET)/tools' || true
	@PATH='$(TARGET)/tools':"$$PATH" CARGO='$(CARGO)' .ci/tests nightly

bench: bench-programs ## runs an audited benchmark on a cluster of real processes; `rotunda-bench run --help` lists the workloads
	@'$(OPTIMISED)/rotunda-bench' run $(MEASURED) $(BENCH_ARGS)

instructions: toolchain ## counts the instructions of the booking rules for each hold, on a leader and on a follower (callgrind)
	@.ci/setup valgrind
	@$(CARGO) build $(FLAGS) --example apply
	@for role in leader follower; do \
	    out=$$(valgrind --tool=callgrind --toggle-collect='*measured*' --callgrind-out-file='$(TARGET)'/callgrind.$$role \
	        '$(BIN)/examples/apply' $$role 2>&1) || { echo "$$out" >&2; exit 1; }; \
	    echo "$$out" | awk -v role=$$role '/^[0-9]+$$/ { holds = $$1 } /Collected/ { printf "%-8s %d instructions a hold\n", role, $$NF / holds }'; \
	done

bench-reports: toolchain ## measures the reports over a year with ten million tickets, and other large queries
	@$(CARGO) build $(FLAGS) --example reports
	@'$(BIN)/examples/reports'

bench-peers: bench-programs ## compares Rotunda with PostgreSQL, Redis and etcd on this machine, one after the other
	@.ci/setup peers || true
	@'$(OPTIMISED)/rotunda-bench' peers $(MEASURED) $(PEERS_ARGS)

look: bench-programs ## measures how fast a router serves a month's availability, compared with nginx
	@.ci/setup peers || true
	@'$(OPTIMISED)/rotunda-bench' look $(MEASURED) $(LOOK_ARGS)

bench-mail: bench-programs ## measures the time from a sale until the mail server has its mail, at 100 sales a second
	@'$(OPTIMISED)/rotunda-bench' mail $(MEASURED) $(MAIL_ARGS)

bench-shop: bench-programs ## measures how many pages of the shop a router serves per second
	@.ci/setup peers || true
	@'$(OPTIMISED)/rotunda-bench' shop $(MEASURED) $(LOOK_ARGS)

bench-brokers: bench-programs ## measures how many events a second a relay delivers to RabbitMQ, NATS and a Kafka server
	@.ci/setup brokers '$(TARGET)/tools' || true
	@PATH='$(TARGET)/tools':"$$PATH" '$(OPTIMISED)/rotunda-bench' brokers $(MEASURED) $(BROKERS_ARGS)

streams: bench-programs ## measures 5,000 event streams on one router during sales: gaps, delay and memory
	@'$(OPTIMISED)/rotunda-bench' streams $(MEASURED) $(STREAMS_ARGS)

strangers: bench-programs ## measures the memory of a router's rate limiter with a million client addresses
	@'$(OPTIMISED)/rotunda-bench' strangers $(MEASURED) $(STRANGERS_ARGS)

again: bench-programs ## measures how late retries of old commands and new bookings affect each other
	@'$(OPTIMISED)/rotunda-bench' again $(MEASURED) $(AGAIN_ARGS)

bench-moves: bench-programs ## measures how fast a replica moves to another node, and what that costs buyers
	@'$(OPTIMISED)/rotunda-bench' moves $(MEASURED) $(MOVES_ARGS)

picture: toolchain ## takes the README's pictures of shop, gate and admin page
	@.ci/setup browser
	@$(CARGO) build $(FLAGS) --bins
	@$(CARGO) test $(FLAGS) --test e2e -- --ignored --nocapture overview::picture
	@.ci/setup node
	@CARGO='$(CARGO)' .ci/stories chaos-tests/pages/pictures.js

goals: bench-programs ## measures the performance goals S1 to S9 (one hour)
	@.ci/setup peers || true
	@'$(OPTIMISED)/rotunda-bench' goals $(MEASURED) $(GOALS_ARGS)

chaos: setup ## runs 200 simulated clusters, then every scenario once on real processes (as root: network namespaces, disks that lose power)
	@$(BUILD) --profile optimised --bins
	@.ci/setup lab || true
	@'$(OPTIMISED)/rotunda-chaos' simulate --seeds 1..200 --minutes 10
	@'$(OPTIMISED)/rotunda-chaos' run --scenario all

soak: setup ## injects random faults into real processes for HOURS hours: make soak HOURS=8
	@$(BUILD) --profile optimised --bins
	@.ci/setup lab || true
	@'$(OPTIMISED)/rotunda-chaos' run --random --seed "$${SEED:-$$(date +%s)}" --for $$(( $(HOURS) * 60 ))

# The targets `mutants` and `failpoints` build programs with additional features, and share all dependencies with other
# builds. The programs are moved to a folder of their own, so that nobody uses them by mistake. That folder is emptied
# first: cargo's copy of an unchanged program is a hard link to the same file, and `mv` cannot move a file onto itself.
mutants: setup ## checks that the simulator finds each seeded bug
	@$(BUILD) --profile optimised --features rotunda-chaos/mutants --bin rotunda-chaos
	@$(CARGO) test $(FLAGS) --profile optimised --features rotunda-chaos/mutants --test mutants
	@rm -rf '$(TARGET)/mutants' && mkdir -p '$(TARGET)/mutants' && mv -f '$(OPTIMISED)/rotunda-chaos' '$(TARGET)/mutants/'
	@'$(TARGET)/mutants/rotunda-chaos' mutants $(MUTANTS_ARGS)

old-programs: toolchain ## builds the programs of the earlier releases for the tests of upgrades, and prints their folders
	@.ci/released
	@$(CARGO) build $(FLAGS) --bins

failpoints: toolchain ## aborts real nodes at each step of the storage, under load, and audits them
	@$(CARGO) build $(FLAGS) --bin rotunda-router
	@$(CARGO) build $(FLAGS) --features rotunda-node/failpoints --bin rotunda-node
	@rm -rf '$(TARGET)/failpoints' && mkdir -p '$(TARGET)/failpoints'
	@cp -f '$(BIN)/rotunda-router' '$(TARGET)/failpoints/' && mv -f '$(BIN)/rotunda-node' '$(TARGET)/failpoints/'
	@ROTUNDA_BIN_DIR='$(TARGET)/failpoints' $(CARGO) test $(FLAGS) --test e2e -- --ignored --nocapture failpoints::

check: toolchain fmt scripts clippy doc edges contract-drift dashboards-drift deny ## checks formatting, lints, the pages' JavaScript, docs, dependencies between crates, the API contract and dashboards; edits nothing

fmt:
	@$(CARGO) fmt --version >/dev/null 2>&1 || { echo 'rustfmt is missing: rustup component add rustfmt' >&2; exit 1; }
	$(CARGO) fmt --all --check

clippy:
	@$(CARGO) clippy --version >/dev/null 2>&1 || { echo 'clippy is missing: rustup component add clippy' >&2; exit 1; }
	$(CARGO) clippy $(FLAGS) --all-targets -- -D warnings

# Types, lints and formatting of the JavaScript of pages and stories.
scripts:
	@.ci/setup node
	npm run --silent check

doc:
	RUSTDOCFLAGS='--cfg tokio_unstable -D warnings -A rustdoc::private_intra_doc_links' $(CARGO) doc $(FLAGS) --no-deps

# The permitted dependencies between crates, and other rules of the code, are checked by a test that needs only cargo.
edges:
	CARGO='$(CARGO)' .ci/features
	PATH='$(TARGET)/tools':"$$PATH" $(CARGO) test $(FLAGS) --quiet --test house

# Checks that the committed OpenAPI document and list of problems match the code.
contract-drift:
	$(CARGO) test $(FLAGS) --quiet --test contract_files

# Checks that the committed dashboards match the definitions of the metrics.
dashboards-drift:
	$(CARGO) build $(FLAGS) --quiet --bin rotunda-dashboards
	'$(BIN)/rotunda-dashboards' --check dashboards

dashboards: toolchain ## generates the Grafana dashboards from the definitions of the metrics
	@$(CARGO) build $(FLAGS) --bin rotunda-dashboards
	@'$(BIN)/rotunda-dashboards' dashboards

contract-files: toolchain ## generates router/openapi.json and router/PROBLEMS.md from the code
	UPDATE_GOLDEN=1 $(CARGO) test $(FLAGS) --quiet --test contract_files

contract: toolchain ## tests a demo with schemathesis: every response must match the OpenAPI document
	@.ci/setup contract '$(TARGET)/tools'
	@$(CARGO) build $(FLAGS) --bins
	@PATH='$(TARGET)/tools/schemathesis/bin':"$$PATH" chaos-tests/contract/run '$(BIN)' $(CONTRACT_ARGS)

deb: programs ## builds a Debian package with all four programs (needs cargo-deb)
	@PATH="$$PATH":'$(TARGET)/tools/cargo-deb/bin' deploy/deb/build '$(PACKED)' '$(TARGET)/debian'

image: programs ## builds the Docker image rotunda:latest
	@deploy/docker/build '$(PACKED)'

deploy-check: toolchain ## tests the systemd units, Debian package, Helm chart and containers, as far as this machine permits: make deploy-check PARTS="helm docker"
	@.ci/setup deploy '$(TARGET)/tools' || true
	@$(CARGO) build $(FLAGS) --bins
	@deploy/check '$(BIN)' '$(TARGET)/tools' $(PARTS)

# Also checks licences and sources if cargo-deny is installed. Nothing installs it, because it takes minutes to compile.
deny:
	@if $(CARGO) deny --version >/dev/null 2>&1; then \
	    set -x; $(CARGO) deny --workspace --locked check bans licenses sources; \
	else \
	    echo 'cargo-deny is not installed: licences and sources not checked (the crate edges are, by a test).'; \
	fi

fix: toolchain ## formats the code, and applies the fixes that clippy and eslint suggest
	$(CARGO) clippy $(FLAGS) --all-targets --fix --allow-dirty --allow-staged
	$(CARGO) fmt --all
	@.ci/setup node
	npm run --silent fix
