package releaseplan

import (
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestAChangeHasALimitedNumberOfTemplates(t *testing.T) {
	for n, accepted := range map[int]bool{maxTemplates: true, maxTemplates + 1: false} {
		in := api.ChangeConfig{Set: map[string]cluster.Redacted{"A": "${B}"}, Templates: slices.Repeat([]string{"A"}, n)}
		if err := CheckChange(in); (err == nil) != accepted {
			t.Errorf("%d templates: %v", n, err)
		}
	}
	long := map[string]cluster.Redacted{"A": cluster.Redacted(strings.Repeat("${B}", 10_000))}
	if CheckChange(api.ChangeConfig{Set: long, Templates: slices.Repeat([]string{"A"}, 100)}) == nil {
		t.Error("a long template may be listed 100 times")
	}
}
