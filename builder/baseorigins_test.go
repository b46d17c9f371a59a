package builder

import (
	"path/filepath"
	"testing"
)

func TestABaseStaysLocalUntilItsNameMeansAnotherImage(t *testing.T) {
	file := filepath.Join(t.TempDir(), "bases.json")
	for _, step := range []struct {
		name, ref, id   string
		seenLocal, want bool
	}{
		{"pulled", "base:1", "a", false, false},
		{"loaded", "base:1", "b", true, true},
		{"reported as pulled after a build", "base:1", "b", false, true},
		{"another tag", "base:latest", "b", false, true},
		{"another name", "other:1", "b", false, false},
		{"pulled by hand", "base:1", "c", false, false},
	} {
		restarted := &baseOrigins{file: file}
		ask := func() (bool, error) { return step.seenLocal, nil }
		if got, err := restarted.isLocal(step.ref, step.id, ask); got != step.want || err != nil {
			t.Errorf("%s: got %v, %v", step.name, got, err)
		}
		if got, err := restarted.knownLocal("docker.io/library/"+step.ref, step.id); got != step.want || err != nil {
			t.Errorf("%s: a deployment of the image itself got %v, %v", step.name, got, err)
		}
	}
}
