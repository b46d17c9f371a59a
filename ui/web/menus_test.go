package web

import (
	"slices"
	"testing"

	"paas/docs"
)

func TestEveryPageHasAPageOfTheManual(t *testing.T) {
	check := func(page, ref string) {
		if _, ok := docs.Open(ref); !ok {
			t.Errorf("%s: the manual has no section %q", page, ref)
		}
	}
	for _, s := range slices.Concat(clusterMenu, visitorMenu, appMenu, databaseMenu, projectMenu) {
		for _, e := range s.pages {
			check(e.Name, e.Manual)
		}
	}
	for template, ref := range manualByTemplate {
		check(template, ref)
	}
}
