//go:build slow

package model

import (
	"slices"
	"testing"

	"paas/server/servertest"
)

func TestARestoreDoesNotRunASeedAgain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := newModel(t, threeServers)
		seed := `seed: {image: "seed:1", command: crash 0, volumes: ["data:/data"]}`
		if err := m.applyServices(append(modelServices(0, 0), seed), m.confirm); err != nil {
			t.Fatal(err)
		}
		first := m.leader().CompletedOf("shop-seed")
		if err := m.restoreInPlace("shop-web", 0); err != nil {
			t.Fatal(err)
		}
		if now := m.leader().CompletedOf("shop-seed"); len(first) != 1 || !slices.Equal(now, first) {
			t.Errorf("replicas %v became %v", first, now)
		}
	})
}
