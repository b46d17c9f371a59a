package upstream

import (
	"testing"
	"time"
)

func TestAReplicaIsNotSuspectedWithinItsAppsTimeout(t *testing.T) {
	var u Replica
	u.SetTimeout(time.Hour)
	u.markRequestSent()
	if u.suspicious(time.Now().Add(30*time.Minute), time.Second) || !u.suspicious(time.Now().Add(time.Hour), time.Second) {
		t.Error("the silence check does not begin at the timeout")
	}
}
