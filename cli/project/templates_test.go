package project

import (
	"testing"

	"paas/api"
)

func TestTheStatusNamesTheStrongestCheck(t *testing.T) {
	for want, template := range map[string]api.Template{
		"not run; only translated":          {},
		"not run; compared with its source": {Compared: "its source"},
		"tested with Notes 2":               {Compared: "its source", Tested: "Notes 2"},
		"refused: it is empty":              {Status: api.TemplateRefused, Reason: "it is empty"},
	} {
		if got := howChecked(template); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
