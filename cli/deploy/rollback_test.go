package deploy

import (
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

func TestRollbackListsItsChanges(t *testing.T) {
	config := func(pairs ...string) map[string]cluster.Secret {
		out := map[string]cluster.Secret{}
		for i := 0; i < len(pairs); i += 2 {
			out[pairs[i]] = cluster.Secret{Key: "k", Box: []byte(pairs[i+1])}
		}
		return out
	}
	now := &cluster.Release{Version: 3, Image: cluster.Image{Digest: "sha256:3"},
		Config: config("NEW", "secret-1", "LEVEL", "secret-2")}
	to := &cluster.Release{Version: 2, Image: cluster.Image{Digest: "sha256:2"}, Commit: "4f2c9e1aa",
		Description: "Deploy 4f2c9e1", CreatedBy: "maria", Config: config("OLD", "secret-3", "LEVEL", "secret-4")}
	got := strings.Join(rollbackLines(now, to), "\n")
	for _, want := range []string{"v2  Deploy 4f2c9e1  by maria", "code    the image of v2, commit 4f2c9e1",
		"~ LEVEL reverted", "- NEW removed", "+ OLD restored"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in:\n%s", want, got)
		}
	}
	if strings.Contains(got, "secret") {
		t.Errorf("a value is shown:\n%s", got)
	}
	if got := strings.Join(rollbackLines(now, now), "\n"); !strings.Contains(got, "code    unchanged\nconfig  unchanged") {
		t.Errorf("the same release:\n%s", got)
	}
}

func TestRollbackToAFailedReleaseIsNoQuestion(t *testing.T) {
	if err := refuseFailed("blog", &cluster.Release{Version: 3, State: cluster.ReleaseFailed}); cluster.KindOf(err) != cluster.KindConflict {
		t.Errorf("a failed release: %v", err)
	}
	for _, state := range []cluster.ReleaseState{cluster.ReleasePending, cluster.ReleaseSucceeded} {
		if err := refuseFailed("blog", &cluster.Release{Version: 3, State: state}); err != nil {
			t.Errorf("a release that is %s: %v", state, err)
		}
	}
}

func TestRollbackShowsChangesOfSizeAndHealthCheck(t *testing.T) {
	small := cluster.Process{MemoryBytes: 256 << 20}
	large := small.With(cluster.ManualSettings{MemoryBytes: 1 << 30, CPUMilli: 500,
		Check: &cluster.Check{Kind: cluster.CheckHTTP, Path: "/up", Boot: time.Minute}})
	lines := rollbackLines(&cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{"web": large, "worker": small}},
		&cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{"web": small, "worker": small}})
	if want := "web     256 MiB, check none (now 1024 MiB, cpu 0.5, check http /up, boot 1m0s)"; len(lines) != 4 || lines[2] != want {
		t.Errorf("got %q, want %q", lines, want)
	}
}
