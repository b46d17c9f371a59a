package cluster

import (
	"slices"
	"strings"
	"testing"
)

func TestValidateCachePaths(t *testing.T) {
	for path, ok := range map[string]bool{"/": true, "/a/b": true, "/a/*": true, "/*": true, "/caf%C3%A9": true,
		"": false, "a": false, "https://a/b": false, "/a?b": false, "/a#b": false, "/a b": false, "/a\n": false, "/café": false, "/*/a": false, "/" + strings.Repeat("a", 3000): false} {
		if err := ValidateCachePaths([]string{path}); (err == nil) != ok {
			t.Errorf("%.20q: %v", path, err)
		}
	}
	if ValidateCachePaths(slices.Repeat([]string{"/"}, MaxCachePaths+1)) == nil {
		t.Error("a purge may name any number of paths")
	}
}
