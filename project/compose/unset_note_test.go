package compose

import (
	"testing"

	"paas/api"
)

func TestARefusalNamesItsUnsetVariable(t *testing.T) {
	for want, n := range map[string]api.PlanNote{
		"NEW":      {Text: "any wording", Unset: "NEW"},
		"RELEASED": {Text: "variable RELEASED is not set"},
		"":         {Text: "variable A is not the address of a service"},
	} {
		if got := new(loader).refusedVariable(n); got != want {
			t.Errorf("%+v: got %q, want %q", n, got, want)
		}
	}
}
