package fleet

import (
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
)

// Most leases start with the term. The previous leader's lease starts at its last message, so the election does not
// delay the replacement of its replicas.
func TestLeaseOfPreviousLeader(t *testing.T) {
	now := time.Now()
	begun := termStart{at: now, predecessor: "old", heard: now.Add(-600 * time.Millisecond)}
	f := &Fleet{alive: map[cluster.NodeID]time.Time{"back": now.Add(time.Second), "old": now.Add(-time.Hour)}}
	for id, want := range map[cluster.NodeID]time.Time{"old": begun.heard, "agent": now, "back": now.Add(time.Second)} {
		if got := f.lastHeard(&cluster.Node{ID: id, State: cluster.NodeUp}, begun); !got.Equal(want) {
			t.Errorf("%s: heard %s after the start, want %s", id, got.Sub(now), want.Sub(now))
		}
	}
	if got := f.lastHeard(&cluster.Node{ID: "agent", State: cluster.NodeDown}, begun); !got.IsZero() {
		t.Errorf("a node that was down: %s", got)
	}
}

func TestLeaseEndsForSilenceAlone(t *testing.T) {
	heard := time.Now()
	lease := mesh.NodeLease
	for name, c := range map[string]struct{ awake, want time.Duration }{
		"never paused":                {awake: -time.Hour, want: lease},
		"paused early in the lease":   {awake: time.Second, want: lease},
		"paused until shortly before": {awake: lease - 100*time.Millisecond, want: lease - 100*time.Millisecond + mesh.HeartbeatInterval},
		"paused beyond its end":       {awake: lease + 2*time.Second, want: lease + 2*time.Second + mesh.HeartbeatInterval},
		"paused again and again":      {awake: 5 * lease, want: lease + maxLeaseExtension},
	} {
		if got := leaseEnd(heard, heard.Add(c.awake), lease).Sub(heard); got != c.want {
			t.Errorf("%s: the lease ends after %s, want %s", name, got, c.want)
		}
	}
	if got := leaseEnd(heard, time.Time{}, lease).Sub(heard); got != lease {
		t.Errorf("without any pause it ends after %s", got)
	}
}

func TestLeaseIsLongerWhileServersAreSlow(t *testing.T) {
	const calm = 300 * time.Millisecond
	last := leaseDuration(calm, calm)
	if last != mesh.NodeLease {
		t.Errorf("a calm cluster's lease is %s", last)
	}
	for _, timeout := range []time.Duration{3 * calm, 10 * calm} {
		lease := leaseDuration(timeout, calm)
		if lease <= last || lease > 10*time.Second {
			t.Errorf("with a timeout of %s the lease is %s, after %s", timeout, lease, last)
		}
		last = lease
	}
}
