# "make up" runs paas on this machine, and "make test" tests it. "make help" lists the other targets.

# The version is that of the nearest tag, or else the number in the source with the commit.
NUMBER := $(shell sed -n 's/^const Number = "\(.*\)"/\1/p' identity/release/version/number.go)
COMMIT := $(shell git describe --always --dirty --abbrev=8 --exclude '*' 2>/dev/null)
VERSION := $(or $(shell git describe --tags --dirty 2>/dev/null),v$(NUMBER)-dev$(addprefix +,$(COMMIT)))
export CGO_ENABLED = 0
CPUS := $(shell nproc 2>/dev/null || sysctl -n hw.ncpu)
# Tests share the binary's packages in the build cache. The linker would discard the debug information, and "make check" vets.
export GOFLAGS := $(strip $(shell go env GOFLAGS 2>/dev/null) -trimpath -vet=off -gcflags=all=-dwarf=false)
# Go's tools trade memory for CPU time, up to a limit for each process.
FEWER_GCS = env GOGC=400 GOMEMLIMIT=1GiB
# Tests wait much of the time, so one more than there are processors runs at once.
AT_ONCE := $(shell expr $(CPUS) + 1)

# Properties get the same cases in every run, so that only a change can break them. "make nightly" tries new ones.
CASES = 400
GO_TEST = env GOGC=400 RAPID_SEED=1 RAPID_CHECKS=$(CASES) go test -p $(AT_ONCE)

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
	@# Through this link, "paas install" and "paas cluster upgrade" build the binaries for other platforms.
	@[ -n '$(DESTDIR)' ] || ln -sfn "$$PWD" '$(PREFIX)/bin/.paas-source'
	@case ":$$PATH:" in *':$(PREFIX)/bin:'*) ;; *) echo 'add it to your PATH: export PATH="$(PREFIX)/bin:$$PATH"' ;; esac

version:
	@echo '$(VERSION)'

TARGETS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64
SIGNING_KEY ?= .release-key
MAINTAINER ?= paas
release: $(SIGNING_KEY) ## signed archives, packages and SBOMs in dist/VERSION; see scripts/release/README.md
	$(FEWER_GCS) go run ./scripts/release -version '$(VERSION)' -key '$(SIGNING_KEY)' -url '$(RELEASE_URL)' \
	  -maintainer '$(MAINTAINER)' $(TARGETS)
	@scripts/nightly --missing

.release-key:
	ssh-keygen -q -t ed25519 -N '' -C paas-release -f $@
	@echo 'created the signing key $@; keep it, because nodes accept upgrades only from the keys that they trust'

man: build
	bin/paas help --man bin/man

up: build ## install what is missing, start paas, deploy a sample
	@scripts/host docker
	@scripts/up

down: ## stop what "make up" started; the state stays
	@if [ -x bin/paas ]; then bin/paas down --data .paas/data; fi

purge: ## remove every container, network, image and file that "make up" made
	@if [ -x bin/paas ] && [ -d .paas/data ]; then bin/paas down --purge --yes --data .paas/data; fi
	@scripts/host stop
	@rm -rf bin; if [ -e .paas/dockerd.pid ]; then find .paas -mindepth 1 -maxdepth 1 ! -name 'dockerd.*' -exec rm -rf {} +; else rm -rf .paas; fi

test: build ## "go test ./...", and a push, request and rollback on Docker
	@scripts/host docker
	$(GO_TEST) $(UNIT)
	@PAAS_BINARY=$(CURDIR)/bin/paas go test -tags smoke -count=1 ./test/e2e
	@echo 'Passed. "make test-full" adds linters, slow tests, a browser, clusters and more of Docker.'

test-full: test ## the gate that CI runs; needs root and micromamba, and installs the rest
	@$(MAKE) --no-print-directory test-rest

nightly: ## all tests that the gate omits, for many hours; continues where it stopped; PART=NAME runs one part, PART=--list lists them
	@scripts/nightly $(PART)

SINCE ?= HEAD
quick: ## the architecture's rules, and the tests of packages that changed since the commit SINCE, and of their importers
	packages=$$(scripts/changed $(SINCE)) && $(GO_TEST) ./test/architecture $$packages

# With eval "$(make -s env)", a plain "go test" shares the build cache of these targets.
env:
	@echo "export CGO_ENABLED=0 GOFLAGS='$$GOFLAGS'"

TSC = test/dashboard/node_modules/.bin/tsc
NICE_GO = $(FEWER_GCS) nice -n 19 go
check: ## formatting, vet with staticcheck, and the types for all TARGETS
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { echo 'not formatted:'; gofmt -l $$(git ls-files '*.go'); exit 1; }
	$(NICE_GO) build -C scripts/staticcheck -buildvcs=false -o ../../bin/staticcheck .
	$(NICE_GO) vet -vettool=bin/staticcheck -tags docker,e2e,smoke,acme,faults,bench,interop,languages,generators,delivery,iac,slow,nightly ./...
	$(NICE_GO) vet -C scripts/staticcheck -vettool=../../bin/staticcheck .
	$(NICE_GO) test -C scripts/staticcheck -count=1 .
	$(NICE_GO) run ./scripts/crosscheck $(filter-out linux/amd64,$(TARGETS))
	@if [ -x $(TSC) ]; then $(TSC) -p test/dashboard; else echo 'types in the dashboard'"'"'s scripts are not checked: make test-full installs what that needs'; fi

docs: ## regenerate the references in docs: commands, paas.toml and its JSON Schema, metrics, error codes; and llms.txt
	UPDATE=1 go test ./cli -count=1 -run TestReferencesAreCurrent

fmt:
	gofmt -w $$(git ls-files '*.go')

LIST = awk -F ':.*\#\# ' '/^[a-z0-9-]+:.*\#\# / { sub(/^bench-/, ""); printf "  %-16s %s\n", $$1, $$2 }'
unexport NAME
suite: $(NAME) ## the test suite NAME; without NAME, a list
	@$(if $(NAME),,$(LIST) test/suites.mk)

bench: $(addprefix bench-,$(NAME)) ## the benchmark NAME; without NAME, a list
	@$(if $(NAME),,$(LIST) test/benchmarks.mk)

help:
	@$(LIST) Makefile

include test/gate.mk test/suites.mk test/benchmarks.mk
.PHONY: $(shell sed -n 's/^\([a-z][a-z0-9-]*\):.*/\1/p' $(MAKEFILE_LIST))
