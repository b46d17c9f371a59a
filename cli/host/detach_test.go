package host

import (
	"slices"
	"testing"
)

func TestNewFlags(t *testing.T) {
	running := []string{"paas", "up", "--data=/d", "--ready-fd=3", "--host-cpus=2", "--http", "127.0.0.1:80"}
	for name, c := range map[string]struct{ wanted, want []string }{
		"the same":      {[]string{"up", "--data=/d", "--ready-fd=3", "--host-cpus=2", "--http=127.0.0.1:80"}, nil},
		"others":        {[]string{"up", "--host-cpus=3", "--host-memory=1G"}, []string{"--host-cpus=3", "--host-memory=1G"}},
		"another value": {[]string{"up", "--http=127.0.0.1:81"}, []string{"--http=127.0.0.1:81"}},
	} {
		if got := newFlags(c.wanted, running); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// The suggested restart command keeps all flags of the running host.
func TestRestartCommandKeepsFlags(t *testing.T) {
	for name, c := range map[string]struct {
		running []string
		want    string
	}{
		"nothing ran": {nil, "paas up --detach --data /d"},
		"in the background": {[]string{"paas", "up", "--data=/d", "--ready-fd=3", "--http=127.0.0.1:80", "--domain=a b"},
			"paas up --detach --data /d --http=127.0.0.1:80 --domain='a b'"},
		"in the foreground": {[]string{"/bin/paas", "up", "--data", "/d", "--fresh", "--http", "127.0.0.1:80", "-d"},
			"paas up --detach --data /d --http 127.0.0.1:80"},
	} {
		if got := restartCommand(" --data /d", c.running); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
