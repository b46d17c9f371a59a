package builder

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/distribution/reference"
	"github.com/docker/docker/api/types/versions"
	"github.com/docker/docker/client"

	"paas/cluster"
	"paas/internal/docker"
)

// originAPI is the first API version that reports the origin of an image in containerd's store.
const originAPI = "1.53"

// origin holds the engine's record of where an image came from.
type origin struct {
	RepoDigests []string
	// Descriptor is set only by containerd's store.
	Descriptor *struct{}
	Identity   struct {
		Pull  []struct{ Repository string } // includes the registry, even "docker.io"
		Build []struct{}                    // by this engine
	}
}

// originOf returns the engine's record of an image. told is false if the engine is too old to fill in Identity.
func (e *engine) originOf(ctx context.Context, ref string) (o origin, told bool, err error) {
	api := e.negotiated.Load().api
	c, err := docker.Connect()
	if err != nil {
		return o, false, err
	}
	defer c.Close() // idle connections only
	told = api != "" && !versions.LessThan(api, originAPI)
	if told { // originAPI is newer than the client library, which would never negotiate it
		if err := client.WithVersion(originAPI)(c); err != nil {
			return o, false, fmt.Errorf("get the origin of image %s: %w", ref, err)
		}
	}
	var response bytes.Buffer
	if _, err := c.ImageInspect(ctx, ref, client.ImageInspectWithRawResponse(&response)); err != nil {
		return o, false, unreachable("inspect image "+ref, err)
	}
	if err := json.Unmarshal(response.Bytes(), &o); err != nil {
		return o, false, fmt.Errorf("read the origin of image %s: %w", ref, err)
	}
	return o, told, nil
}

// registryPortRE matches the host and port of a reference. containerd records only the host.
var registryPortRE = cluster.Pattern(`^([^/]+):[0-9]+/`)

// matches reports whether the image came from the repository of ref. In containerd's store even a local name has a
// digest, so digests are used there only if the engine is too old to report the origin.
func (o origin) matches(ref string, told bool) bool {
	from := o.RepoDigests
	if o.Descriptor != nil && told {
		from = nil
		for _, p := range o.Identity.Pull {
			from = append(from, p.Repository)
		}
		if bare := registryPortRE().ReplaceAllString(ref, "$1/"); slices.Contains(from, repositoryName(bare)) {
			return true
		}
	}
	return slices.ContainsFunc(from, func(r string) bool { return sameRepository(r, ref) })
}

// digestIn returns the digest for the repository of ref in an engine's RepoDigests, or "".
func digestIn(list []string, ref string) string {
	for _, r := range list {
		if _, digest, ok := strings.Cut(r, "@"); ok && sameRepository(r, ref) {
			return digest
		}
	}
	return ""
}

// sameRepository reports whether two references are equal, ignoring tags and digests.
func sameRepository(a, b string) bool {
	x, err := reference.ParseNormalizedNamed(a)
	if err != nil {
		return false
	}
	y, err := reference.ParseNormalizedNamed(b)
	return err == nil && x.Name() == y.Name()
}
