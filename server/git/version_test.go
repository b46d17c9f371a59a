package git

import (
	"testing"

	"paas/cluster"
)

func TestJudgeVersionRefusesOldGit(t *testing.T) {
	for said, want := range map[string]struct {
		version string
		old     bool
	}{
		"git version 2.25.1\n":                     {"2.25.1", false},
		"git version 2.39.5 (Apple Git-154)\n":     {"2.39.5", false},
		"git version 3.0.0-rc1\n":                  {"3.0.0", false},
		"git version 2.24.4\n":                     {"2.24.4", true},
		"git version 1.8.3.1\n":                    {"1.8.3.1", true},
		"git version 2.9\n":                        {"2.9", true},
		"git version GIT\n":                        {"", false},
		"git version 2.51.0.windows.1 (something)": {"2.51.0", false},
	} {
		version, err := checkVersion(said)
		if version != want.version || (cluster.KindOf(err) == cluster.KindInvalid) != want.old {
			t.Errorf("%q: %q, %v", said, version, err)
		}
	}
}
