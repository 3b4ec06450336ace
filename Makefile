# SRR. `make help` lists the targets. `./run TARGET` installs make first, where it is missing.

GO ?= go
SUDO := $(if $(filter 0,$(shell id -u)),,sudo -E)
# The same flags for programs and tests, so that they share the build cache.
# go test does not repeat the analysis of `make lint`.
export GOFLAGS += -trimpath -vet=off
export CGO_ENABLED = 0
export DEBIAN_FRONTEND := noninteractive

# What tests, demonstration and benchmarks run on. The compiler is for the race
# detector; nothing that is built for use needs it. Debian 12 has promtool only in prometheus.
PACKAGES := frr nginx-light haproxy postgresql iproute2 nftables make gcc libc6-dev bird2 dbus iputils-ping curl systemd e2fsprogs drbd-utils xfsprogs python3-aiosmtpd qemu-utils prometheus fence-agents ipmitool openipmi bind9 knot rpm

# What the browser tests need besides.
BROWSER_PACKAGES := chromium fonts-dejavu-core

## Building and testing (docs/internals/testing.md has the durations)
.PHONY: all help build clients deps test shard test-all lint supply unit unit-short unit-cached unit-uncached unit-seeded race race-build lab lab-lanes lab-serial lab-compile lab-failover lab-failover-ospf lab-failover-lan crowd flood flood-short browser sim sim-short schedules sim-crash sim-long sim-month sim-crowd mutants mutants-daemon fuzz fuzz-short generate clean

all: build

# Lists each rule that ends in "## TEXT", under the last line "## HEADING". Rules without a text are steps of others.
DAILY := build test lint unit lab generate demo deb lab-down clean
help:
	@awk -F ':.* ## ' -v daily=' $(DAILY) ' ' \
		/^## / { rest = rest "\n" substr($$0, 4) ":\n" } \
		/^[a-z-]+:.* ## / { line[$$1] = sprintf("  %-24s %s\n", $$1, $$2); if (!index(daily, " " $$1 " ")) rest = rest line[$$1] } \
		END { print "Daily:"; n = split(daily, names, " "); for (i = 1; i <= n; i++) printf "%s", line[names[i]]; printf "%s", rest } \
	' $(MAKEFILE_LIST)

# Every other target needs Go.
ifneq ($(filter-out help deps install install-files uninstall clean,$(or $(MAKECMDGOALS),all)),)
GO_PROBLEM := $(shell contrib/packages/go-problem.sh $(GO))
$(if $(GO_PROBLEM),$(error $(GO_PROBLEM)))
endif

# The version names the commit, so Go need not ask git. The licenses are for `make install`, which may have no Go.
build: ## srrd, srrctl and srr-lab, in build/
	@mkdir -p build
	@contrib/packages/licenses.sh build/third-party-licenses.gz
	version=$$(contrib/packages/version.sh) && \
		$(GO) build -buildvcs=false -ldflags "-X srr/internal/base/version.stamp=$$version" -o build/ ./cmd/srrd ./cmd/srrctl ./cmd/srr-lab

# srrctl as a remote client, in build/OS-ARCH.
CLIENTS ?= darwin-arm64 darwin-amd64 windows-amd64
clients: ## srrctl for macOS and Windows
	version=$$(contrib/packages/version.sh) && for c in $(CLIENTS); do \
		GOOS=$${c%-*} GOARCH=$${c#*-} $(GO) build -buildvcs=false -ldflags "-X srr/internal/base/version.stamp=$$version" -o build/$$c/ ./cmd/srrctl || exit 1; done

# The daemons of these packages are neither started nor enabled.
deps: ## install the Debian packages that the tests need
	@missing=""; for p in $(PACKAGES); do \
		dpkg-query -W -f '$${Status}' $$p 2>/dev/null | grep -q 'ok installed' || missing="$$missing $$p"; done; \
	if [ -n "$$missing" ]; then echo "installing:$$missing"; \
		$(SUDO) apt-get update -qq && $(SUDO) lab/agents/install.sh apt-get install -y -qq --no-install-recommends $$missing >/dev/null; fi

# The tests to run before each commit; docs/internals/testing.md has their duration. Needs root, for network
# namespaces, and uses sudo where you are not. .ci/run adds lint and the longer suites.
test: ## before each commit: unit tests, a short simulation, two real failovers
	@.ci/stage deps build -j2
	@for stage in unit-short sim-short lab-failover; do .ci/stage $$stage || exit 1; done

# One of the parts of the long suites that .ci/shards lists, chosen by the day. LINE=3 runs the third.
shard: ## today's part of the long suites; LINE=3 selects another
	@.ci/shard $(LINE)

# Every suite but sim-long and schedules, roughly the shortest first: about twelve hours. A failure does not stop the rest.
ALL_SUITES := test lint unit race sim sim-crash lab lab-test browser fuzz-short flood-short supply lab-cloud test-dist lab-containers demo-anycast versus-keepalived crowd lab-agents journey-postgres journey-certificates \
	journey-day-two journey-kubernetes journey-ansible journey-storage-witness journey-from-pacemaker journey-shared-disk journey-nfs journey-compose journey-applications journey-container journey-follower sim-crowd lab-faults lab-routed journey-faults test-guests test-packages test-platforms lab-strict lab-soak sim-month mutants mutants-daemon lab-busy fuzz flood lab-frr
test-all: ## every suite but sim-long and schedules
	@failed=""; for suite in $(ALL_SUITES); do $(MAKE) --no-print-directory $$suite || failed="$$failed $$suite"; done; \
	[ -z "$$failed" ] || { echo "failed:$$failed"; exit 1; }

# These are bound by the CPU, and memory is cheaper than garbage collection.
build lint unit unit-short unit-seeded race race-build sim sim-short schedules mutants-daemon: export GOGC = 400

lint: ## gofumpt, go vet and staticcheck
	@fmt=$$($(GO) tool gofumpt -l $$(git ls-files '*.go')); [ -z "$$fmt" ] || { echo "not formatted:"; echo "$$fmt"; exit 1; }
	$(GO) vet -tags lab,browser,crowd ./...
	$(GO) tool staticcheck -tags lab,browser,crowd ./...
	for c in darwin-arm64 windows-amd64; do GOOS=$${c%-*} GOARCH=$${c#*-} $(GO) list -export ./cmd/srrctl >/dev/null || exit 1; done
	$(GO) mod verify

# Whoever builds it again gets the same programs: the last commit, twice, in other
# places, once without a cache. Three minutes.
supply: ## check that the build is reproducible
	@dir=$$(mktemp -d) && trap "rm -rf $$dir" EXIT && git clone -q --no-hardlinks . $$dir/commit && \
	for cache in $$($(GO) env GOCACHE) $$dir/empty; do \
		copy=$$(mktemp -d -p $$dir) && git clone -q --no-hardlinks $$dir/commit $$copy && \
		(cd $$copy && GOCACHE=$$cache $(MAKE) --no-print-directory build >&2 && cd build && sha256sum srrd srrctl srr-lab) >>$$dir/sums || exit 1; \
	done && sort $$dir/sums && [ $$(sort -u $$dir/sums | wc -l) = 3 ]

# More packages than cores: the tests of several mostly wait for leases and timers.
UNIT_TEST = $(GO) test -p 5 -timeout 15m
# These tests access files millions of times. To cache their results, the go command would examine each access.
UNCACHED := srr/internal/daemon/daemontest srr/internal/daemon srr/internal/identity
# The others run beside them, the longest first.
UNIT_LONGEST := $(addprefix srr/internal/,mirror/server pki/certsync sharedconfig/authority base/subprocess console)
CACHED = $(UNIT_LONGEST) $(filter-out $(UNCACHED) $(UNIT_LONGEST),$(shell $(GO) list -e ./...))
unit: ## the tests that need no root, with all seeds
unit-short: ## the unit tests with a tenth of their seeds
unit unit-short:
	@$(MAKE) --no-print-directory -k -j2 unit-uncached unit-cached UNIT_TEST='$(UNIT_TEST)'

unit-uncached:
	@$(UNIT_TEST) -count 1 $(UNCACHED)

unit-cached:
	@$(UNIT_TEST) $(CACHED)

# A tenth of the seeds, and none of the tests that package seedtest marks as long.
unit-short: UNIT_TEST += -short

# The tests for which -short makes a difference, with all seeds. `make sim` plays those of package daemon.
SEEDED_FILES = $(shell grep -rlE 'seedtest\.(Count|Long)|testing\.Short' --include='*_test.go' .)
SEEDED_PACKAGES = $(filter-out ./internal/daemon/,$(sort $(dir $(SEEDED_FILES))))
unit-seeded: ## only what unit-short shortens or skips, in full
	tests=$$(.ci/seeded-tests $(SEEDED_PACKAGES)) && $(UNIT_TEST) -count 1 -run "$$tests" $(SEEDED_PACKAGES)

# These packages and their slow tests run in one goroutine, so the race detector adds nothing to `make unit`.
SEQUENTIAL := node|mirror|lease|sharedconfig/history|medium/ospf/opaque|medium/peers/protocol|status
# Nor does it to these tests, which compare texts over simulated clusters, or parse thousands of certificates.
SEQUENTIAL_TESTS := TestOneTruth|TestHintsCanBeTyped|TestAlertRules|TestLargeLists|TestManyMembers
# The seeded schedules would take ten minutes; the tests of package daemon run the same virtual cluster.
RACE_ALL = $(shell $(GO) list ./internal/... ./lab/... | grep -vxE 'srr/internal/($(SEQUENTIAL)|daemon/daemontest)' | split -n r/$(SHARD))
# CHANGED=FILE selects the packages of the Go files that it lists, or all if it lists go.mod. SHARD=1/3 takes a part.
RACE_SELECTED = $(if $(CHANGED),$(shell sed -nE 's|^go\.mod$$|%|p; s|^(.*)/[^/]*\.go$$|srr/\1|p' $(CHANGED)),%)
RACE_PACKAGES = $(filter $(RACE_SELECTED),$(RACE_ALL))

# Tests start their own binary as a helper, which would sleep for a second before each exit.
race: ## the unit tests under the race detector
	@packages='$(RACE_PACKAGES)'; [ -n "$$packages" ] || { echo "no package needs the race detector"; exit 0; }; \
	CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(GO) test -race -count 1 -p 4 -timeout 20m -skip '^($(SEQUENTIAL_TESTS))$$' $$packages

# Compiles those tests into the build cache.
race-build:
	@packages='$(RACE_PACKAGES)'; [ -z "$$packages" ] || CGO_ENABLED=1 $(GO) list -race -test -deps -export $$packages >/dev/null

# Real FRR, BIRD, services and control groups in network namespaces. The tests mostly wait for protocol timers, so
# LANES packages run at a time, the longest first. LAB_RUN=REGEXP selects tests.
LANES ?= 3
LAB_LONGEST := $(addprefix ./lab/,mirror cluster strict networks machine console journey shared)
# These have targets of their own in lab/lab.mk and contrib/packages/packages.mk.
LAB_TOOLS := ./lab ./lab/demo ./lab/play
LAB_ELSEWHERE := $(LAB_TOOLS) $(addprefix ./lab/,agents cloud containers disk disk/device faults guest packages platforms routed)
LAB_FILES = $(shell grep -rl '^//go:build lab' --include='*_test.go' ./internal ./lab)
LAB_PACKAGES = $(LAB_LONGEST) $(filter-out $(LAB_LONGEST) $(LAB_ELSEWHERE),$(sort $(patsubst %/,%,$(dir $(LAB_FILES)))))
# $(call tests-in,FILES) matches the tests of these files. The other tests of their packages belong to `make unit`.
tests-in = ^($(shell grep -hoP '^func \KTest\w+' $(1) | sort -u | paste -sd '|'))$$
LAB_TESTS = $(call tests-in,$(LAB_FILES))
# These tests run afterwards, alone: they load all CPUs, or assert elapsed time.
LAB_SERIAL := TestBusy
LAB_SERIAL_PACKAGES := ./lab/networks

# $(call lab-run,LANES,PACKAGES,RUN,SKIP) fails if no test ran, which go test takes for a success.
lab-run = { $(GO) test -tags lab -count 1 -p $(1) -timeout 15m -exec "$(SUDO)" -run '$(3)' -skip '$(4)' $(2) 2>&1; echo "exit $$?"; } | \
	awk '/^exit [0-9]+$$/ { code = $$2; next } /no tests to run/ { next } { print; fflush() } /^ok / { ran = 1 } \
		END { if (!ran && !code) print "no test matches"; exit code || !ran }'

ifdef LAB_RUN
lab: lab-compile ## tests with real daemons in namespaces; LAB_RUN=REGEXP selects some
	@$(call lab-run,1,$(LAB_PACKAGES),$(LAB_RUN),^TestFlood$$)
else
lab: lab-compile
	@$(MAKE) --no-print-directory -k lab-lanes lab-serial
endif

# TestFlood belongs to `make flood`.
lab-lanes:
	@$(call lab-run,$(LANES),$(LAB_PACKAGES),$(LAB_TESTS),^(TestFlood|$(LAB_SERIAL))$$)

lab-serial:
	@$(call lab-run,1,$(LAB_SERIAL_PACKAGES),^($(LAB_SERIAL))$$,)

# Compiles first, so that the compiler does not compete with the clusters for the CPUs.
lab-compile: lab-build lab-released lab-keepalived
	@$(GO) list -tags lab -test -deps -export $(LAB_PACKAGES) >/dev/null

# $(call lab-subtest,PACKAGE,TEST,SUBTEST) runs one subtest. It also fails if there is none of that
# name, which go test takes for a success.
lab-subtest = $(GO) test -tags lab -count 1 -timeout 10m -v -exec "$(SUDO)" -run '^$(2)$$/^$(3)$$' $(1) | \
	awk '{ print } /--- PASS: $(2)\/$(3) / { ran = 1 } /^ok / { ok = 1 } END { exit !(ran && ok) }'

# Two tests of `make lab`: a failover after a power cut, with OSPF and on a LAN.
lab-failover: lab-build ## one real failover with OSPF, and one on a LAN
	@$(MAKE) --no-print-directory -j2 --output-sync lab-failover-ospf lab-failover-lan

lab-failover-ospf:
	@$(call lab-subtest,./lab/cluster,TestCluster,power)

lab-failover-lan:
	@$(call lab-subtest,./lab/networks,TestFaults,power_off)

# 200 browsers watch a node, another one, and none, in turn, while a third dies with 500
# services: five to ten minutes.
crowd: lab-build ## 200 browsers on the console during a failover
	$(GO) test -tags lab,crowd -count 1 -timeout 20m -v -exec "$(SUDO)" -run TestCrowd ./lab/console

# A viewer floods each route of a node's console: 2.5 hours. ROUTE=POST or SHARD=1/3 takes a part.
FLOOD ?= 60s
flood: lab-build ## flood each route of the console, with limits on latency
	FLOOD=$(FLOOD) $(GO) test -tags lab -count 1 -timeout 4h -v -exec "$(SUDO)" -run 'TestFlood/$(ROUTE)' ./lab/console -shard $(SHARD)

# The same for two seconds a route, without the limits on latency: seven minutes.
flood-short: lab-build ## the same for two seconds a route, without those limits
	$(GO) test -tags lab -count 1 -timeout 30m -exec "$(SUDO)" -run 'TestFlood/$(ROUTE)' ./lab/console -shard $(SHARD)

# The console in a real browser, alone and on a cluster of the lab: two minutes.
# Pictures of all pages are left in build/screenshots.
BROWSER_FILES = $(shell grep -l '^//go:build browser' internal/console/*_test.go)
browser: lab-build ## the console in Chromium
	@$(MAKE) --no-print-directory deps PACKAGES="$(PACKAGES) $(BROWSER_PACKAGES)"
	$(GO) test -tags browser -count 1 -timeout 10m -run '$(call tests-in,$(BROWSER_FILES))' ./internal/console
	$(GO) test -tags browser -count 1 -run TestDemoInBrowser ./cmd/srrd
	$(GO) test -tags lab,browser -count 1 -timeout 10m -exec "$(SUDO)" -run Browser ./lab/console

# The README's picture, from the browser test of srrd demo. It needs $(BROWSER_PACKAGES).
.PHONY: screenshot
screenshot: ## renew the README's picture
	$(GO) test -tags browser -count 1 -run TestDemoInBrowser ./cmd/srrd
	cp build/screenshots/demo-failover-1360.png docs/console.png

# Simulated clusters by seed: the same seeds each time, of which FROM=50 leaves out those of sim-short.
# sim-long is for the night; its first seed is today's, so that each night runs others.
SEEDS ?= 2000
JOBS ?= $(shell nproc)
sim: FROM ?= 0
sim: lab-build ## simulated clusters with fixed seeds; SEEDS=N sets how many
	build/srrd sim --from $(FROM) --seeds $$(($(SEEDS) - $(FROM))) --jobs $(JOBS)
	GOMAXPROCS=$(JOBS) $(GO) test ./internal/medium/peers/protocol -run TestSchedules -seeds $(SEEDS) -timeout 0
	GOMAXPROCS=$(JOBS) $(GO) test ./internal/daemon -run 'TestHealthyHolder|TestLossOfOneNetwork' -seeds $$(($(SEEDS) / 70 + 1)) -timeout 0
	GOMAXPROCS=$(JOBS) $(GO) test ./sim/leases -seeds $(SEEDS) -stride 7 -timeout 0

# The whole daemon under seeded faults and commands: three seconds of CPU time for each. The first seed is today's, so
# that each day plays others. A process plays 100, because cobra keeps each srrctl, and so 8 MB of each cluster.
# With -C instead of a package, go test also shows the rates that a passing run prints.
schedules: SEEDS = 1000
schedules: FROM ?= $(shell expr $$(date +%s) / 86400 '*' 10000)
schedules: ## the whole daemon under random faults, with new seeds each day
	failed=0; for played in $$(seq 0 100 $$(($(SEEDS) - 1))); do \
		left=$$(($(SEEDS) - played)); \
		$(GO) test -C internal/daemon/daemontest -run TestSchedules -timeout 0 \
			-from $$(($(FROM) + played)) -seeds $$((left < 100 ? left : 100)) || failed=1; \
	done; exit $$failed

# A crash at 80 steps of each scenario, where `make unit` takes a few.
sim-crash: ## simulated crashes in each scenario
	$(GO) test ./sim -run TestCrashAtEveryStep -crash-points 80

sim-short: lab-build ## the first 50 seeds of the simulator
	build/srrd sim --seeds 50 --jobs $(shell nproc)

sim-long: SEEDS = 1000000
sim-long: FROM ?= $(shell expr $$(date +%s) / 86400 '*' 10000000)
sim-long: build ## a million new seeds, overnight
	build/srrd sim --from $(FROM) --seeds $(SEEDS) --jobs $(shell nproc)

# Two nodes with 1,000 checked services for 30 days: nothing that they keep may grow.
sim-month: ## check for leaks in a simulated month
	$(GO) test ./sim -run 'TestLife$$' -life 720h -services 1000 -timeout 0 -v

# 201 nodes with 10,000 services lose one. Each of them holds all records, so it needs 13 GB.
sim-crowd: ## a failover among 201 simulated nodes; needs 13 GB
	GOMEMLIMIT=12GiB $(GO) test ./sim -run 'TestCrowd$$' -crowd-nodes 201 -crowd-services 10000 -timeout 0 -v

# Plants bugs in the core; the simulator must find each. SHARD=2/12 plants the second twelfth of them.
SHARD ?= 1/1
mutants: ## mutation tests of the core
	$(GO) run ./sim/mutant -shard $(SHARD)

# Plants bugs in the daemon; the schedules that CI plays in the virtual cluster must find each.
mutants-daemon: ## mutation tests of the daemon
	$(GO) run ./sim/mutant -daemon -shard $(SHARD)

# Two minutes for each parser and state machine, eighty minutes in all; FUZZTIME=10m for the night.
# FUZZ=keepalived takes those with that in their path or name, and SHARD=1/4 a part.
FUZZTIME ?= 2m
fuzz: ## fuzz each parser and state machine; FUZZ=NAME selects some
	@targets=$$(grep -roE '^func Fuzz\w*' --include='*_test.go' internal sim | sed 's/:func//' | grep -E '$(FUZZ)') || \
		{ echo "no fuzz test has $(FUZZ) in its path or name" >&2; exit 1; }; \
	echo "$$targets" | LC_ALL=C sort | split -n r/$(SHARD) | while read -r f t; do \
		echo "$$f $$t"; \
		$(GO) test -run '^$$' -fuzz "^$$t$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 20x $(FUZZFLAGS) ./$$(dirname $$f) </dev/null || exit 1; \
	done

# What a broken parser shows at once, from a fixed seed.
fuzz-short: ## the same with 5,000 inputs from a fixed seed
	@GODEBUG=fuzzseed=1 $(MAKE) --no-print-directory fuzz FUZZTIME=5000x FUZZFLAGS='-parallel 1'

# What is generated and kept in the repository: CLI reference, configuration
# reference and its manual page, JSON Schemas, OpenAPI document.
generate: ## rewrite the generated references and schemas
	$(GO) generate ./...
	$(GO) run ./internal/config/schema
	$(GO) run ./internal/api/openapi

clean: ## remove build/
	rm -rf build

include lab/lab.mk
include contrib/systemd/install.mk
include contrib/packages/packages.mk
