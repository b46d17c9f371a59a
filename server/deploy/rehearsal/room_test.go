package rehearsal

import (
	"fmt"
	"strings"
	"testing"

	"paas/cluster"
)

func TestPlaceAvoidsTheOriginalAndSaysWhatIsMissing(t *testing.T) {
	node := func(name string, memory, disk int64) room {
		return room{&cluster.Node{ID: cluster.NodeID(name), Name: name}, memory << 20, disk << 20}
	}
	admits := func(n *cluster.Node) bool { return n.Name != "arm" }
	needs := []need{{512 << 20, 300 << 20, admits, "a"}, {256 << 20, 0, admits, ""}}
	for want, rooms := range map[string][]room{
		"[b a]":                         {node("a", 4000, 900), node("b", 512, 300)},
		"[a a]":                         {node("a", 768, 300), node("b", 100, -5), node("arm", 4000, 900)},
		"[a b]":                         {node("a", 512, 300), node("b", 4000, 299)},
		"a lacks 668 MiB of memory":     {node("a", 100, 900)},
		"a lacks 200 MiB of disk space": {node("a", 4000, 100)},
		"no schedulable node":           {node("arm", 4000, 900)},
	} {
		if got := fmt.Sprint(place(rooms, needs)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
