//go:build e2e && bench

package e2e

import (
	"fmt"
	"testing"
	"time"
)

// TestBenchStart prints the time of a command that does nothing but start, next to that of the docker command.
func TestBenchStart(t *testing.T) {
	h := placeHost(t)
	measure := func(name, arg string) time.Duration {
		cmd := h.command(t.Context(), name, arg)
		cmd.Env = h.env()
		began := time.Now()
		if err := cmd.Run(); err != nil {
			t.Fatal(err)
		}
		return time.Since(began)
	}
	var docker, paas []time.Duration
	for range 101 {
		docker, paas = append(docker, measure("docker", "--version")), append(paas, measure(h.bin, "version"))
	}
	theirs, ours := percentile(docker, 50), percentile(paas, 50)
	fmt.Printf("docker --version: %v, paas version: %v (%.2f ×)\n", theirs, ours, ours.Seconds()/theirs.Seconds())
}
