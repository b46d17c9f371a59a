//go:build e2e && faults

package e2e

import "testing"

// TestFaultClusterTour does what the tour in docs/operate/cluster.md shows, line by line, on hosts
// h1 to h4.
func TestFaultClusterTour(t *testing.T) {
	tour, _ := clusterDocument(t)
	newTourist(t).follow(steps(tour), 12)
}
