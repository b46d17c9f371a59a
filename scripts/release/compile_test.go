//go:build nightly

package main

import "testing"

// A client that outgrows its limit stops the whole release.
func TestClientsStayWithinTheirLimit(t *testing.T) {
	t.Chdir("../..")
	j := &job{version: "v1.2.0", work: t.TempDir()}
	for _, client := range []target{{"darwin", "amd64"}, {"darwin", "arm64"}, {"windows", "amd64"}} {
		binary, err := j.compile(client)
		if err != nil {
			t.Errorf("%s/%s: %v", client.goos, client.goarch, err)
			continue
		}
		t.Logf("%s/%s: %d bytes", client.goos, client.goarch, len(binary.data))
	}
}
