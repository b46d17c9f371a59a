package volumes

import (
	"strings"
	"testing"

	"paas/cluster"
)

func TestTheListNamesAllVolumesOfAMove(t *testing.T) {
	b := newBrowser(t, cluster.ScopeRead)
	b.Data.Volumes[0].Copy = &cluster.VolumeCopy{Kind: cluster.CopyMove, Volumes: []cluster.VolumeName{"a", "b", "c"}}
	if _, page, _ := b.send("GET", "", "", nil); !strings.Contains(page, "the move of volumes a, b and c") {
		t.Errorf("the page lacks the move: %s", page)
	}
}
