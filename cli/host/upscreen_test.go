package host

import (
	"bytes"
	"strings"
	"testing"

	"paas/cli/command"
	"paas/cli/display"
)

func screenOf(t *testing.T, r command.UpRecord) string {
	t.Helper()
	var said bytes.Buffer
	in := &command.Invocation{Program: &command.Program{Out: display.NewOutput(&said, &said, func(string) string { return "" }), Env: func(string) string { return "" }}}
	r.HTTPS, r.Listen, r.Data = "127.0.0.1:8443", "127.0.0.1:7443", t.TempDir()
	upScreen(in, &r, "Ctrl-C")
	return said.String()
}

func TestUpReportsHTTP3(t *testing.T) {
	for _, on := range []bool{true, false} {
		said := screenOf(t, command.UpRecord{HTTP: "127.0.0.1:8080", Domain: "localhost", HTTP3: on})
		if got := strings.Contains(said, "also HTTP/3 on UDP port 8443"); got != on {
			t.Errorf("HTTP/3 %v: %s", on, said)
		}
	}
}

func TestUpNamesTheAddressThatOpensWithoutAWarning(t *testing.T) {
	for _, tt := range []struct {
		r    command.UpRecord
		want string
	}{
		{command.UpRecord{HTTP: "127.0.0.1:8080", Domain: "localhost"},
			"Apps   http://APP.localhost:8080\n         also https://APP.localhost:8443; run paas trust to avoid browser warnings\n"},
		{command.UpRecord{HTTP: "0.0.0.0:8080", Domain: "localhost"}, "Apps   http://APP.localhost:8080\n"},
		{command.UpRecord{HTTP: "192.0.2.1:8080", Domain: "localhost"},
			"Apps   https://APP.localhost:8443\n         http on 192.0.2.1:8080 redirects there\n"},
		{command.UpRecord{HTTP: "127.0.0.1:8080", Domain: "apps.example.com"},
			"Apps   https://APP.apps.example.com:8443\n         http on 127.0.0.1:8080 redirects there\n"},
	} {
		if said := screenOf(t, tt.r); !strings.Contains(said, tt.want) {
			t.Errorf("%s, %s: the screen lacks\n%s\nit is\n%s", tt.r.HTTP, tt.r.Domain, tt.want, said)
		}
	}
}
