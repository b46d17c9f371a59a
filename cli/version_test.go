package cli

import (
	"testing"

	versions "paas/identity/release/version"
)

func TestABuildWithoutALinkedVersionNamesItsCommit(t *testing.T) {
	const commit = "0123456789abcdef0123456789abcdef01234567"
	for suffix, build := range map[string]versionInfo{
		"-dev": {}, "-dev+01234567": {Commit: commit}, "-dev+01234567-dirty": {Commit: commit, Dirty: true},
	} {
		if got, want := build.development(), "v"+versions.Number+suffix; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
