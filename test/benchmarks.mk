# The benchmarks of "make bench NAME=…". docs/benchmarks.md has their results.

bench-telemetry: build ## what measurements and logs cost, and how long searches take; then hours of 100 hosts, which takes long
	go test -run '^$$' -bench . -benchtime 5x ./telemetry/stores
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 90m -run BenchTelemetry -v ./test/e2e

bench-dashboard: ## how long pages of 50 nodes and 1,000 replicas take to show: first loaded, after a click, after a change
	@scripts/host browser
	go test -tags e2e -run '^$$' -bench . -benchtime 40x ./test/dashboard

bench-router: ## the router beside HAProxy, nginx and Caddy, in front of the same replicas
	@scripts/host peers
	go run ./test/peers
	go test -run xxx -bench . -benchtime 2s ./router/...
	go test -run xxx -bench Tunnel -benchtime 2s ./agent/tunnel

bench-start: build ## the start of the CLI, beside that of the docker command
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -run BenchStart -v ./test/e2e

bench-deploy: build ## what people wait for and what an idle host costs, beside the same by hand
	go test -run xxx -bench 'Propose|Raw' -benchtime 2s ./store
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 20m -run BenchDeploy -v ./test/e2e

bench-build: build ## builds beside docker build and the languages' own tools; needs micromamba
	@scripts/images all newnode pytools
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags docker,languages,bench -count=1 -timeout 20m -run BenchBuild -v ./test/languages

BACKUPS ?= .
bench-backup: build ## backups and restores of volumes beside restic, and a week of Postgres; BACKUPS=Volumes/3GB selects one; needs root and restic
	@scripts/images postgres
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 40m -run 'BenchBackup$(BACKUPS)' -v ./test/e2e

APPS ?= .*
bench-push: build ## git push to live for 6 apps, beside docker build and run; deletes Docker's build cache; APPS=PATTERN selects some; needs micromamba
	@scripts/images newnode newpython newjava go rust
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 60m -run 'BenchPush/^($(APPS))$$' -v ./test/e2e

bench-memory: build ## the smallest server that builds each of those apps; deletes Docker's build cache; APPS=PATTERN selects some; needs micromamba
	@scripts/images newnode newpython newjava go rust
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,bench -count=1 -timeout 60m -run 'BenchFirstBuildMemory/^($(APPS))$$' -v ./test/e2e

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
