package images

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/cluster"
	"paas/internal/wait"
)

// release is the image of a release of the app "blog", as the engine names it.
func release(n int) engine.ImageRef {
	return engine.ImageRef{Registry: cluster.RegistryEndpoint{Address: "reg"}, Image: cluster.Image{Repository: "apps/blog", Digest: fmt.Sprint("sha256:", n)}}
}

// have gives the engine images by name.
func (n *imageHost) have(names ...string) {
	n.fake.Mu.Lock()
	defer n.fake.Mu.Unlock()
	for _, name := range names {
		n.fake.Images[name] = true
	}
}

// left are the images that the engine has, but for the one that all tests have.
func (n *imageHost) left() string {
	n.t.Helper()
	synctest.Wait()
	names, err := n.fake.Names(n.t.Context())
	if err != nil {
		n.t.Fatal(err)
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// retain is a retention of the node, with a disk that has so much of 100 free.
func (n *imageHost) retain(known Unused, free func() int64) (r *Retention, saved *[]Unused) {
	saved = &[]Unused{}
	return &Retention{images: n.fake, containers: n.fake, mirror: "reg", assigned: n.assignedImages, pins: NewPins(), filled: n.filled,
		space: func() (cluster.Space, bool) {
			return cluster.Space{Path: "/", TotalBytes: 100, FreeBytes: free()}, true
		},
		save: func(s Unused) error { *saved = append(*saved, s); return nil }, log: slog.New(slog.DiscardHandler), spares: known, saved: known}, saved
}

func always90() int64 { return 90 }

// background runs r until the test ends.
func (n *imageHost) background(r *Retention) (end func()) {
	ctx, cancel := context.WithCancel(n.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { _ = r.run(ctx) })
	return func() { cancel(); wg.Wait() }
}

func TestImagesThatNothingUsesGoAfterADay(t *testing.T) {
	onImageHost(t, func(n *imageHost) {
		others := "127.0.0.1:5000/apps/blog@sha256:1"
		n.have("reg/apps/blog@sha256:1", "reg/apps/blog@sha256:2", "reg/apps/blog@sha256:3", others, "registry/x@sha256:1")
		n.assign(2)
		r, saved := n.retain(Unused{}, always90)
		defer n.background(r)()
		all := others + " reg/apps/blog@sha256:1 reg/apps/blog@sha256:2 reg/apps/blog@sha256:3 registry/x@sha256:1"
		time.Sleep(12 * time.Hour)
		if got := n.left(); got != all {
			t.Errorf("after half a day: %s", got)
		}
		n.assign(2, 3)
		time.Sleep(14 * time.Hour)
		if got := n.left(); got != strings.Replace(all, "reg/apps/blog@sha256:1 ", "", 1) {
			t.Errorf("after a day: %s", got)
		}
		n.assign(2)
		time.Sleep(25 * time.Hour)
		if got := n.left(); got != others+" reg/apps/blog@sha256:2 registry/x@sha256:1" {
			t.Errorf("a day after its last use: %s", got)
		}
		before := len(*saved)
		time.Sleep(10 * 24 * time.Hour)
		if got := n.left(); got != others+" reg/apps/blog@sha256:2 registry/x@sha256:1" || len(*saved) != before {
			t.Errorf("later: %s, saved %d times for nothing", got, len(*saved)-before)
		}
	})
}

// What is known of images is written down as soon as that is possible, and a disk that
// takes nothing is told of once, also when the engine was away before.
func TestAgesThatWereNotSavedAreSavedLater(t *testing.T) {
	onImageHost(t, func(n *imageHost) {
		n.have("reg/apps/blog@sha256:1")
		n.assign(2)
		r, saved := n.retain(Unused{}, always90)
		log, save := &bytes.Buffer{}, r.save
		var full atomic.Bool
		full.Store(true)
		r.log = slog.New(slog.NewTextHandler(log, nil))
		r.save = func(s Unused) error {
			if full.Load() {
				return errors.New("no space left on device")
			}
			return save(s)
		}
		n.fake.SetDown()
		defer n.background(r)()
		time.Sleep(90 * time.Minute)
		n.fake.SetUp()
		time.Sleep(3 * time.Hour)
		synctest.Wait()
		if got := strings.Count(log.String(), "no space left on device"); got != 1 {
			t.Errorf("it was said %d times:\n%s", got, log)
		}
		full.Store(false)
		time.Sleep(3 * time.Hour)
		synctest.Wait()
		if len(*saved) != 1 || len((*saved)[0].Since) != 1 {
			t.Errorf("saved: %+v", *saved)
		}
	})
}

// A disk that fills is freed at once, and no more is removed than that takes.
func TestFullDiskTakesTheLongestUnusedImagesFirst(t *testing.T) {
	onImageHost(t, func(n *imageHost) {
		n.assign(9)
		n.have(release(9).String())
		var other int64
		r, _ := n.retain(Unused{}, func() int64 { // each image takes 10 of the disk
			n.fake.Mu.Lock()
			defer n.fake.Mu.Unlock()
			return 100 - 10*int64(len(n.fake.Images)) - other
		})
		defer n.background(r)()
		for _, name := range []string{"3", "1", "2"} {
			n.have("reg/apps/blog@sha256:" + name)
			time.Sleep(2 * time.Hour)
		}
		fill := func(by int64) {
			n.fake.Mu.Lock()
			other += by
			n.fake.Mu.Unlock()
			wait.Notify(n.filled)
			time.Sleep(2 * sparesPause)
		}
		if got := n.left(); got != "reg/apps/blog@sha256:1 reg/apps/blog@sha256:2 reg/apps/blog@sha256:3 reg/apps/blog@sha256:9" {
			t.Errorf("ample: %s", got)
		}
		fill(31) // 81 of 100 are used
		if got := n.left(); got != "reg/apps/blog@sha256:1 reg/apps/blog@sha256:2 reg/apps/blog@sha256:9" {
			t.Errorf("tight: %s", got)
		}
		n.have("reg/apps/blog@sha256:4")
		fill(1)
		time.Sleep(20 * time.Minute)
		if got := n.left(); got != "reg/apps/blog@sha256:2 reg/apps/blog@sha256:4 reg/apps/blog@sha256:9" {
			t.Errorf("tight again: %s", got)
		}
		fill(50)
		if got := n.left(); got != "reg/apps/blog@sha256:9" {
			t.Errorf("full: %s", got)
		}
	})
}

// A command runs for days and nothing else needs its image: that is a use, too. What is
// assigned is one although it has no container now.
func TestContainersAndAssignmentsAreUses(t *testing.T) {
	onImageHost(t, func(n *imageHost) {
		n.have(release(1).String(), release(2).String())
		n.assign(2)
		id, err := n.fake.Create(t.Context(), engine.Spec{Cluster: "c0ffee", Assignment: enginetest.Assignment("a-1"), Image: release(1), OneOff: &engine.OneOff{Name: "x", Life: "life"}})
		if err != nil {
			t.Fatal(err)
		}
		r, _ := n.retain(Unused{}, always90)
		defer n.background(r)()
		time.Sleep(48 * time.Hour)
		if err := n.fake.Remove(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		time.Sleep(22 * time.Hour)
		if got := n.left(); got != release(1).String()+" "+release(2).String() {
			t.Errorf("after its last use: %s", got)
		}
		time.Sleep(48 * time.Hour)
		if got := n.left(); got != release(2).String() {
			t.Errorf("in the end: %s", got)
		}
	})
}

// Who wants an image that is being removed gets it anew.
func TestHoldWaitsForARemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPins()
		begun, end := make(chan struct{}), make(chan struct{})
		go func() {
			_, _ = p.remove("reg/apps/blog@sha256:1", func() (bool, error) { close(begun); <-end; return true, nil })
		}()
		<-begun
		brief, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := p.Hold(brief, release(1)); err == nil {
			t.Error("an image was held that is being removed")
		}
		close(end)
		free, err := p.Hold(t.Context(), release(1))
		if err != nil {
			t.Fatal(err)
		}
		drop := func() (bool, error) { return true, nil }
		if gone, _ := p.remove("reg/apps/blog@sha256:1", drop); gone {
			t.Error("an image was removed that somebody holds")
		}
		if other, _ := p.remove("reg/apps/blog@sha256:2", drop); !other {
			t.Error("another image was not removed")
		}
		_ = p.news()
		free()
		if got := slices.Collect(maps.Keys(p.news())); len(got) != 1 {
			t.Errorf("news: %v", got)
		}
		if gone, _ := p.remove("reg/apps/blog@sha256:1", drop); !gone || len(p.news()) != 0 {
			t.Error("an image that nobody holds any more was not removed")
		}
	})
}

func TestSparesAreOfThisHostsMirrorsOnly(t *testing.T) {
	now := time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC)
	old := now.Add(-time.Hour)
	names := []string{"127.0.0.1:1/apps/a@sha256:1", "127.0.0.1:1/apps/b@sha256:1", "127.0.0.1:2/apps/a@sha256:1", "127.0.0.1:22/apps/a@sha256:1", "example.com/apps/a@sha256:1"}
	s := Unused{Mirrors: []string{"127.0.0.1:1", "127.0.0.1:3"}, Since: map[string]time.Time{names[0]: old, "127.0.0.1:1/apps/gone@sha256:1": old}}
	got := s.after("127.0.0.1:2", names, map[string]bool{names[1]: true}, now)
	want := Unused{Mirrors: []string{"127.0.0.1:1", "127.0.0.1:2"}, Since: map[string]time.Time{names[0]: old, names[2]: now}}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
	if again := got.after("127.0.0.1:2", names, map[string]bool{names[1]: true}, now.Add(time.Hour)); !again.equal(got) {
		t.Errorf("a second look: %+v", again)
	}
	if back := got.after("127.0.0.1:2", names, nil, old); !back.Since[names[2]].Equal(old) { // the clock was set back
		t.Errorf("an age from the future: %+v", back)
	}
}

// imageHost is a host with a fake engine, in fake time.
type imageHost struct {
	t        *testing.T
	fake     *enginetest.Fake
	filled   chan struct{}
	assigned atomic.Pointer[[]int] // releases
}

func onImageHost(t *testing.T, f func(n *imageHost)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := &imageHost{t: t, fake: enginetest.New(), filled: make(chan struct{}, 1)}
		n.have("sha256:present")
		f(n)
	})
}

func (n *imageHost) assign(releases ...int) { n.assigned.Store(&releases) }

func (n *imageHost) assignedImages() (refs []engine.ImageRef) {
	for _, r := range *n.assigned.Load() {
		refs = append(refs, release(r))
	}
	return refs
}
