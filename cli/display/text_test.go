package display

import (
	"testing"

	"paas/cluster/format"
)

func TestShellQuote(t *testing.T) {
	for in, want := range map[string]string{"/a b": `'/a b'`, "it's": `'it'\''s'`, "$(x)": `'$(x)'`} {
		if got := format.ShellQuote(in); got != want {
			t.Errorf("%q became %s", in, got)
		}
	}
}
