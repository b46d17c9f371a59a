//go:build smoke

package e2e

import "testing"

// TestSmoke is the part of "make test" that uses Docker. It must need neither a base image nor a browser. Its own
// build tag leaves out the libraries of the other tests, which take long to compile.
func TestSmoke(t *testing.T) {
	const url = "https://smoke.localhost/"
	h := newHost(t)
	dir := h.repo("probe")
	h.must(dir, "apps", "create", "smoke")
	h.push(dir)
	h.serves(url, "version=v1")

	h.must(dir, "config", "set", "GREETING=first")
	h.buildProbe(dir, "v2")
	h.commit(dir, "Change the version")
	h.push(dir)
	h.serves(url, "version=v2")

	h.must(dir, "rollback", "--yes")
	h.serves(url, "version=v1")
	h.serves(url, "greeting=first")
}
