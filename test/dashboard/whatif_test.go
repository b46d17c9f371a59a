//go:build e2e

package main

import (
	"strings"
	"testing"
)

func TestTheClusterPageShowsTheWorstLossOrTheBucket(t *testing.T) {
	for want, nodes := range map[string]int{"Add a standby to db": 3, "Backup bucket": 1} {
		t.Run(want, func(t *testing.T) {
			s := newSite(t, nodes, 4, 8)
			s.open("/cluster", "light", 1280)
			if got := evaluate[string](s, `document.querySelector("#what-if").textContent`); !strings.Contains(got, want) {
				t.Errorf("the section has %q", got)
			}
			s.checkAccessibility("cluster")
			s.checkLayout("cluster")
		})
	}
}
