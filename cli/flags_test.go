package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
)

func TestValueFlagsNameTheirPlaceholder(t *testing.T) {
	form := regexp.MustCompile("^`[^` ]+`: [^`]+$")
	everyVerb(func(v *command.Verb) {
		for _, f := range v.AllFlags() {
			if command.TakesValue(f) && command.FlagHelp(f) != "" && !form.MatchString(f.(cli.DocGenerationFlag).GetUsage()) {
				t.Errorf("paas %s --%s: the usage is not \"`PLACEHOLDER`: description\"", v.Path(), f.Names()[0])
			}
		}
	})
}

func TestHelpNamesTheDefaultZoneOnce(t *testing.T) {
	for _, name := range []string{"agent", "server"} {
		out, _, _ := paasIn(t, "help", name)
		if strings.Contains(out, "(default default)") || !strings.Contains(out, `the default zone is named "default"`) {
			t.Errorf("paas help %s:\n%s", name, out)
		}
	}
}
