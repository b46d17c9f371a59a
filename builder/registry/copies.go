package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/internal/wait"
)

// Sources are the registries of other servers.
type Sources interface {
	// Fetch calls take with content from a server that has it, and again with the next
	// one's if that was broken off or false. body ends with io.EOF only if it was whole
	// and true. An error of KindNotFound says that no server has it.
	Fetch(ctx context.Context, c cluster.Content, take func(body io.Reader, size int64) error) error
}

// noSources is a registry alone.
type noSources struct{}

func (noSources) Fetch(_ context.Context, c cluster.Content, _ func(io.Reader, int64) error) error {
	return cluster.NotFound("image_content", "no other server to fetch %s from", c)
}

// copyStreams is how many blobs of an image come in at once.
const copyStreams = 4

// copyImage fetches what is missing of an image, and last its manifest: an image that
// is listed is whole.
func (r *Registry) copyImage(ctx context.Context, from Sources, image cluster.Image) error {
	if err := r.gate.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("wait for the registry: %w", err)
	}
	defer r.gate.Release(1)
	return r.copyManifest(ctx, from, image.Manifest())
}

// copyManifest fetches a manifest with all that it names.
func (r *Registry) copyManifest(ctx context.Context, from Sources, c cluster.Content) error {
	if !valid(c) {
		return cluster.NotFound("image_content", "invalid image name %.300q", c)
	}
	data, err := r.contents.read(c)
	if errors.Is(err, fs.ErrNotExist) {
		data, err = fetchManifest(ctx, from, c)
	}
	if err != nil {
		return err
	}
	refs, err := parseReferences(c.Repository, data)
	if err != nil {
		return fmt.Errorf("read manifest %s: %w", c, err)
	}
	if err := r.copyReferences(ctx, from, refs); err != nil {
		return err
	}
	if !r.hasReferences(ctx, refs) {
		return cmp.Or[error](ctx.Err(), cluster.NotFound("image_content", "no server has an image of the list %s", c))
	}
	return r.contents.put(c, data)
}

func fetchManifest(ctx context.Context, from Sources, c cluster.Content) (data []byte, err error) {
	err = from.Fetch(ctx, c, func(body io.Reader, size int64) error {
		if size > cluster.MaxManifestBytes {
			return fmt.Errorf("manifest %s has %d bytes", c, size)
		}
		data, err = io.ReadAll(body)
		return err
	})
	return data, err
}

// copyReferences fetches what a manifest names. Of the images in a list only those
// that the others have: a registry holds one platform's.
func (r *Registry) copyReferences(ctx context.Context, from Sources, refs []reference) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(copyStreams)
	for _, ref := range refs {
		g.Go(func() error {
			if ref.Kind == cluster.ContentManifest {
				if err := r.copyManifest(ctx, from, ref.Content); cluster.KindOf(err) != cluster.KindNotFound {
					return err
				}
				return nil
			}
			return r.copyBlob(ctx, from, ref.Content, ref.sizeBytes)
		})
	}
	return g.Wait()
}

// copyBlob fetches a blob unless it is here. size is what its manifest says, -1 if that
// is not known.
func (r *Registry) copyBlob(ctx context.Context, from Sources, c cluster.Content, size int64) error {
	if r.contents.whole(c, size) {
		// It is another repository's, or this one's: layers are shared between apps.
		return r.contents.link(c)
	}
	return from.Fetch(ctx, c, func(body io.Reader, has int64) error {
		if size >= 0 && has != size {
			return fmt.Errorf("%s has %d bytes instead of %d", c, has, size)
		}
		if err := r.contents.write(c, body, has); err != nil {
			return fmt.Errorf("store %s: %w", c, err)
		}
		return r.contents.link(c)
	})
}

// flight is an image on its way here.
type flight struct {
	image cluster.Image
	done  chan struct{} // closed when it ended
	err   error         // readable once done is closed
}

// Ensure makes sure that the registry holds an image: it fetches what is missing from
// other servers, and keeps the image for GracePeriod even if nobody else names it. It
// works while Run does; when ctx ends the copy goes on.
func (r *Registry) Ensure(ctx context.Context, image cluster.Image) error {
	if r.Has(ctx, image) {
		r.Touch(image)
		return nil
	}
	f, begun := r.join(image)
	if begun {
		select {
		case r.flights <- f:
		case <-ctx.Done():
			r.land(f, ctx.Err())
		}
	}
	select {
	case <-f.done:
		return f.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pull fetches what this host's engine asks for: the whole image behind a manifest, a
// blob that was lost.
func (r *Registry) pull(ctx context.Context, c cluster.Content) error {
	if c.Kind == cluster.ContentManifest {
		return r.Ensure(ctx, cluster.Image{Repository: c.Repository, Digest: c.Digest})
	}
	if err := r.gate.Acquire(ctx, 1); err != nil {
		return err
	}
	defer r.gate.Release(1)
	return r.copyBlob(ctx, r.sources, c, -1)
}

// rotten is told what the registry dropped; it is fetched again.
func (r *Registry) rotten(c cluster.Content, err error) {
	r.logger.Warn("dropped corrupt image content; fetching it again from another server", "content", c.String(), "err", err)
	wait.Notify(r.wanting)
}

// join returns the image's flight, and whether it has to be begun.
func (r *Registry) join(image cluster.Image) (f *flight, begun bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := KeyOf(image)
	if f := r.flying[key]; f != nil {
		return f, false
	}
	f = &flight{image: image, done: make(chan struct{})}
	r.flying[key] = f
	return f, true
}

// land ends a flight.
func (r *Registry) land(f *flight, err error) {
	r.mu.Lock()
	delete(r.flying, KeyOf(f.image))
	r.mu.Unlock()
	f.err = err
	close(f.done)
}

// Touch keeps an image for a while.
func (r *Registry) Touch(image cluster.Image) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fresh[KeyOf(image)] = time.Now()
}

// flyAll runs flights until ctx ends.
func (r *Registry) flyAll(ctx context.Context) {
	var g errgroup.Group
	defer func() { _ = g.Wait() }() // they say it to who waits for them
	for {
		select {
		case f := <-r.flights:
			g.Go(func() error {
				r.Touch(f.image) // a collection may come before its first byte
				err := r.copyImage(ctx, r.sources, f.image)
				if err == nil {
					r.Touch(f.image)
					r.logger.Info("image copied", "repository", f.image.Repository, "digest", f.image.Digest)
				}
				r.land(f, err)
				return nil
			})
		case <-ctx.Done():
			return
		}
	}
}

const (
	// catchUps is how many images are copied at once that nobody waits for.
	catchUps = 2
	// catchUpFirst is the first pause after images could not be copied; it doubles up to
	// catchUpMost.
	catchUpFirst = time.Second
	catchUpMost  = 5 * time.Minute
)

// catchUp copies what is to be kept and is not here, whenever that may have changed.
func (r *Registry) catchUp(ctx context.Context) {
	backoff := wait.Backoff{First: catchUpFirst, Limit: catchUpMost}
	var retry <-chan time.Time
	for {
		err := r.fill(ctx)
		if err != nil && ctx.Err() == nil && retry == nil {
			r.logger.Warn("release images are missing on this server, retrying", "err", err)
		}
		retry = backoff.After(err != nil)
		select {
		case <-r.wanting:
		case <-retry:
		case <-time.After(time.Hour):
		case <-ctx.Done():
			return
		}
	}
}

// fill copies every image to be kept that is not here.
func (r *Registry) fill(ctx context.Context) error {
	images := r.lacking(ctx)
	errs := make([]error, len(images))
	var g errgroup.Group
	g.SetLimit(catchUps)
	for i, image := range images {
		g.Go(func() error {
			if err := r.Ensure(ctx, image); err != nil {
				errs[i] = fmt.Errorf("image %s@%.19s: %w", image.Repository, image.Digest, err)
			}
			return nil // the others are copied all the same
		})
	}
	return errors.Join(append(errs, g.Wait())...)
}

// lacking are the images to be kept that are not here.
func (r *Registry) lacking(ctx context.Context) []cluster.Image {
	return slices.DeleteFunc(r.held(), func(i cluster.Image) bool { return r.Has(ctx, i) })
}

// held are the images to be kept, in a fixed order.
func (r *Registry) held() []cluster.Image {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []cluster.Image
	for k := range r.keep {
		if k.Repository != "" { // one that only some engine has
			all = append(all, cluster.Image{Repository: k.Repository, Digest: k.Digest})
		}
	}
	slices.SortFunc(all, func(x, y cluster.Image) int {
		return strings.Compare(x.Repository+x.Digest, y.Repository+y.Digest)
	})
	return all
}
