# What "make test-full" adds to "make test". Build tags alone decide which tests are in it; see README.md.

# "check" has a low priority, and takes the CPU time that the tests leave.
test-rest: build
	@scripts/host test
	$(MAKE) --no-print-directory -j2 gate-checks gate-tests

gate-checks: check provider
	"$$(scripts/host actionlint)"

# The browser does not run beside Docker's tests, whose new interfaces can abort its requests.
# The race detector gets fewer cases of the properties, because "make test" has checked all of them.
gate-tests:
	MAKEFLAGS=--no-print-directory $(MAKE) -j1 slow
	MAKEFLAGS=--no-print-directory $(MAKE) -j1 race RACE='./store ./router/...' CASES=40
	MAKEFLAGS=--no-print-directory $(MAKE) -j2 dashboard-test simulate SEEDS=1-2
	MAKEFLAGS=--no-print-directory $(MAKE) -j1 docker-test e2e
