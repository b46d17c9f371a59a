package builder

import (
	"context"
	"slices"
	"strings"
	"time"

	"paas/builder/registry"
	"paas/cluster"
	"paas/internal/wait"
)

// Retain is Hold, and drops all other images from the registry and from the engine, but
// for those built, copied or pulled in the last quarter of an hour. It waits for pushes
// to end and keeps new ones waiting. Run comes back for what was fresh or in use
// by a container, and when Retain fails.
func (b *Builder) Retain(ctx context.Context, keep map[cluster.Image]bool) error {
	b.Hold(keep)
	err := b.collect(ctx)
	if err != nil {
		wait.Notify(b.dirty)
	}
	return err
}

// Trim is Retain with what it was last told, and drops as well what pushes left
// unfinished: for a disk that fills.
func (b *Builder) Trim(ctx context.Context) error {
	return b.pass(ctx, b.registry.Trim)
}

// collect is one pass over registry and engine.
func (b *Builder) collect(ctx context.Context) error { return b.pass(ctx, b.registry.Drop) }

// pass drops from the registry, then from the engine.
func (b *Builder) pass(ctx context.Context, drop func(context.Context, map[registry.Key]bool) (int, error)) error {
	end, err := b.registry.BeginCollection(ctx)
	if err != nil {
		return err
	}
	defer end()
	keep := b.registry.Kept(time.Now()) // only now: a push that just ended counts
	if keep == nil {
		return nil
	}
	dropped, err := drop(ctx, keep)
	if err != nil {
		return err
	}
	removed, used, err := b.removeImages(ctx, keep)
	b.mu.Lock()
	b.later = used > 0 || b.registry.HasFresh()
	b.mu.Unlock()
	if dropped+removed > 0 {
		b.logger.Info("images removed", "registry", dropped, "engine", removed)
	}
	return err
}

// removeImages drops this cluster's images from the engine, but for what is kept
// and the static sites' base. It returns how many went and how many are in use.
func (b *Builder) removeImages(ctx context.Context, keep map[registry.Key]bool) (removed, used int, err error) {
	if _, err := b.engine.negotiate(ctx); err != nil {
		return 0, 0, err
	}
	busy := b.active.Load() > 0
	images, err := b.engine.images(ctx, b.config.Cluster, b.names())
	if err != nil {
		return 0, 0, err
	}
	base := b.staticBase()
	for _, i := range images {
		if slices.Contains(i.Refs, base) || b.building(i, busy) || b.keeps(ctx, i, keep) || b.cachesFor(i, keep) {
			continue
		}
		gone, err := b.engine.removeAll(ctx, i, b.names())
		if err != nil {
			return removed, used, err
		}
		if gone {
			removed++
		} else {
			used++
		}
	}
	return removed, used, nil
}

// building reports whether the image may be that of a build under way: it bears a passing
// name, or none yet. busy says that there was such a build when the image was listed.
func (b *Builder) building(i ownedImage, busy bool) bool {
	if !busy && b.active.Load() == 0 {
		return false
	}
	return len(i.Refs) == 0 || slices.ContainsFunc(i.Refs, func(r string) bool { return strings.Contains(r, passingTag) })
}

// keeps reports whether one of the image's names stands for a kept one. A tag stands
// for what the registry has under it: of an image for several platforms the engine
// reports a digest that the registry never had.
func (b *Builder) keeps(ctx context.Context, i ownedImage, keep map[registry.Key]bool) bool {
	for _, ref := range i.Refs {
		name, mine := strings.CutPrefix(ref, b.Endpoint().Address+"/")
		if !mine {
			continue
		}
		name, d, byDigest := strings.Cut(name, "@")
		if !byDigest {
			repository, tag, _ := strings.Cut(name, ":")
			found, err := b.registry.Tagged(ctx, repository, tag)
			if err != nil {
				return true // it may be kept; the next collection asks again
			}
			name, d = repository, found
		}
		if keep[registry.Key{Repository: name, Digest: d}] {
			return true
		}
	}
	return false
}

// cachesFor reports whether the image is a stage of an app of which something is kept.
func (b *Builder) cachesFor(i ownedImage, keep map[registry.Key]bool) bool {
	for _, ref := range i.Refs {
		tag, stage := strings.CutPrefix(ref, stagesRepository(b.config.Cluster)+":")
		app, _, _ := strings.Cut(tag, ".")
		for k := range keep {
			if stage && k.Repository == repositoryOf(cluster.AppKey(app)) {
				return true
			}
		}
	}
	return false
}

// names are the beginnings of every image name that this cluster gives.
func (b *Builder) names() []string {
	return []string{b.Endpoint().Address + "/", namesOf(b.config.Cluster)}
}

// removeAll takes an image's names of ours away; the last one takes the image
// along. Names that others gave it stay, and the image with them.
func (e *engine) removeAll(ctx context.Context, i ownedImage, names []string) (bool, error) {
	ours := startsWith(names)
	refs := []string{i.ID}
	if len(i.Refs) > 0 {
		refs = slices.DeleteFunc(slices.Clone(i.Refs), func(r string) bool { return !ours(r) })
	}
	gone := false
	for _, ref := range refs {
		ok, err := e.remove(ctx, ref)
		if err != nil {
			return gone, err
		}
		gone = gone || ok
	}
	return gone, nil
}

// Purge removes every image that a cluster's builder made in the engine: those
// with the cluster's label and those named after its registry. Images that bear
// a name somebody else gave keep that name.
func Purge(ctx context.Context, id cluster.ClusterID, address string) error {
	if id == "" {
		return cluster.Invalid("cluster", "cannot purge images without a cluster ID")
	}
	e, err := newEngine()
	if err != nil {
		return err
	}
	defer e.client().Close()
	names := []string{namesOf(id)}
	if address != "" {
		names = append(names, address+"/")
	}
	images, err := e.images(ctx, id, names)
	if err != nil {
		return err
	}
	// Images are built on each other: those that others stand on go last.
	var left []string
	for range 3 {
		left = nil
		for _, i := range images {
			if gone, err := e.removeAll(ctx, i, names); err != nil {
				return err
			} else if !gone {
				left = append(left, i.ID)
			}
		}
		if left == nil {
			return nil
		}
		if images, err = e.images(ctx, id, names); err != nil {
			return err
		}
	}
	if len(images) == 0 {
		return nil
	}
	return cluster.Conflict("images", "%d images could not be removed", len(images)).Because("containers still use them").
		WithHint("stop the containers first, then try again")
}
