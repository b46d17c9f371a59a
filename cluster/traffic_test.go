package cluster

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestPrefixesAreCanonical(t *testing.T) {
	got, err := ParsePrefixes("allow", []string{"2001:DB8::1/32", "192.0.2.7", "192.0.2.9/24", "192.0.2.0/24"})
	if diff := cmp.Diff([]string{"192.0.2.0/24", "192.0.2.7/32", "2001:db8::/32"}, got); err != nil || diff != "" {
		t.Errorf("%v, %s", err, diff)
	}
	for _, bad := range []string{"", "example.com", "192.0.2", "192.0.2.0/33", "fe80::1%eth0", "::ffff:192.0.2.1", "192.0.2.0/24 "} {
		if _, err := ParsePrefixes("deny", []string{"192.0.2.7", bad}); KindOf(err) != KindInvalid ||
			!strings.Contains(err.Error(), Quote(bad)) {
			t.Errorf("%q: %v, want it named", bad, err)
		}
	}
}

func TestRateRoundTrips(t *testing.T) {
	for text, want := range map[string]Rate{"20/s": {20, time.Second}, "1/m": {1, time.Minute}, "1000000/h": {1_000_000, time.Hour}} {
		if got, err := ParseRate(text); err != nil || got != want || got.String() != text {
			t.Errorf("%s = %v, %v", text, got, err)
		}
	}
	for _, bad := range []string{"", "20", "/s", "0/s", "-1/s", "+1/s", "01/s", "1.5/s", "20/d", "20/s/s", "1000001/s", "20 /s"} {
		if got, err := ParseRate(bad); KindOf(err) != KindInvalid {
			t.Errorf("%q = %v, %v, want it refused", bad, got, err)
		}
	}
}

// FuzzRules reads rules as the API and a router's file have them.
func FuzzRules(f *testing.F) {
	f.Add(`{"user":"staging","allow":["192.0.2.0/24"],"rate":"20/s"}`)
	f.Fuzz(func(t *testing.T, text string) {
		var rules, again TrafficRules
		if json.Unmarshal([]byte(text), &rules) != nil || rules.Validate() != nil {
			return
		}
		b, err := json.Marshal(rules)
		if err == nil {
			err = json.Unmarshal(b, &again)
		}
		if err != nil || !rules.Equal(again) && rules.String() != again.String() {
			t.Errorf("%s became %v: %v", text, again, err)
		}
	})
}

func TestValidateCachePaths(t *testing.T) {
	for path, ok := range map[string]bool{"/": true, "/a/b": true, "/a/*": true, "/*": true, "/caf%C3%A9": true,
		"": false, "a": false, "https://a/b": false, "/a?b": false, "/a#b": false, "/a b": false, "/a\n": false,
		"/café": false, "/*/a": false, "/" + strings.Repeat("a", 3000): false} {
		if err := ValidateCachePaths([]string{path}); (err == nil) != ok {
			t.Errorf("%.20q: %v", path, err)
		}
	}
	if ValidateCachePaths(slices.Repeat([]string{"/"}, maxCachePaths+1)) == nil {
		t.Error("a purge may name any number of paths")
	}
}
