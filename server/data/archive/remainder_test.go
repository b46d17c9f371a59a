package archive

import "testing"

func TestRemainingPlacesRestoreOnlyAnUnbrokenLog(t *testing.T) {
	const leader, peer, bucket placeSet = 1, 2, 4
	var s Replicator
	x := &s.index
	x.add(leader|peer, Piece{Kind: Full, After: 10, Until: 15}, 1)
	x.add(leader|peer, Piece{Kind: Log, After: 10, Until: 20}, 1)
	x.add(leader|bucket, Piece{Kind: Log, After: 20, Until: 30}, 1)
	x.add(leader|peer, Piece{Kind: Log, After: 30, Until: 40}, 1)
	x.add(leader, Piece{Kind: Log, After: 40, Until: 50}, 1)
	for places, want := range map[placeSet]int64{leader: 50, peer: 20, peer | bucket: 40, bucket: 0, 0: 0} {
		if got := max(0, s.restorableUntil(places).UnixMilli()); got != want {
			t.Errorf("places %03b restore until %d, want %d", places, got, want)
		}
	}
}
