package rest

import (
	"strings"
	"testing"

	"paas/cluster"
)

func TestEveryKindHasItsOwnStatus(t *testing.T) {
	seen := map[int]cluster.Kind{}
	kinds := 0
	for k := cluster.Kind(0); !strings.HasPrefix(k.String(), "unknown("); k++ {
		kinds++
		status := StatusOf(k)
		if k != cluster.KindInternal && (status < 400 || status == 500) {
			t.Errorf("%s: status %d", k, status)
		}
		if other, ok := seen[status]; ok {
			t.Errorf("%s and %s share status %d", k, other, status)
		}
		seen[status] = k
		if got := kindOf(status); got != k {
			t.Errorf("status %d: got %s, want %s", status, got, k)
		}
	}
	if kinds != len(statuses) {
		t.Errorf("the table has %d kinds, there are %d", len(statuses), kinds)
	}
}

func FuzzDecodeProblem(f *testing.F) {
	f.Add(404, []byte(`{"kind":"not_found","message":"no app"}`))
	f.Add(502, []byte(`<html>`))
	f.Add(500, []byte(`{"kind":"future","message":"x","request_id":"1"}`))
	f.Add(200, []byte(`null`))
	f.Fuzz(func(t *testing.T, status int, body []byte) {
		e := decodeProblem(status, body)
		if e.Message == "" {
			t.Error("an error without a message")
		}
		if StatusOf(e.Kind) < 400 {
			t.Errorf("kind %s", e.Kind)
		}
	})
}
