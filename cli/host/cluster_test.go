package host

import (
	"strings"
	"testing"
)

func TestQuorumSaysWhatMayBeLostAndWhatIsMissing(t *testing.T) {
	for _, c := range []struct {
		voters, up int
		want       string
	}{
		{1, 1, "1 of 1 voters up; 1 is needed for changes; three servers tolerate one failure"},
		{2, 1, "no changes are possible until 1 more is up"},
		{3, 3, "3 of 3 voters up; 2 are needed for changes: can tolerate losing 1 more"},
		{3, 2, "2 of 3 voters up; 2 are needed for changes: cannot tolerate another failure"},
		{3, 1, "1 of 3 voters up; 2 are needed for changes: no changes are possible until 1 more is up"},
		{5, 1, "no changes are possible until 2 more are up"},
	} {
		if got := quorum(c.voters, c.up); !strings.Contains(got, c.want) {
			t.Errorf("%d of %d: %q lacks %q", c.up, c.voters, got, c.want)
		}
	}
}
