package api_test

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestARetryBringsTheCommitOfTheFailedRelease(t *testing.T) {
	release := func(v cluster.ReleaseVersion, commit, description string, state cluster.ReleaseState) cluster.Release {
		return cluster.Release{Version: v, Commit: commit, Description: description, State: state,
			CommitInfo: &cluster.CommitInfo{Subject: "a subject"}}
	}
	const old, next = "aaaaaaaaaa", "bbbbbbbbbb"
	good, bad := cluster.ReleaseSucceeded, cluster.ReleaseFailed
	first, failed := release(1, old, "Deploy aaaaaaa", good), release(2, next, "Deploy bbbbbbb", bad)
	for name, c := range map[string]struct {
		all  []cluster.Release
		want bool
	}{
		"a retry":                     {[]cluster.Release{release(3, next, "Try v2 again", good), failed, first}, true},
		"a retry of the first":        {[]cluster.Release{release(2, old, "Try v1 again", good), release(1, old, "Deploy", bad)}, true},
		"a change after a failure":    {[]cluster.Release{release(3, old, "Set A", good), failed, first}, false},
		"a retry of a change":         {[]cluster.Release{release(3, old, "Try v2 again", good), release(2, old, "Set A", bad), first}, false},
		"the end of a truncated list": {[]cluster.Release{release(9, old, "Set A", good)}, false},
	} {
		if got := api.NewCommitOf(c.all, 0) != nil; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
