package builder

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"paas/builder/cachekey"
	"paas/cluster"
)

// cacheSpaceArg is the build argument that BuildKit puts in front of the names of
// all cache mounts of a build.
const cacheSpaceArg = "BUILDKIT_CACHE_MOUNT_NS"

// cacheSpace keeps an app's cache mounts apart from everybody else's: whoever can
// write into a compiler's cache writes into what is compiled next. A Dockerfile
// may name any mount, with ".." in it too, so the space must not be guessable.
func cacheSpace(secret cluster.Redacted, app cluster.AppKey) string {
	m := hmac.New(sha256.New, []byte(secret.Reveal()))
	m.Write([]byte("cache mounts of " + string(app)))
	return hex.EncodeToString(m.Sum(nil)[:16])
}

// cacheKey returns a value that is equal for the builds of a scope, and that only the servers can compute. Keys for
// different purposes reveal nothing about each other.
func (j *job) cacheKey(purpose string, scope cachekey.Scope) string {
	var config buildConfig
	if scope == cachekey.Config {
		config = j.config()
	}
	m := hmac.New(sha256.New, []byte(cmp.Or(j.b.config.CacheSecret, j.b.Endpoint().Password).Reveal()))
	m.Write([]byte(purpose + " of " + string(j.req.Key)))
	return config.version(cluster.Redacted(m.Sum(nil)))
}

// isolate keeps BuildKit from sharing the layers of the steps that can see a secret; see DESIGN.md.
func (j *job) isolate(ctx context.Context, s *buildSpec) {
	build, scope := cachekey.Build{Dockerfile: s.source, Args: s.args, Triggers: j.triggers}, cachekey.Shared
	switch {
	case s.source == nil:
	case s.context.Syncable() && j.b.engine.keysMounts(ctx):
		var marked []byte
		marked, scope = build.Mark(func(scope cachekey.Scope) string {
			key := j.cacheKey("steps", scope)
			j.masker.Add(key)
			return key
		})
		if marked != nil {
			s.apart = marked // in the context, COPY would put the keys into the image
		}
	default:
		scope = build.Scope()
	}
	// Extra host names are part of every step's cache key, and a Dockerfile cannot set them. Even shared steps get one,
	// which separates them from the layers of older versions of paas and of docker build.
	name := "shared"
	if scope != cachekey.Shared {
		name = j.cacheKey("builds", scope)
	}
	s.hosts = append(slices.Clip(s.hosts), name+".cache.paas.invalid:127.0.0.2")
}
