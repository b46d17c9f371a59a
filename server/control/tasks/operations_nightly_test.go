//go:build slow && nightly

package tasks_test

import "testing"

func TestEachOperationEndsDoneOrUndone(t *testing.T) {
	checkOperations(t, 1, 1, leaderChange, cancellation)
}

func TestEachOperationEndsDoneOrUndoneOnThreeServers(t *testing.T) {
	checkOperations(t, 3, 1, leaderChange, cancellation)
}

func TestANewLeaderFinishesEachCancellation(t *testing.T) { checkOperations(t, 1, 1, both) }
