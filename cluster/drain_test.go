package cluster

import (
	"strings"
	"testing"
)

func TestDrainTargetsAreParsed(t *testing.T) {
	for _, c := range []struct{ url, protocol, end, address string }{
		{"syslog://logs.example.com", "syslog", "tcp://logs.example.com:514", "syslog://logs.example.com"},
		{"syslog+tls://10.0.0.1:7000/", "syslog", "tls://10.0.0.1:7000/", "syslog+tls://10.0.0.1:7000"},
		{"https://logs.example.com", "https", "https://logs.example.com:443", "https://logs.example.com"},
		{"https://me:secret@logs.example.com/in/secret?token=secret", "https",
			"https://me:secret@logs.example.com:443/in/secret?token=secret", "https://logs.example.com/…"},
		{"http://[2001:db8::1]:8080/a", "https", "http://[2001:db8::1]:8080/a", "http://[2001:db8::1]:8080/…"},
		{"otlp+http://collector:4318", "otlp", "http://collector:4318/v1/logs", "otlp+http://collector:4318"},
		{"otlp+https://otel.example.com/otlp/", "otlp", "https://otel.example.com:443/otlp/v1/logs", "otlp+https://otel.example.com/…"},
		{"loki+https://loki.example.com/loki/api/v1/push", "loki", "https://loki.example.com:443/loki/api/v1/push",
			"loki+https://loki.example.com/…"},
		{"prometheus+http://prom:9090", "prometheus", "http://prom:9090/api/v1/write", "prometheus+http://prom:9090"},
		{"prometheus+http://prom/prefix", "prometheus", "http://prom:80/prefix/api/v1/write", "prometheus+http://prom/…"},
		{"prometheus+http://mimir/api/v1/push", "prometheus", "http://mimir:80/api/v1/push", "prometheus+http://mimir/…"},
		{"prometheus+http://thanos/api/v1/receive", "prometheus", "http://thanos:80/api/v1/receive", "prometheus+http://thanos/…"},
		{"loki+http://loki:3100?a=b", "loki", "http://loki:3100/loki/api/v1/push?a=b", "loki+http://loki:3100/…"},
	} {
		target := DrainTarget{URL: c.url}
		end, err := target.End()
		if err != nil {
			t.Errorf("%s: %v", c.url, err)
			continue
		}
		if string(end.Protocol) != c.protocol || end.URL.String() != c.end || target.Address() != c.address {
			t.Errorf("%s: got %s %s, shown as %s", c.url, end.Protocol, end.URL, target.Address())
		}
	}
}

func TestInvalidDrainTargetsAreRejected(t *testing.T) {
	for why, c := range map[string]DrainTarget{
		"no URL":              {URL: ""},
		"no scheme":           {URL: "logs.example.com:514"},
		"unknown scheme":      {URL: "ftp://secret@logs.example.com"},
		"no host":             {URL: "https://:443/secret"},
		"bad host":            {URL: "https://-a/secret"},
		"port 0":              {URL: "syslog://logs.example.com:0"},
		"large port":          {URL: "syslog://logs.example.com:65536"},
		"a space":             {URL: "https://logs.example.com/a secret"},
		"a fragment":          {URL: "https://logs.example.com/#secret"},
		"syslog with a path":  {URL: "syslog://logs.example.com/secret"},
		"syslog with a user":  {URL: "syslog://secret@logs.example.com"},
		"syslog with headers": {URL: "syslog://logs.example.com", Headers: map[string]string{"X-A": "secret"}},
		"own header":          {URL: "https://logs.example.com", Headers: map[string]string{"Content-Type": "secret"}},
		"two lines":           {URL: "https://logs.example.com", Headers: map[string]string{"X-A": "a\r\nX-B: secret"}},
		"no PEM":              {URL: "https://logs.example.com", CA: "secret"},
		"CA without TLS":      {URL: "http://logs.example.com", CA: "secret"},
	} {
		err := c.Validate()
		if KindOf(err) != KindInvalid || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", why, err)
		}
	}
}

// FuzzDrainTarget looks for a URL that is accepted but cannot be dialed, or whose Address reveals a secret.
func FuzzDrainTarget(f *testing.F) {
	for _, url := range []string{"syslog://logs.example.com", "https://me:hidden@logs.example.com:443/hidden?hidden#",
		"otlp+https://[::1]/", "loki+http://a%2eb/%2e%2e/", "https://a:/"} {
		f.Add(url)
	}
	f.Fuzz(func(t *testing.T, url string) {
		target := DrainTarget{URL: url}
		end, err := target.End()
		if err != nil {
			if KindOf(err) != KindInvalid {
				t.Fatalf("%q: %v", url, err)
			}
			return
		}
		if end.URL.Hostname() == "" || end.URL.Port() == "" {
			t.Errorf("%q leads to %q", url, end.URL.Host)
		}
		if shown := target.Address(); shown == "" || strings.ContainsAny(shown, "@?#") {
			t.Errorf("%q is shown as %q", url, shown)
		}
	})
}
