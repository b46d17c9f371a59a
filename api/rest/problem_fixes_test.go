package rest

import (
	"net/http/httptest"
	"testing"

	"paas/cluster"
)

func TestFixesReachTheClientUnlessTheyHaveControlCharacters(t *testing.T) {
	for app, want := range map[string]string{"blog": "paas logs -a blog", "\x1b[2J": ""} {
		w := httptest.NewRecorder()
		WriteProblem(w, cluster.Invalid("x", "x").WithDetails("", "paas logs -a %s", app), "r-1")
		if e := decodeProblem(w.Code, w.Body.Bytes()); e.AllFixes()[0].Command != want || want == "" && e.Fixes != nil {
			t.Errorf("%q: %s", app, w.Body)
		}
	}
}
