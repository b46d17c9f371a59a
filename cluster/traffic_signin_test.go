package cluster

import (
	"net/url"
	"path"
	"regexp"
	"strings"
	"testing"
)

// However often an app decodes an open path, it must resolve to one below the exception.
func FuzzExceptionsOpenNoProtectedPath(f *testing.F) {
	for _, seed := range []string{"", "/a", "x", "/../a", "/%2e%2E/a", "/..%2fa", "%2f../a", "/..;x/a", `/..\a`, "/%252e%252e/a", "/%25%32%65./a"} {
		f.Add("/hooks" + seed)
	}
	rules, parameters := &TrafficRules{SignIn: true, Except: []string{"/hooks"}}, regexp.MustCompile(`;[^/]*`)
	f.Fuzz(func(t *testing.T, sent string) {
		if !rules.Excepts(sent) {
			return
		}
		for seen, last := sent, ""; seen != last && seen != ""; seen, _ = url.PathUnescape(seen) {
			last = seen
			for _, p := range []string{seen, strings.ReplaceAll(seen, `\`, "/"), parameters.ReplaceAllString(seen, "")} {
				if !strings.HasPrefix(path.Clean(p)+"/", "/hooks/") {
					t.Fatalf("%q opens %q", sent, path.Clean(p))
				}
			}
		}
	})
}

func TestRolesKeepTheirStoredNumbers(t *testing.T) {
	for number, name := range []string{"none", "viewer", "developer", "operator", "owner", "visitor", "unknown(6)"} {
		var r Role
		err := r.UnmarshalCBOR([]byte{byte(number)})
		if b, _ := r.MarshalCBOR(); err != nil || r.String() != name || len(b) != 1 || int(b[0]) != number {
			t.Errorf("%d is %s, which is stored as %x: %v", number, r, b, err)
		}
	}
}
