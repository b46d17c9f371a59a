//go:build docker

package builder

import (
	"maps"
	"slices"
	"strings"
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
	records := func() map[string]cacheRecord {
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
	prune := func(h *harness, age time.Duration) map[string]cacheRecord {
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
	count := func(left map[string]cacheRecord, ids []string) int {
		maps.DeleteFunc(left, func(id string, _ cacheRecord) bool { return !slices.Contains(ids, id) })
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

func TestDockerPrunesSupersededBuildCache(t *testing.T) {
	h := newHarness(t, nil)
	id := identity.NewID()
	// The tools are in no layer of the image, and only a change of the dependencies needs them again.
	dockerfile := `FROM busybox AS dependencies
RUN head -c 16 /dev/urandom | md5sum >/tools # ` + id + `
COPY lock /
RUN --mount=type=cache,target=/cache cat /lock >>/cache/all && cat /tools /cache/all >/installed
FROM busybox
COPY --from=dependencies /installed /
COPY code /
RUN cp /code /compiled-` + id + `
CMD ["true"]
`
	installed := func(result *Result) string {
		image := h.Endpoint().Address + "/" + result.Image.Repository + "@" + result.Image.Digest
		return fixture.Docker(t, "run", "--rm", "--network", "none", image, "cat", "/installed")
	}
	build := func(lock string) *Result {
		return h.must(t, map[string]string{"Dockerfile": dockerfile, "lock": lock + "\n", "code": identity.NewID()})
	}
	began := time.Now()
	first := build("one")
	for range resultsPerStep + 2 {
		build("one")
	}
	await.True(t, "only the last results of the step and copies of the context are left", func() bool {
		if err := h.pruneSuperseded(t.Context()); err != nil {
			t.Fatal(err)
		}
		records, err := h.engine.cacheRecords(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		results, contexts := 0, 0
		for _, r := range records {
			if strings.Contains(r.step, "compiled-"+id) {
				results++
			} else if r.step == "local source for context" && r.used.After(began) {
				contexts++
			}
		}
		return results == resultsPerStep && contexts <= 2*resultsPerStep // a build loads .dockerignore separately
	})
	if got, want := installed(build("two")), installed(first)+"\ntwo"; got != want {
		t.Errorf("after a change of the dependencies, the image has %q, want the first build's tools and cache mount: %q", got, want)
	}
}
