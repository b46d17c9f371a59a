package docker

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/client"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// settings makes a folder like ~/.docker and lets the test use it alone.
func settings(t *testing.T, config string, contexts map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("DOCKER_CONFIG", dir)
	for _, name := range []string{client.EnvOverrideHost, "DOCKER_CONTEXT", client.EnvOverrideCertPath, client.EnvOverrideAPIVersion} {
		t.Setenv(name, "")
	}
	files := map[string]string{"config.json": config}
	for name, meta := range contexts {
		files[fmt.Sprintf("contexts/meta/%x/meta.json", sha256.Sum256([]byte(name)))] = meta
	}
	for name, text := range files {
		fixture.AddFile(t, dir, name, text)
	}
	return dir
}

// contexts are as "docker context create" writes them.
var contexts = map[string]string{
	"desktop": `{"Name":"desktop","Metadata":{"Description":"x"},"Endpoints":{"docker":{"Host":"unix:///home/a/.docker/desktop/docker.sock","SkipTLSVerify":false}}}`,
	"remote":  `{"Name":"remote","Metadata":{},"Endpoints":{"docker":{"Host":"tcp://10.0.0.7:2376","SkipTLSVerify":false}}}`,
	"ssh":     `{"Name":"ssh","Metadata":{},"Endpoints":{"docker":{"Host":"ssh://a@b","SkipTLSVerify":false}}}`,
	"open":    `{"Name":"open","Metadata":{},"Endpoints":{"docker":{"Host":"tcp://10.0.0.7:2376","SkipTLSVerify":true}}}`,
	"empty":   `{"Name":"empty","Metadata":{},"Endpoints":{}}`,
	"broken":  `{`,
}

func TestFindMatchesDockerCommand(t *testing.T) {
	const desktop = "unix:///home/a/.docker/desktop/docker.sock"
	for name, c := range map[string]struct {
		host, context, config string
		want                  Endpoint
	}{
		"nothing is set":            {want: Endpoint{Host: client.DefaultDockerHost}},
		"a config without contexts": {config: `{"auths":{}}`, want: Endpoint{Host: client.DefaultDockerHost}},
		"a broken config":           {config: `{"currentContext":`, want: Endpoint{Host: client.DefaultDockerHost}},
		"docker context use":        {config: `{"currentContext":"desktop"}`, want: Endpoint{Host: desktop, Context: "desktop"}},
		"DOCKER_CONTEXT wins": {context: "remote", config: `{"currentContext":"desktop"}`,
			want: Endpoint{Host: "tcp://10.0.0.7:2376", Context: "remote"}},
		"back to the default": {context: "default", config: `{"currentContext":"desktop"}`, want: Endpoint{Host: client.DefaultDockerHost}},
		"DOCKER_HOST wins": {host: "unix:///x.sock", context: "remote", config: `{"currentContext":"desktop"}`,
			want: Endpoint{Host: "unix:///x.sock"}},
	} {
		t.Run(name, func(t *testing.T) {
			settings(t, c.config, contexts)
			t.Setenv(client.EnvOverrideHost, c.host)
			t.Setenv("DOCKER_CONTEXT", c.context)
			got, err := Find()
			if err != nil || got != c.want {
				t.Fatalf("got %+v, %v, want %+v", got, err, c.want)
			}
			connected, err := Connect()
			if err != nil {
				t.Fatal(err)
			}
			defer connected.Close()
			if connected.DaemonHost() != c.want.Host {
				t.Errorf("the client talks to %s", connected.DaemonHost())
			}
		})
	}
}

func TestUnusableContextIsNamed(t *testing.T) {
	for name, why := range map[string]string{"ssh": "SSH", "open": "skips TLS verification", "empty": "no Docker endpoint",
		"broken": "metadata is invalid", "gone": "context not found"} {
		settings(t, `{"currentContext":"`+name+`"}`, contexts)
		_, err := Connect()
		if cluster.KindOf(err) != cluster.KindUnavailable || !strings.Contains(err.Error(), `"`+name+`"`) ||
			!strings.Contains(err.Error(), why) {
			t.Errorf("%s: %v, want its name and %q", name, err, why)
		}
	}
}

func TestContextCertificatesAreUsed(t *testing.T) {
	dir := settings(t, `{"currentContext":"remote"}`, contexts)
	tls := filepath.Join(dir, "contexts", "tls", fmt.Sprintf("%x", sha256.Sum256([]byte("remote"))), "docker")
	if err := os.MkdirAll(tls, 0o700); err != nil {
		t.Fatal(err)
	}
	fixture.WriteFile(t, filepath.Join(tls, "ca.pem"), "no certificate")
	if _, err := Connect(); err == nil || !strings.Contains(err.Error(), "ca.pem") {
		t.Errorf("the context's authority was not read: %v", err)
	}
}
