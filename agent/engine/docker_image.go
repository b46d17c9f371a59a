package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/registry"
)

// pullStallTimeout limits how long a pull may make no progress. Docker retries a layer for 30 seconds, and a slow disk
// may take longer to unpack a large one.
const pullStallTimeout = 5 * time.Minute

func (d *Docker) Fetch(ctx context.Context, ref ImageRef, progress func()) error {
	if has, err := d.Has(ctx, ref); has || err != nil {
		return err
	}
	if ref.Image.Repository == "" {
		return fmt.Errorf("%w: %s", ErrNoImage, ref)
	}
	auth, err := registry.EncodeAuthConfig(registry.AuthConfig{Username: ref.Registry.Username,
		Password: ref.Registry.Password.Reveal(), ServerAddress: ref.Registry.Address})
	if err != nil {
		return fmt.Errorf("encode registry credentials: %w", err)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(pullStallTimeout, func() { cancel(errNoProgress) })
	defer silence.Stop()
	body, err := d.client().ImagePull(ctx, ref.String(), image.PullOptions{RegistryAuth: auth})
	if err != nil {
		return stallOr(ctx, pullError(err.Error(), d.engineError(err)))
	}
	defer func() { _ = body.Close() }() // nothing more is read
	return stallOr(ctx, followPull(body, func() {
		silence.Reset(pullStallTimeout)
		progress()
	}))
}

// errNoProgress ends a pull that hangs.
var errNoProgress = errors.New("the image pull made no progress for 5 minutes")

// stallOr returns errNoProgress if the pull failed because it stalled, and otherwise err.
func stallOr(ctx context.Context, err error) error {
	if err != nil && errors.Is(context.Cause(ctx), errNoProgress) {
		return errNoProgress
	}
	return err
}

func (d *Docker) Names(ctx context.Context) ([]string, error) {
	if err := d.negotiate(ctx); err != nil {
		return nil, err
	}
	all, err := d.client().ImageList(ctx, image.ListOptions{Filters: d.own()})
	if err != nil {
		return nil, d.engineError(err)
	}
	var out []string
	for _, s := range all {
		out = append(out, digestNames(s)...)
	}
	return out, nil
}

// digestNames returns the name@digest references of an image, which pulls create. The containerd image store lists them
// among the tags, and only one among the digests.
func digestNames(s image.Summary) []string {
	var out []string
	for _, name := range slices.Concat(s.RepoDigests, s.RepoTags) {
		if strings.Contains(name, "@") && !strings.HasPrefix(name, "<none>") && !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	return out
}

func (d *Docker) Drop(ctx context.Context, name string) (bool, error) {
	if err := d.negotiate(ctx); err != nil {
		return false, err
	}
	_, err := d.client().ImageRemove(ctx, name, image.RemoveOptions{PruneChildren: true})
	switch {
	case err == nil, cerrdefs.IsNotFound(err):
		return true, nil
	case cerrdefs.IsConflict(err):
		return false, nil
	}
	return false, d.engineError(err)
}

// followPull reads Docker's pull messages to their end, and calls progress when a layer gains bytes or changes its
// status. Docker also repeats messages while nothing arrives.
func followPull(said io.Reader, progress func()) error {
	type step struct {
		ID, Status     string
		ProgressDetail struct{ Current int64 }
		Error          string
	}
	layers := map[string]step{}
	for dec := json.NewDecoder(said); ; {
		var now step
		err := dec.Decode(&now)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return engineError(err)
		case now.Error != "":
			return pullError(now.Error, errors.New(now.Error))
		}
		if layers[now.ID] != now && !strings.HasPrefix(now.Status, "Retrying") {
			layers[now.ID] = now
			progress()
		}
	}
}

// pullError wraps err in ErrNoImage if the registry does not have the image. Docker has no error type for that, so it
// matches the registry's messages, which the distribution specification fixes ("manifest unknown", "name unknown").
func pullError(text string, err error) error {
	if cerrdefs.IsNotFound(err) || strings.Contains(text, "manifest unknown") || strings.Contains(text, "name unknown") ||
		strings.Contains(text, "repository name not known") {
		return fmt.Errorf("%w: %w", ErrNoImage, err)
	}
	return err
}
