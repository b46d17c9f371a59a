package auth

import (
	"net/url"
	"strings"
	"testing"

	"paas/cli/display"
)

func TestServerURL(t *testing.T) {
	for in, want := range map[string]string{"paas.example.com": "https://paas.example.com:7443",
		"https://192.0.2.1": "https://192.0.2.1:7443",
		"https://h:1/x?y":   "https://h:1", "http://127.0.0.1:8": "http://127.0.0.1:8", "[::1]": "https://[::1]:7443"} {
		if got, err := ServerURL(in); err != nil || got.String() != want {
			t.Errorf("%q became %v (%v)", in, got, err)
		}
	}
	for _, bad := range []string{"", "ftp://x", "https://", "https://a b", "[::%25\x81]"} {
		if got, err := ServerURL(bad); err == nil {
			t.Errorf("%q became %v", bad, got)
		}
	}
}

func FuzzServerURL(f *testing.F) {
	for _, s := range []string{"paas.example.com", "https://192.0.2.10:7443", "http://[::1]:80", "https://a@b",
		"https://x/../y?z#q", "ext::sh", "https://a b", "//x", "https://[fe80::1%25eth0]"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		u, err := ServerURL(text)
		if err != nil {
			if display.ExitCode(err) != display.ExitUsage {
				t.Fatalf("%q: %v", text, err)
			}
			return
		}
		if u.Hostname() == "" || u.User != nil || u.Path != "" || u.RawQuery != "" || u.Fragment != "" ||
			u.Scheme != "https" && u.Scheme != "http" {
			t.Fatalf("%q was read as %#v", text, u)
		}
		if again, err := url.Parse(u.String()); err != nil || again.Hostname() != u.Hostname() {
			t.Fatalf("%q is %q, which is another host: %v %v", text, u, again, err)
		}
	})
}

func FuzzParseFingerprint(f *testing.F) {
	f.Add("sha256:" + strings.Repeat("ab", 32))
	f.Add(strings.Repeat("AB:", 31) + "AB")
	f.Add("sha256:")
	f.Fuzz(func(t *testing.T, text string) {
		digits, err := parseFingerprint(text)
		if err == nil && text != "" && (len(digits) != 64 || strings.Trim(digits, "0123456789abcdef") != "") {
			t.Fatalf("%q was read as %q", text, digits)
		}
	})
}
