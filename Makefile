# paas: make up, make test. Everything else is for those who change it; "make help" lists it.
.PHONY: build install release vagrant-test man up down purge help test test-full test-rest slow-tests model dashboard-test unit simulate quick env stress race acme interop docker-test languages generators e2e delivery terraform ansible templates faults soak vm check bench-backup bench-build bench-push bench-deploy bench-many bench-cluster bench-router bench-store bench-scheduler bench-scale bench-telemetry bench-dashboard screenshots readme-pictures fuzz explore docs fmt

VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
export CGO_ENABLED = 0
CPUS := $(shell nproc 2>/dev/null || sysctl -n hw.ncpu)
# Tests share the binary's packages in the build cache. The linker would discard the debug information, and "make check" vets.
export GOFLAGS := $(strip $(shell go env GOFLAGS 2>/dev/null) -trimpath -vet=off -gcflags=all=-dwarf=false)
# Go's tools trade memory for CPU time, up to a limit for each process.
FEWER_GCS = env GOGC=400 GOMEMLIMIT=1GiB
# Tests wait much of the time, so one more than there are processors runs at once.
AT_ONCE := $(shell expr $(CPUS) + 1)

BINARY = bin/paas
build: ## bin/paas: all of paas on Linux, the client elsewhere
	@scripts/host need go
	@if [ "$$(go env GOOS)" = linux ]; then \
	  $(FEWER_GCS) go build -ldflags '-s -w' -o bin/site-server ./builder/site/program && rm -f builder/siteprogram/*.gz && \
	  gzip -9nc bin/site-server >builder/siteprogram/server-$$(go env GOARCH).gz; fi
	$(FEWER_GCS) go build -ldflags '-s -w -X paas/cli.version=$(VERSION)' -o $(BINARY) .

PREFIX ?= $(if $(shell test -w /usr/local/bin && echo yes),/usr/local,$(HOME)/.local)
install: build ## bin/paas into PREFIX/bin: /usr/local if that is writable, otherwise ~/.local
	install -d '$(DESTDIR)$(PREFIX)/bin'
	install -m 755 bin/paas '$(DESTDIR)$(PREFIX)/bin/paas'
	@case ":$$PATH:" in *':$(PREFIX)/bin:'*) ;; *) echo 'add it to your PATH: export PATH="$(PREFIX)/bin:$$PATH"' ;; esac

TARGETS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64
SIGNING_KEY ?= .release-key
MAINTAINER ?= paas
release: $(SIGNING_KEY) ## signed archives, packages and SBOMs in dist/VERSION; see scripts/release/README.md
	$(FEWER_GCS) go run ./scripts/release -version '$(VERSION)' -key '$(SIGNING_KEY)' -url '$(RELEASE_URL)' \
	  -maintainer '$(MAINTAINER)' $(TARGETS)

.release-key:
	ssh-keygen -q -t ed25519 -N '' -C paas-release -f $@
	@echo 'created the signing key $@; keep it, because nodes accept upgrades only from the keys that they trust'

man: build ## manual pages, in bin/man
	bin/paas help --man bin/man

up: build ## install what is missing, start paas, deploy a sample
	@scripts/host docker
	@scripts/up

down: ## stop what "make up" started; the state stays
	@if [ -x bin/paas ]; then bin/paas down --data .paas/data; fi

purge: ## remove every container, network, image and file that "make up" made; stop the engine that it started, if nothing else runs there
	@if [ -x bin/paas ] && [ -d .paas/data ]; then bin/paas down --purge --yes --data .paas/data; fi
	@scripts/host stop
	@rm -rf bin; if [ -e .paas/dockerd.pid ]; then find .paas -mindepth 1 -maxdepth 1 ! -name 'dockerd.*' -exec rm -rf {} +; else rm -rf .paas; fi

help: ## list these targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  %-16s %s\n", $$1, $$2 }' Makefile

# The tests of these packages run whole servers, the whole CLI or a browser, so "make test" omits them.
INTEGRATION = paas/server|paas/cli|paas/test/dashboard
WITH_TESTS = go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}'

test: build ## the unit and architecture tests, and a push, request and rollback on Docker
	@scripts/host docker
	@packages=$$($(WITH_TESTS) $(UNIT)) && $(GO_TEST) $$(echo "$$packages" | grep -Evx '$(INTEGRATION)')
	@PAAS_BINARY=$(CURDIR)/bin/paas go test -tags smoke -count=1 ./test/e2e
	@echo 'Passed. Skipped, and part of "make test-full":'
	@echo '  vet, staticcheck and type checks; the integration tests in ./server and ./cli, with the model test;'
	@echo '  certificates from an ACME server; the simulation; the dashboard in a browser; other Docker and end-to-end tests'

test-full: test ## everything that CI runs; installs base images and a browser
	@$(MAKE) --no-print-directory test-rest

test-rest: build ## only what "make test" skips
	@scripts/host test
	$(MAKE) --no-print-directory -j2 check slow-tests

# The browser does not run beside Docker's tests, whose new interfaces can abort its requests. "check" takes the CPU
# time that is left.
slow-tests:
	$(GO_TEST) -tags acme -timeout 20m -skip '^($(SLOW_MODEL))$$' ./server ./cli
	$(GO_TEST) -tags acme -timeout 10m -run 'ACME|AnyRouter' ./router
	MAKEFLAGS=--no-print-directory $(MAKE) -j2 dashboard-test simulate SEEDS=1-2
	MAKEFLAGS=--no-print-directory $(MAKE) -j1 docker-test e2e SKIP='$(SLOW)'

# SLOW are the tests of "make e2e" that "make test-full" omits to stay within CI's time. Unit tests cover their logic.
SLOW = TestMCPClientRepairsADeployment|TestClusterRollingUpgrade|TestReleaseThatCrashesLaterIsRolledBack|TestLogsOfAFlood|TestHungReplica|TestFailingCanaryIsRolledBack|TestGoGitPushes|TestClusterDocument|TestGitLFSPushes

# SLOW_MODEL are the tests of "make model" that "make test-full" omits. They repeat one operation with a leader change at
# each of its steps.
SLOW_MODEL = TestModelProjectsSurviveALeaderChangeAfterEachEntry|TestModelUpdatesSurviveLeaderChanges|TestADataRollbackSurvivesALeaderChangeBetweenItsSteps

# The packages with the longest tests begin first, so that none of them runs alone at the end.
UNIT = ./server ./router ./cli ./scheduler ./...
GO_TEST = env GOGC=400 RAPID_SEED=1 RAPID_CHECKS=400 go test -p $(AT_ONCE)
unit: ## tests without Docker; properties with the same cases in every run, so that only a change can break it
	$(GO_TEST) $(UNIT)

SEEDS ?= 1-200
simulate: ## the control plane in fake time under seeded faults; SEEDS=N replays one, RUNS=2 checks that replays are exact
	$(FEWER_GCS) RUNS=$(RUNS) scripts/simulate $(SEEDS)

model: ## random operations of users in fake time, and which pairs of them met; SEEDS=N repeats and shortens one sequence
	MODEL_SEEDS=$(SEEDS) $(GO_TEST) -v -cpu 1 -count=1 -timeout 0 -run '^(TestModel|$(SLOW_MODEL))$$' ./server

SINCE ?= HEAD
quick: ## the architecture's rules, and the tests of packages that changed since the commit SINCE
	$(GO_TEST) ./test/architecture $$(scripts/changed $(SINCE))

env: ## shell commands that make a plain "go test" share the build cache: eval "$(make -s env)"
	@echo "export CGO_ENABLED=0 GOFLAGS='$$GOFLAGS'"

ROUNDS ?= 5
stress: ## the unit tests ROUNDS times, next to a CPU hog and with random stalls of 2 s
	for round in $$(seq $(ROUNDS)); do scripts/stress $(GO_TEST) -count=1 -timeout 30m $(UNIT) || exit 1; done

RACE ?= ./store/... ./api/... ./agent/... ./router/... ./server/...
race: ## the race detector on the packages in RACE; needs a C compiler, and compiles everything a second time
	CGO_ENABLED=1 $(GO_TEST) -race -timeout 60m $(RACE)

PROPERTIES = $$(git grep -l 'rapid\.Check' -- '*_test.go' | xargs -n1 dirname | sort -u | sed 's|^|./|')
EXPLORE ?= 5m
explore: ## the properties with new cases, for EXPLORE; what it finds is reproduced with the seed it prints
	@end=$$(($$(date +%s) + $$(echo $(EXPLORE) | sed 's/m$$/*60/; s/s$$//'))); \
	while [ $$(date +%s) -lt $$end ]; do RAPID_NOFAILFILE=1 RAPID_CHECKS=1000 RAPID_STEPS=100 go test -count=1 -run "$$(git grep -h -B40 'rapid\.Check' -- '*_test.go' | sed -n 's/^func \(Test[A-Za-z0-9_]*\).*/\1/p' | sort -u | paste -sd'|')" $(PROPERTIES) || exit 1; done

acme: ## certificates from a real ACME server (Pebble, a Go module) on loopback
	$(FEWER_GCS) go test -tags acme -timeout 10m -run 'ACME|AnyRouter' ./router ./server

interop: ## alerts, DNS updates, drains and buckets against real Alertmanager, Postfix, BIND, rsyslog, Prometheus and MinIO; needs root and micromamba
	dir=$$(scripts/host interop) && PAAS_INTEROP_DIR=$$dir go test -tags interop -count=1 -timeout 10m ./test/interop

# TELLING are the apps of "make languages" that show most in little time.
TELLING = npm_workspaces|postinstall_reads_the_app|pnpm_workspaces|build_sees_the_config|vite,_react|own_build|no_packages|workspace

docker-test: ## tests of the edges, on the real engine
	go test -tags docker -timeout 20m -run Docker ./agent ./builder
	go test -tags docker -timeout 20m -run 'Docker(Node|FrontEnds|Python|Go)/($(TELLING))$$|DockerImagesMatch' ./test/languages
	go test -tags docker -timeout 20m -p 1 -run Docker ./cli ./builder/cgroup ./agent/engine # alone: the limits of builds and the firewalls hold for the whole engine

languages: build ## apps of every language that paas writes Dockerfiles for, on base images of Debian's and conda-forge's packages; needs micromamba, takes long
	@scripts/images all languages postgres postgres18 valkey valkey9 mariadb mysql mongodb
	PAAS_LANGUAGES_TABLE=1 PAAS_BINARY=$(CURDIR)/bin/paas go test -tags docker -count=1 -timeout 90m -v ./test/languages
	go test -tags docker -count=1 -run Docker ./builder/recipe

generators: build ## apps of the frameworks' own generators, deployed with git push; needs micromamba, takes long
	@scripts/images all postgres newnode django ruby
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags docker,generators -count=1 -timeout 60m -run Generators -v ./test/languages

e2e: build ## the whole life of apps, through the command line
	@$(if $(findstring TestMCP,$(SKIP)),true,scripts/host mcp)
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e -count=1 -parallel $(AT_ONCE) -timeout 25m -skip '$(SKIP)' ./test/e2e

DELIVERY ?= $(shell sed -n 's/^func \(Test[A-Za-z]*\).*/\1/p' test/e2e/*_delivery_test.go | paste -sd'|')
delivery: build ## Git sources, review apps, tests and promotion against real Gitea, with two benchmarks; needs micromamba
	@scripts/images busybox node postgres
	gitea=$$(scripts/host gitea) && PAAS_GITEA=$$gitea PAAS_BINARY=$(CURDIR)/bin/paas \
	  go test -tags e2e,delivery -count=1 -parallel 1 -timeout 40m -run "$(DELIVERY)" -v ./test/e2e
	PAAS_GITEA=$$(scripts/host gitea) go test -tags delivery -count=1 -run Delivery ./server ./server/git/sources

IAC_TEST = PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,iac -count=1 -timeout 60m -v ./test/e2e -run
PROVIDER ?= $(CURDIR)/bin/terraform-provider-paas
terraform: build ## the Terraform provider with real OpenTofu; PROVIDER=ARCHIVE tests that of a release; needs root and micromamba
	@scripts/images busybox valkey postgres
	go -C terraform vet .
	go -C terraform test .
	go -C terraform build -o ../bin/terraform-provider-paas .
	tofu=$$(scripts/host tofu) && PAAS_TOFU=$$tofu PAAS_PROVIDER=$(abspath $(PROVIDER)) $(IAC_TEST) TestTerraform

ansible: build ## the Ansible role on 4 hosts of the test bed, with a stand-in for systemd; needs root
	@scripts/host ansible
	$(MAKE) --no-print-directory build BINARY=bin/paas-next VERSION=$(VERSION)-next
	PAAS_NEXT_BINARY=$(CURDIR)/bin/paas-next $(IAC_TEST) TestAnsible

templates: build ## the templates whose software Debian, conda-forge, npm or Go has; needs root and micromamba, takes long
	@scripts/host templates
	$(IAC_TEST) TestTemplates

dashboard-test: ## the pages of a made-up cluster, in a browser
	$(FEWER_GCS) go test -tags e2e -count=1 -timeout 10m ./test/dashboard

screenshots: ## every page of the dashboard by day, by night and on a phone, in bin/screenshots
	@scripts/host browser
	go run ./test/dashboard -listen 127.0.0.1:0 -shots bin/screenshots

readme-pictures: ## the pictures in the README, docs/dashboard-*.webp
	@scripts/host browser
	go run ./test/dashboard -listen 127.0.0.1:0 -readme -shots docs

faults: build ## long drills: load, crashes, partitions, full disks; DRILLS=PATTERN selects some, JOBS=2 runs two at a time
	@scripts/host faults
	@scripts/host peers
	go test -tags acme,faults -timeout 10m -run 'ACMEOrdersEachNameOnce|HTTP3Outlasts' -v ./router
	scripts/faults '$(DRILLS)'

vm: build ## paas as systemd's service in a virtual machine: limits of builds, kill, stop, reboot; ACCEL=kvm is quicker
	@scripts/images busybox
	scripts/vm

vagrant-test: build ## the cluster of the Vagrantfile, with one machine powered off
	scripts/vagrant-test

TSC = test/dashboard/node_modules/.bin/tsc
NICE_GO = $(FEWER_GCS) nice -n 19 go
check: ## formatting, vet with staticcheck, and the types for all TARGETS; the architecture's rules are tests of the root package
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { echo 'not formatted:'; gofmt -l $$(git ls-files '*.go'); exit 1; }
	$(NICE_GO) build -C scripts/staticcheck -buildvcs=false -o ../../bin/staticcheck .
	$(NICE_GO) vet -vettool=bin/staticcheck -tags docker,e2e,smoke,acme,faults,bench,interop,generators,delivery,iac ./...
	$(NICE_GO) vet -C scripts/staticcheck -vettool=../../bin/staticcheck .
	$(NICE_GO) test -C scripts/staticcheck -count=1 .
	$(NICE_GO) run ./scripts/crosscheck $(filter-out linux/amd64,$(TARGETS))
	@if [ -x $(TSC) ]; then $(TSC) -p test/dashboard; else echo 'types in the dashboard'"'"'s scripts are not checked: make test-full installs what that needs'; fi

FUZZTIME ?= 20s
fuzz: ## every fuzz target in turn, each for FUZZTIME
	@set -e; for f in $$(git grep -l '^func Fuzz' -- '*_test.go'); do \
	  for name in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9]*\).*/\1/p' $$f); do \
	    echo "$$name in ./$$(dirname $$f)"; go test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) ./$$(dirname $$f); \
	  done; done

bench-telemetry: build ## what measurements and logs cost, and how long searches take; then hours of 100 hosts, which takes long
	go test -run '^$$' -bench . -benchtime 5x ./telemetry/stores
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 90m -run BenchTelemetry -v ./test/e2e

bench-dashboard: ## how long pages of 50 nodes and 1,000 replicas take to show: first loaded, after a click, after a change
	@scripts/host browser
	go test -tags e2e -run '^$$' -bench . -benchtime 40x ./test/dashboard

docs: ## regenerate the references in docs: commands, paas.toml and its JSON Schema, metrics, error codes; and llms.txt
	UPDATE=1 go test ./cli -count=1 -run TestReferencesAreCurrent

fmt: ## format all Go files
	gofmt -w $$(git ls-files '*.go')

soak: ## half an hour of all kinds of requests to the router, with the race detector
	CGO_ENABLED=1 go test -race -tags faults -count=1 -timeout 60m -run Soak -v ./router

bench-router: ## the router beside HAProxy, nginx and Caddy, in front of the same replicas
	@scripts/host peers
	go run ./test/peers
	go test -run xxx -bench . -benchtime 2s ./router/...
	go test -run xxx -bench Tunnel -benchtime 2s ./agent/tunnel

bench-deploy: build ## what people wait for and what an idle host costs, beside the same by hand
	go test -run xxx -bench 'Propose|Raw' -benchtime 2s ./store
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 20m -run BenchDeploy -v ./test/e2e

bench-build: build ## builds beside docker build and the languages' own tools; needs micromamba
	@scripts/images all newnode pytools
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags docker,bench -count=1 -timeout 20m -run BenchBuild -v ./test/languages

BACKUPS ?= .
bench-backup: build ## backups and restores of volumes beside restic, and a week of Postgres; BACKUPS=Volumes/3GB selects one; needs root and restic
	@scripts/images postgres
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 40m -run 'BenchBackup$(BACKUPS)' -v ./test/e2e

APPS ?= .
bench-push: build ## git push to live for Node and Python, beside docker build and run; APPS=PATTERN selects some; needs micromamba
	@scripts/images node python flask
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 20m -run 'BenchPush/($(APPS))' -v ./test/e2e

bench-many: build ## the part of bench-deploy with 100 static sites on a small host
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 20m -run BenchDeployMany -v ./test/e2e

bench-cluster: build ## replicas on several hosts, an update, the loss of a host and of the leader, beside bare engines
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 40m -run BenchCluster -v ./test/e2e

bench-load: build ## how replicas follow ten times the load, through the router; draws docs/autoscaling.svg
	cd test/load && go run . -paas $(CURDIR)/bin/paas -chart $(CURDIR)/docs/autoscaling.svg

bench-store: ## proposals, snapshots and the log of the store
	go test -run xxx -bench . -benchtime 2s ./store/...

bench-scheduler: ## placement, and what a server spends on 300 hosts (PAAS_BENCH_HOSTS)
	go test -run xxx -bench . -benchtime 2s ./scheduler
	go test -run xxx -bench Desired -benchtime 2s ./server/fleet
	go test -run xxx -bench Hundreds -benchtime 1x ./server

SCALE ?= .
SCALE_BENCH = go test -p 1 -run '^$$' -timeout 40m -bench '^BenchmarkScale$(SCALE)'
bench-scale: build ## the control plane with 1,000 and 5,000 nodes, then one host with 50 and 500 apps; SCALE=PATTERN selects some
	$(SCALE_BENCH) -benchtime 15x ./scheduler
	$(SCALE_BENCH) -benchtime 100x ./router
	$(SCALE_BENCH) -benchtime 5x ./server/fleet ./server/apps ./server/deploy ./server/readiness/whatif
	$(SCALE_BENCH) -benchtime 1x ./server ./server/observe ./server/observe/logdrain ./telemetry/stores
	PAAS_BINARY=$(CURDIR)/bin/paas $(SCALE_BENCH) -benchtime 1x -tags e2e,bench ./test/e2e
