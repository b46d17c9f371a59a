package mesh

import (
	"fmt"
	"testing"
	"time"
)

func TestRedialDelayGrowsWithFailuresAndNodes(t *testing.T) {
	for nodes, want := range map[int]string{
		3:    "[100ms 200ms 400ms 800ms 1s 1s]",
		1000: "[100ms 400ms 800ms 1.6s 2s 2s]",
		5000: "[100ms 2s 4s 8s 8s 8s]",
	} {
		var got []time.Duration
		for _, failures := range []int{1, 2, 3, 4, 5, 100} {
			got = append(got, RedialDelay(failures, nodes))
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%d nodes: got %v, want %s", nodes, got, want)
		}
	}
}

func TestPingsSlowDownOnlyInLargeClusters(t *testing.T) {
	for nodes, want := range map[int]string{3: "1s 2s", 1000: "1s 2.75s", 2500: "2s 4s", 5000: "3s 6s"} {
		if got := fmt.Sprint(pingInterval(nodes), pingTimeout(nodes)); got != want {
			t.Errorf("%d nodes: interval and timeout are %s, want %s", nodes, got, want)
		}
	}
}
