package cluster

import (
	"regexp"
	"sync"
)

// Pattern returns a function that compiles expr on first use. Every static site runs this program and needs none of the
// patterns; compiled at startup, they took a quarter of its memory.
func Pattern(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
