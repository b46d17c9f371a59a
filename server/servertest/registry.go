package servertest

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"

	"paas/cluster"
	"paas/server/deploy/imageupdates"
)

// StubRegistry has the image web:1.0.0, a new major version, and the patches that a test publishes. Those with an odd number
// crash.
type StubRegistry struct {
	mu      sync.Mutex
	Patches []int
	// Moves counts how often the tags have moved, and Requests how often a repository was opened.
	Moves, Requests int
	Failure         error
}

// With runs f with the lock that guards the fields.
func (r *StubRegistry) With(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *StubRegistry) open(context.Context, *cluster.App, string) (_ imageupdates.Repository, err error) {
	r.With(func() { r.Requests++; err = r.Failure })
	return r, err
}

func (r *StubRegistry) Tags(context.Context) ([]string, error) {
	tags := []string{"1.0.0", "2.0.0", "latest"}
	r.With(func() {
		for _, n := range r.Patches {
			tags = append(tags, fmt.Sprint("1.0.", n))
		}
	})
	return tags, nil
}

func (r *StubRegistry) Digest(_ context.Context, tag string) (digest string, _ error) {
	r.With(func() { digest = StubDigest(tag, r.Moves) })
	return digest, nil
}

// StubDigest returns the digest of a tag after it has moved a number of times.
func StubDigest(tag string, moves int) string {
	return fmt.Sprintf("sha256:%x", sha256.Sum256(fmt.Append(nil, tag, moves)))
}

// StubPull returns the Procfile and the digest of an image of StubRegistry, or false for another image. A tag has its first
// digest.
func StubPull(ref string) (procfile, digest string, ok bool) {
	v, _ := cluster.ParseImageVersion(ref)
	if !strings.HasPrefix(ref, "web:") || len(v.Numbers) != 3 {
		return "", "", false
	}
	_, tag := cluster.SplitImage(ref)
	_, digest, _ = strings.Cut(ref, "@")
	return Pick([]string{"web: ok\n", "web: crash 3\n"}, v.Numbers[2]), cmp.Or(digest, StubDigest(tag, 0)), true
}
