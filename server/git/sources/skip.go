package sources

import (
	"context"
	"strings"

	"paas/cluster"
)

// maxMarked limits the search for a commit without a skip marker.
const maxMarked = 20

var (
	markerRE = cluster.Pattern(`(?i)\[(skip (ci|deploy)|(ci|deploy) skip)\]`)
	parentRE = cluster.Pattern(`(?m)^parent ([0-9a-f]+)$`)
)

// marker returns the skip marker in a commit's message, and its first parent. Each is "" if there is none.
func (r *Remote) marker(ctx context.Context, commit string) (marker, parent string, err error) {
	err = r.cache.with(ctx, r.endpoint, "", commit, func(c *clone) error {
		text, err := c.smallObject(ctx, commit) // git log hides the parents of a shallow commit
		header, message, _ := strings.Cut(text, "\n\n")
		if m := parentRE().FindStringSubmatch(header); m != nil {
			parent = m[1]
		}
		marker = markerRE().FindString(message)
		return err
	})
	return marker, parent, err
}

// skipMarked reports whether c has a skip marker, and then skips it. It first handles the commit that c follows, which
// would otherwise be lost when a release bot commits before the next poll, or while CI runs.
func (f *follower) skipMarked(ctx context.Context, o *owner, remote *Remote, c cluster.SourceCommit) (bool, error) {
	if f.isNew(o) && len(o.Source.After) == 0 { // a new app needs a release, but CI may not run for c
		return false, nil
	}
	marker, parent, err := remote.marker(ctx, c.Commit)
	if err != nil || marker == "" {
		return false, err
	}
	earlier, err := f.newestUnmarked(ctx, o, remote, parent)
	if err != nil {
		return true, err
	}
	if earlier != "" {
		err := f.handle(ctx, remote, "", earlier)
		if o = f.owner(); err != nil || o == nil || !f.handled(o, earlier) {
			return true, err
		}
	}
	return true, f.record(ctx, c, cluster.CommitSkipped, "its message contains "+marker)
}

// newestUnmarked returns commit or its nearest ancestor without a marker, or "" if it reaches a handled commit first.
func (f *follower) newestUnmarked(ctx context.Context, o *owner, remote *Remote, commit string) (string, error) {
	for n := 0; n < maxMarked && commit != "" && !f.handled(o, commit); n++ {
		marker, parent, err := remote.marker(ctx, commit)
		if hasCode(err, codeRef) { // the server sends only the heads of branches
			break
		}
		if err != nil || marker == "" {
			return commit, err
		}
		commit = parent
	}
	return "", nil
}

// handled reports whether a commit has a result, or was built before.
func (f *follower) handled(o *owner, commit string) bool {
	if last := o.Source.Last; last != nil && last.Commit == commit {
		return last.State.Ended()
	}
	if o.app == nil {
		return false
	}
	for b := range f.Store.State().Builds(o.App) {
		if b.Commit == commit {
			return true
		}
	}
	return false
}

// isNew reports whether nothing of an app or a project has been deployed.
func (f *follower) isNew(o *owner) bool {
	if o.app != nil {
		return o.app.Current == 0
	}
	return len(f.Store.State().Members(o.Project)) == 0
}
