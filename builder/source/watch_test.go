package source

import (
	"testing"
	"testing/fstest"
)

func TestWatchPatternsWithoutAFileAreReported(t *testing.T) {
	tree := fstest.MapFS{"www/index.html": {}, "www/README.md": {}}
	for pattern, want := range map[string]int{"/www/**": 0, "./www/": 0, " www ": 0, "!/**/*.md": 0, "# a comment": 0,
		"ww": 1, "*.html": 1, "www/css": 1, "../www": 1, "!docs": 1} {
		if got := CheckWatch(tree, []string{pattern}); len(got) != want {
			t.Errorf("%q: got %q, want %d warnings", pattern, got, want)
		}
	}
}
