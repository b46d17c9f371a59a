//go:build docker

package builder

import (
	"maps"
	"slices"
	"testing"
	"time"

	"paas/identity"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

func TestDockerPrunesOnlyItsOwnOldBuildCache(t *testing.T) {
	ours, theirs := newHarness(t, nil), newHarness(t, nil)
	periods := func(h *harness) []period {
		all, err := h.cacheUses.update(func(all []period) []period { return all })
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	records := func() map[string]time.Time {
		all, err := ours.engine.cacheRecords(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	build := func(h *harness) (*Result, []string) {
		result := h.must(t, map[string]string{"Dockerfile": "FROM busybox\nCOPY file /\nRUN cp /file /copy\nCMD [\"true\"]\n",
			"file": identity.NewID()})
		last := periods(h)[len(periods(h))-1]
		await.True(t, "the build's period ends", func() bool { return time.Since(last.To) > time.Millisecond })
		return result, usedDuring(records(), periods(h)...)
	}
	prune := func(h *harness, age time.Duration) map[string]time.Time {
		if err := h.pruneCache(t.Context(), age); err != nil {
			t.Fatal(err)
		}
		return records()
	}
	_, foreign := build(theirs)
	result, own := build(ours)
	foreign = slices.DeleteFunc(foreign, func(id string) bool { return slices.Contains(own, id) }) // the base image
	if len(foreign) < 2 || len(own) < 2 {
		t.Fatalf("the builds left %d and %d records", len(foreign), len(own))
	}
	count := func(left map[string]time.Time, ids []string) int {
		maps.DeleteFunc(left, func(id string, _ time.Time) bool { return !slices.Contains(ids, id) })
		return len(left)
	}
	if n := count(prune(ours, time.Hour), own); n != len(own) {
		t.Errorf("%d of %d recent records are left", n, len(own))
	}
	if n := count(prune(ours, time.Millisecond), own); n > len(own)-2 {
		t.Errorf("%d of %d old records are left", n, len(own))
	}
	if n := count(records(), foreign); n != len(foreign) {
		t.Errorf("%d of %d records of another builder are left", n, len(foreign))
	}
	fixture.Docker(t, "run", "--rm", "--network", "none", ours.Endpoint().Address+"/"+result.Image.Repository+"@"+result.Image.Digest,
		"cat", "/copy")
	prune(theirs, time.Millisecond)
}
