package store

import (
	"testing"

	"github.com/hashicorp/raft"

	"paas/cluster"
)

func TestTrailIsRepeatableOnlyWhileNothingChanged(t *testing.T) {
	refused := cluster.Errorf(cluster.KindUnavailable, codeNotLeader, "x")
	for _, c := range []struct {
		name string
		note func(t *testing.T, trail *Trail)
		want bool
	}{
		{"nothing happened", func(*testing.T, *Trail) {}, false},
		{"a read was refused", func(t *testing.T, trail *Trail) { recordResult(WithTrail(t.Context(), trail), refused, false) }, true},
		{"a change was made first", func(t *testing.T, trail *Trail) {
			recordResult(WithTrail(t.Context(), trail), nil, true)
			recordResult(WithTrail(t.Context(), trail), refused, true)
		}, false},
		{"a change may have been made", func(t *testing.T, trail *Trail) {
			recordResult(WithTrail(t.Context(), trail), unknownOutcome(raft.ErrLeadershipLost), true)
			recordResult(WithTrail(t.Context(), trail), refused, true)
		}, false},
		{"a read worked, a change was refused", func(t *testing.T, trail *Trail) {
			recordResult(WithTrail(t.Context(), trail), nil, false)
			recordResult(WithTrail(t.Context(), trail), refused, true)
		}, true},
	} {
		var trail Trail
		c.note(t, &trail)
		if got := trail.Repeatable(); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
