package databases

import "testing"

func TestABlockerIsDescribedWithItsCertainty(t *testing.T) {
	const waits = "a statement in db waits for a lock, and "
	for line, want := range map[string]string{
		"71 certain 125 idle in transaction\n": waits + "is blocked by session 71 (idle in transaction, open for 2m5s)",
		"9\tpossible\t3\tactive\n":             waits + "may be blocked by session 9 (active, open for 3s)",
		"71 certain 125\n":                     "",
		"WARNING: no such table\n":             "",
	} {
		if _, got := describeBlocker("db", line); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}
