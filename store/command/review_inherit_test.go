package command

import (
	"slices"
	"testing"

	"paas/cluster"
)

func releaseWithSecret(n int) CreateRelease {
	c := release(n)
	c.DefaultConfig, c.Origin = set("KEY", "random"), &cluster.Origin{Generated: map[string]string{"KEY": "hex"}}
	return c
}

func TestAnAppRemembersItsGeneratedVariables(t *testing.T) {
	for level, want := range map[int][]string{cluster.LevelInheritPatterns - 1: nil, cluster.LevelInheritPatterns: {"KEY"}} {
		r := withApp(t)
		r.forceLevel(level)
		r.succeed(r.must(releaseWithSecret(2)))
		for range 6 {
			r.succeed(r.must(release(5)))
		}
		r.must(PruneReleases{By: by(6), Keep: 2}, release(7))
		if _, err := r.state.Release("blog", 1); err == nil {
			t.Fatal("the release that generated the variable is still kept")
		}
		if got := r.app("blog").Generated; !slices.Equal(got, want) {
			t.Errorf("level %d: got %v, want %v", level, got, want)
		}
	}
}

func TestAPatternInPlaceOfANameIsARevocation(t *testing.T) {
	for entry, want := range map[string]bool{"LOG_LEVEL": true, "LOG_*": false, "KEY": true} {
		r := withReviewApp(t, true)
		r.forceLevel(cluster.LevelInheritPatterns)
		r.must(ChangeConfig{By: by(7), App: "blog", Set: set("LOG_LEVEL", "a")}, releaseWithSecret(8),
			SetReviews{By: by(9), App: "blog", Settings: &cluster.ReviewSettings{Inherit: []string{entry}}},
			SetReviews{By: by(10), App: "blog", Settings: &cluster.ReviewSettings{Inherit: []string{"*"}}})
		if got := r.app("blog-pr-1").Destroying; got != want {
			t.Errorf("%s: destroyed is %t", entry, got)
		}
	}
}
