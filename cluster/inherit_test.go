package cluster

import "testing"

func TestADirectorySelectsItsFiles(t *testing.T) {
	for entry, want := range map[string]bool{"/etc/nginx/conf.d/a.conf": true, "/etc/nginx": true, "/etc/nginx/": true, "/etc/*": true,
		"/": true, "*": false, "/etc/ng": false, "": false} {
		if got := (Inherit{entry}).Selects("/etc/nginx/conf.d/a.conf"); got != want {
			t.Errorf("%q: got %t", entry, got)
		}
	}
}

func TestReviewsInheritNamesAndPatterns(t *testing.T) {
	for entry, valid := range map[string]bool{"LOG": true, "LOG_*": true, "*": true, "S[23]_?": true, "S[": false, "a b*": false,
		"/etc/*": false, "PORT": false, "": false} {
		if err := (ReviewSettings{Inherit: []string{entry}}).Validate(); (err == nil) != valid {
			t.Errorf("%q: %v", entry, err)
		}
	}
}

func TestAWiderPatternRevokesNothing(t *testing.T) {
	for change, want := range map[[2]string]bool{
		{"LOG_LEVEL", "LOG_*"}: true, {"LOG_*", "L*"}: false, {"A?", "A?"}: false, {"A[BC]?", "A*"}: false,
		{"LOG_*", "LOG_LEVEL"}: true, {"L*", "LOG_*"}: true, {"A*", "A?"}: true, {"A[BC]", "*B*"}: true, {"A", "B*"}: true,
	} {
		if got := (ReviewSettings{Inherit: change[:1]}).RevokedBy(ReviewSettings{Inherit: change[1:]}); got != want {
			t.Errorf("%v: revoked is %t", change, got)
		}
	}
}
