# The test suites of "make suite NAME=…". The gate (gate.mk) and scripts/nightly are made of them.

# The packages with the longest tests begin first, so that none of them runs alone at the end.
UNIT = ./cli ./router ./scheduler ./...
unit: ## the tests without a build tag, which need no Docker
	$(GO_TEST) $(UNIT)

slow: ## the tests with the tags slow and acme: whole servers in fake time, and certificates from a real ACME server
	scripts/tagged 'slow|acme' $(GO_TEST) -p $(CPUS) -tags slow,acme

acme: ## only the certificates from a real ACME server
	scripts/tagged acme $(GO_TEST) -tags acme

exhaustive: ## the tests with the tag nightly, and every bad value for every flag
	scripts/tagged nightly $(GO_TEST) -tags slow,nightly -count=1 -timeout 60m
	PAAS_ALL_VALUES=1 $(GO_TEST) -tags slow -count=1 -timeout 60m -run TestBadInputOfEveryCommand ./cli

SEEDS ?= 1-200
simulate: ## the control plane in fake time under seeded faults; SEEDS=N replays one, RUNS=2 checks that replays are exact
	$(FEWER_GCS) RUNS=$(RUNS) scripts/simulate $(SEEDS)

model: ## random operations of users in fake time, and which pairs of them met; SEEDS=N repeats and shortens one sequence
	MODEL_SEEDS=$(SEEDS) $(GO_TEST) -v -cpu 1 -count=1 -timeout 0 -tags slow -run '^TestModel$$' ./test/model

ROUNDS ?= 5
stress: ## the unit tests ROUNDS times, next to a CPU hog and with random stalls of 2 s
	for round in $$(seq $(ROUNDS)); do scripts/stress $(GO_TEST) -tags slow -count=1 -timeout 30m $(UNIT) || exit 1; done

RACE ?= ./store/... ./api/... ./agent/... ./router/... ./server/...
race: ## the race detector on the packages in RACE; needs a C compiler, and compiles everything a second time
	CGO_ENABLED=1 $(GO_TEST) -race -tags slow -timeout 60m $(RACE)

PROPERTIES = $$(git grep -l 'rapid\.Check' -- '*_test.go' | xargs -n1 dirname | sort -u | sed 's|^|./|')
EXPLORE ?= 5m
explore: ## the properties with new cases, for EXPLORE; what it finds is reproduced with the seed it prints
	@end=$$(($$(date +%s) + $$(echo $(EXPLORE) | sed 's/m$$/*60/; s/s$$//'))); \
	while [ $$(date +%s) -lt $$end ]; do RAPID_NOFAILFILE=1 RAPID_CHECKS=1000 RAPID_STEPS=100 go test -count=1 -timeout 60m -run "$$(git grep -h -B40 'rapid\.Check' -- '*_test.go' | sed -n 's/^func \(Test[A-Za-z0-9_]*\).*/\1/p' | sort -u | paste -sd'|')" $(PROPERTIES) || exit 1; done

interop: ## alerts, DNS updates, drains and buckets against real Alertmanager, Postfix, BIND, rsyslog, Prometheus and MinIO; needs root and micromamba
	dir=$$(scripts/host interop) && PAAS_INTEROP_DIR=$$dir go test -tags interop -count=1 -timeout 10m ./test/interop

docker-test: ## tests of the edges, on the real engine
	go test -tags docker -count=1 -timeout 20m -run Docker ./agent ./builder
	go test -tags docker -count=1 -timeout 20m ./test/languages
	go test -tags docker -count=1 -timeout 20m -p 1 -run Docker ./cli ./builder/cgroup ./agent/engine # alone: the limits of builds and the firewalls hold for the whole engine

languages: build ## apps of every language that paas writes Dockerfiles for, on base images of Debian's and conda-forge's packages; needs micromamba, takes long
	@scripts/images all languages postgres postgres18 valkey valkey9 mariadb mysql mongodb
	PAAS_LANGUAGES_TABLE=1 PAAS_BINARY=$(CURDIR)/bin/paas go test -tags docker,languages -count=1 -timeout 90m -v ./test/languages
	go test -tags docker,languages -count=1 -run Docker ./builder/recipe

guides: build ## the commands of docs/frameworks, with the real frameworks; needs micromamba
	@scripts/images postgres postgres18 newnode newpython ruby
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,generators -count=1 -timeout 60m -run FrameworkGuides -v ./test/e2e

endurance: build ## one server with five apps, a database, traffic and deployments for two hours; needs micromamba
	@scripts/images postgres newnode newpython newjava go
	go test -tags e2e,generators -count=1 -timeout 180m -run Endurance -v ./test/e2e

generators: build ## apps of the frameworks' own generators, deployed with git push; needs micromamba, takes long
	@scripts/images all postgres newnode django ruby
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags docker,languages,generators -count=1 -timeout 60m -run Generators -v ./test/languages

e2e: build ## the whole life of apps, through the command line; RUN=PATTERN selects some
	@scripts/host mcp
	PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e -count=1 -parallel $(AT_ONCE) -timeout 40m -run '$(RUN)' ./test/e2e

DELIVERY ?= $(shell sed -n 's/^func \(Test[A-Za-z]*\).*/\1/p' test/e2e/*_delivery_test.go | paste -sd'|')
delivery: build ## Git sources, review apps, tests and promotion against real Gitea, with two benchmarks; needs micromamba
	@scripts/images busybox node postgres
	gitea=$$(scripts/host gitea) && PAAS_GITEA=$$gitea PAAS_BINARY=$(CURDIR)/bin/paas \
	  go test -tags e2e,delivery -count=1 -parallel 1 -timeout 40m -run "$(DELIVERY)" -v ./test/e2e
	PAAS_GITEA=$$(scripts/host gitea) go test -tags delivery -count=1 -run Delivery ./server/git/...

IAC_TEST = PAAS_BINARY=$(CURDIR)/bin/paas go test -tags e2e,iac -count=1 -timeout 60m -v ./test/e2e -run
PROVIDER ?= $(CURDIR)/bin/terraform-provider-paas
provider: ## the build and the unit tests of the Terraform provider
	$(NICE_GO) -C terraform vet .
	$(NICE_GO) -C terraform test .
	$(NICE_GO) -C terraform build -o ../bin/terraform-provider-paas .

terraform: build provider ## the Terraform provider with real OpenTofu; PROVIDER=ARCHIVE tests that of a release; needs root and micromamba
	@scripts/images busybox valkey postgres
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
	scripts/faults '$(DRILLS)'

vm: build ## paas as systemd's service in a virtual machine: limits of builds, kill, reboot, installation, upgrade, 512 MB; ACCEL=kvm is quicker
	@scripts/host packages qemu-system-x86 mmdebstrap e2fsprogs busybox-static iproute2 openssh-client
	@scripts/images busybox
	scripts/vm

vagrant-test: build ## the cluster of the Vagrantfile, with one machine powered off
	scripts/vagrant-test

# By default, Go minimizes each new input for up to a minute, which leaves a target with large inputs no time to fuzz.
FUZZTIME ?= 20s
fuzz: ## every fuzz target in turn, each for FUZZTIME
	@failed=; for f in $$(git grep -l '^func Fuzz' -- '*_test.go'); do \
	  for name in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\).*/\1/p' $$f); do \
	    echo "$$name in ./$$(dirname $$f)"; \
	    go test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 100x ./$$(dirname $$f) || failed="$$failed $$name"; \
	  done; done; [ -z "$$failed" ] || { echo "failed:$$failed"; exit 1; }

soak: ## the router's long tests, and half an hour of all kinds of requests with the race detector
	go test -tags acme,faults -count=1 -run 'ACMEOrdersEachNameOnce|HTTP3Outlasts' -v ./router
	CGO_ENABLED=1 go test -race -tags faults -count=1 -timeout 60m -run Soak -v ./router

vulncheck: ## known vulnerabilities in the code that paas calls; VULNDB=URL names another copy of Go's database
	scripts/vulncheck
