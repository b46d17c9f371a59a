package cluster

import (
	"strings"
	"testing"
)

func TestParseFolder(t *testing.T) {
	for text, want := range map[string]string{"": "", ".": "", "./": "", "apps/api": "apps/api",
		"./apps//api/": "apps/api", "my app": "my app", ".hidden": ".hidden", "..x/y": "..x/y", "caf\u00e9": "caf\u00e9"} {
		if got, err := ParseFolder(text); err != nil || got != want {
			t.Errorf("%q: %q, %v, want %q", text, got, err, want)
		}
	}
	for text, why := range map[string]string{
		"/srv/api": "absolute", "/": "absolute", "..": "..", "../api": "..", "apps/../api": "..", `apps\api`: "backslash",
		"a\x00b": "printable", "a\x1b[31m": "printable", "\xff": "printable", strings.Repeat("a/", 300): "too long",
	} {
		_, err := ParseFolder(text)
		e, ok := err.(*Error)
		if !ok || e.Kind != KindInvalid || !strings.Contains(e.Reason, why) || e.Hint == "" {
			t.Errorf("%q: %v, want KindInvalid because of %q", text, err, why)
		}
	}
}
