package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/cli/command"
	"paas/cli/display"
	"paas/internal/testutil/fixture"
)

func TestManualHasAPageForEachCommand(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "man")
	p := &command.Program{Root: verbs(), Out: display.NewOutput(&strings.Builder{}, &strings.Builder{}, func(string) string { return "" })}
	if err := writeManual((&command.Invocation{Program: p}), dir); err != nil {
		t.Fatal(err)
	}
	var walk func(v *command.Verb)
	walk = func(v *command.Verb) {
		for _, s := range v.Verbs {
			if s.Hidden {
				continue
			}
			page := fixture.ReadFile(t, filepath.Join(dir, pageName(s)+".1"))
			for _, want := range []string{".SH NAME\n" + pageName(s) + ` \- `, ".SH OPTIONS\n", `\-\-help`} {
				if !strings.Contains(string(page), want) {
					t.Errorf("%s has no %q", pageName(s), want)
				}
			}
			walk(s)
		}
	}
	walk(p.Root)
	for name, want := range map[string]string{"paas.1": ".BR paas-scale (1)", "paas-codes.7": ".B H\\-timeout",
		"paas-exit-codes.7": "usage error", "paas-services-create.1": "paas databases create", "paas-router.7": "Rate limits"} {
		if page, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !strings.Contains(string(page), want) {
			t.Errorf("%s has no %q: %v", name, want, err)
		}
	}
}

func TestRoffTakesTextAsText(t *testing.T) {
	if got := roff(".so /etc/passwd\n'x\\n -a"); got != `\&.so /etc/passwd`+"\n"+`\&'x\en \-a` {
		t.Errorf("got %q", got)
	}
}
