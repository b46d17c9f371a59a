package servertest

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"paas/cluster"
)

// ErrorOf drops the first result of a call.
func ErrorOf[T any](_ T, err error) error { return err }

// Pick returns element n modulo the length, or the zero value if there is none.
func Pick[T any](all []T, n int) (chosen T) {
	if len(all) == 0 {
		return chosen
	}
	return all[n%len(all)]
}

// Must ends the test on an error.
func (h *Host) Must(err error) {
	h.T.Helper()
	if err != nil {
		h.T.Fatal(err)
	}
}

// WantError requires an error of a kind whose text has a fragment.
func (h *Host) WantError(err error, kind cluster.Kind, fragment string) {
	h.T.Helper()
	if err == nil || cluster.KindOf(err) != kind || !strings.Contains(err.Error(), fragment) {
		h.T.Errorf("got %v, want an error of kind %v with %q", err, kind, fragment)
	}
}

// WantKind ends the test unless err has the kind and the code. An empty code matches any.
func WantKind(t *testing.T, err error, kind cluster.Kind, code string) *cluster.Error {
	t.Helper()
	var e *cluster.Error
	if !errors.As(err, &e) || e.Kind != kind || (code != "" && e.Code != code) {
		t.Fatalf("got %+v, want %s %s", err, kind, code)
	}
	return e
}

// WantText checks that text contains each of wants.
func WantText(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, w := range wants {
		if !strings.Contains(text, w) {
			t.Errorf("%q is not in:\n%s", w, text)
		}
	}
}

// NamesARole matches a refusal that says which role is missing.
var NamesARole = regexp.MustCompile(`requires the (cluster-wide )?(developer )?role|[Aa]sk an owner`)
