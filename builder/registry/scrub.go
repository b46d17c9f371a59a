package registry

import (
	"context"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

const (
	// scrubEvery is how often a registry reads all that it holds. A copy that rots
	// while nobody reads it would be missed only when it is the last one.
	scrubEvery = 24 * time.Hour
	// scrubAgain is how soon it comes back to images whose manifests were missing.
	scrubAgain = 10 * time.Second
	// scrubShare is how many times as long as a read the pause after it is: the disk is
	// the apps'.
	scrubShare = 4
)

// scrub reads what is to be kept, slowly, when the builder has learned what that is
// and then once a day. What is damaged is dropped by that, and copied again.
func (r *Registry) scrub(ctx context.Context) {
	if !wait.For(ctx, r.told) {
		return
	}
	for {
		again := scrubEvery
		for _, image := range r.held() {
			parts := r.parts(image.Manifest())
			if len(parts) == 0 {
				again = scrubAgain // its manifest is about to be copied, the rest was not read
			}
			for _, c := range parts {
				began := time.Now()
				_ = r.contents.check(c) // who has to know is told by rotten
				if wait.Sleep(ctx, scrubShare*time.Since(began)) != nil {
					return
				}
			}
		}
		if wait.Sleep(ctx, again) != nil {
			return
		}
	}
}

// parts are a manifest and all that it names.
func (r *Registry) parts(c cluster.Content) []cluster.Content {
	refs, err := r.contents.references(c)
	if err != nil {
		return nil // catchUp is about to fetch it
	}
	all := []cluster.Content{c}
	for _, ref := range refs {
		if ref.Kind == cluster.ContentManifest {
			all = append(all, r.parts(ref.Content)...)
		} else {
			all = append(all, ref.Content)
		}
	}
	return all
}
