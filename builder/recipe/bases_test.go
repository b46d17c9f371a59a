package recipe

import (
	"strings"
	"testing"
)

func TestFallbackImagesSatisfyTheAppsRange(t *testing.T) {
	for text, want := range map[string]string{"22.x": "22", ">=22": "26 24 22 25 23", "^20 || ^18": "20 18", "99": "99"} {
		chosen, err := nodeReleases.choose(constraint{text: text})
		var got []string
		for _, b := range chosen.bases("node", true) {
			got = append(got, strings.TrimPrefix(b.Build, "node:"))
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, %v; want %s", text, got, err, want)
		}
	}
	if pinned, _ := pythonReleases.choose(constraint{text: "3.12"}); len(pythonBases(pinned, false)) != 1 {
		t.Errorf("Python 3.12 falls back to %v", pythonBases(pinned, false)[1:])
	}
}
