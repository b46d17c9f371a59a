package version

import "testing"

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
