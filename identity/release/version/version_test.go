package version

import (
	"testing"

	"paas/identity/release"
)

func TestVersionsAreOrderedByTagAndCommits(t *testing.T) {
	ordered := []string{"v1.0.0", "v1.0.1", "v1.2.0-rc.1", "v1.2.0-rc.1-3-gabc", "v1.2.0-rc.2", "v1.2.0", "v1.2.0-4-gabc",
		"v1.2.0-10-g123-dirty", "1.9.0", "v1.10.0"}
	for i, a := range ordered {
		for j, b := range ordered {
			if Older(a, b) != (i < j) {
				t.Errorf("Older(%q, %q) is %t", a, b, i >= j)
			}
		}
		for _, b := range []string{"12345678", "dev", "", a + "-dirty"} {
			if Older(a, b) || Older(b, a) {
				t.Errorf("%q and %q have an order", a, b)
			}
		}
	}
}

func TestADevelopmentBuildIsOrderedOnlyByItsNumber(t *testing.T) {
	builds := []string{Development(""), Development("00000001"), Development("ffffffff"), Development("1a2b3c4d-dirty")}
	for _, a := range builds {
		if err := release.ValidateVersion(a); err != nil || NumberOf(a) != Number {
			t.Errorf("%s has the number %q: %v", a, NumberOf(a), err)
		}
		if !Older("v0.4.0", a) || !Older(a, "v99.0.0") || !Older(a, "v99.0.0-dev+00000000") {
			t.Errorf("%s has no order among other numbers", a)
		}
		for _, b := range append([]string{"f9b2008f", "dev", "v" + Number, "v" + Number + "-rc.1"}, builds...) {
			if Older(a, b) || Older(b, a) {
				t.Errorf("%s and %s have an order", a, b)
			}
		}
		// Version 0.4.0 compares only the results of parse.
		if tag, commits := parse(a); tag != Development("") || commits != 0 {
			t.Errorf("a released CLI orders %s as %s with %d commits", a, tag, commits)
		}
	}
}
