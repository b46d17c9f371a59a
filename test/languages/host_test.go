//go:build docker && languages && generators

package languages

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
)

// host is one "paas up" with its own data, ports and CLI settings.
type host struct {
	binary, home string
	client       *http.Client
}

var keptVolumeRE = regexp.MustCompile(`docker volume rm (\S+)`)

// startHost starts a host, and purges it when the test ends.
func startHost(t *testing.T) *host {
	t.Helper()
	h := &host{binary: os.Getenv("PAAS_BINARY"), home: t.TempDir()}
	if h.binary == "" {
		t.Fatal("PAAS_BINARY names no binary; run: make generators")
	}
	data, https := filepath.Join(h.home, "data"), heldport.Address(t)
	t.Cleanup(func() {
		out := h.run(t, h.home, h.binary, "down", "--purge", "--yes", "--data", data)
		for _, m := range keptVolumeRE.FindAllStringSubmatch(out, -1) {
			fixture.Docker(t, "volume", "rm", m[1])
		}
	})
	h.run(t, h.home, h.binary, "up", "--detach", "--data", data, "--http", heldport.Address(t), "--https", https,
		"--listen", heldport.Address(t), "--build-network", "host")
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(h.run(t, h.home, h.binary, "trust", "--print"))) {
		t.Fatal("paas trust printed no certificate")
	}
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, https)
	}
	h.client = &http.Client{Transport: &http.Transport{DialContext: dial, TLSClientConfig: &tls.Config{RootCAs: pool}}}
	return h
}

// run runs a program as the host's user, and returns its output.
func (h *host) run(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	// Git prefers GIT_SSL_CAINFO to the CA that "paas apps create" configures.
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GIT_SSL_CAINFO=") })
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = dir, append(env, "PAAS_HOME="+h.home, "HOME="+h.home, "PAAS_APP=", "PAAS_CONTEXT=", "PAAS_SERVER=",
		"GIT_AUTHOR_NAME=Test", "GIT_AUTHOR_EMAIL=test@example.com", "GIT_COMMITTER_NAME=Test", "GIT_COMMITTER_EMAIL=test@example.com")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// get returns the status and the body of an app's response.
func (h *host) get(t *testing.T, app, path string) string {
	t.Helper()
	resp, err := h.client.Get("https://" + app + ".localhost/" + strings.TrimPrefix(path, "/"))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.Status + " " + string(body)
}
