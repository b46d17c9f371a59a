package builder

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/api/types/versions"
	"github.com/docker/docker/client"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"paas/builder/detect"
	"paas/cluster"
)

// prebuilt takes an image that the engine has or can pull.
func (j *job) prebuilt(ctx context.Context, ref string) (*Result, error) {
	if err := cluster.ValidateImageRef(ref); err != nil {
		return nil, err
	}
	if err := j.refuseOtherAppsImage(ref); err != nil {
		return nil, err
	}
	began := time.Now()
	if _, err := j.b.engine.negotiate(ctx); err != nil {
		return nil, err
	}
	facts, err := j.fetchPrebuilt(ctx, ref)
	for _, arch := range j.req.Archs {
		if pullFailedWith(err, pullNoPlatform) && arch != runtime.GOARCH {
			facts, err = j.pullVariant(ctx, ref, arch)
		}
	}
	if err != nil {
		return nil, err
	}
	if j.ofAnother(facts) {
		return nil, detect.NotYours(ref)
	}
	if err := j.recordBases(ctx, ref); err != nil {
		return nil, err
	}
	j.phases["build"] = time.Since(began)
	res, err := j.finish(ctx, facts)
	if err != nil {
		return nil, err
	}
	res.Variants, err = j.variants(ctx, ref, facts)
	return res, err
}

// fetchPrebuilt returns the image that ref names now. A tag may have moved, so its registry is asked each time. The
// engine's copy is used if it was built or loaded here. It is used with a warning if the registry is unreachable or
// lacks the tag, or if an operator pulled it by hand and the app has no login. With AcceptStale, it is also used after a
// rate limit or a rejected login, and a registry that was recently unreachable is not asked. A digest is not pulled again.
func (j *job) fetchPrebuilt(ctx context.Context, ref string) (detect.ImageFacts, error) {
	local, err := j.localImage(ctx, ref)
	if err != nil || local.ID == "" {
		return j.pullMissing(ctx, ref, err)
	}
	if pulled, err := j.b.pulled(ctx, ref, local); err != nil || !pulled || strings.Contains(ref, "@") {
		return local, err
	}
	if last := j.b.recentPullError(ref, time.Now(), j.req.Renew); j.req.AcceptStale && pullFailedWith(last, pullUnreachable) {
		j.warnStale(ref, last)
		return local, nil
	}
	facts, err := j.pull(ctx, ref, "", local.ID)
	byHand := j.loginFor(ref) == (Login{}) && pullFailedWith(err, pullDenied)
	if byHand || pullFailedWith(err, pullUnreachable, pullNotFound) || j.req.AcceptStale && pullFailedWith(err, pullRateLimited, pullDenied) {
		j.warnStale(ref, err)
		return local, nil
	}
	return facts, err
}

// variants stores ref for the other architectures of the request, if it came from a registry that has them.
func (j *job) variants(ctx context.Context, ref string, first detect.ImageFacts) (all []cluster.Image, err error) {
	archs := slices.DeleteFunc(slices.Clone(j.req.Archs), func(arch string) bool { return arch == first.Arch })
	if len(archs) == 0 {
		return nil, nil
	}
	if pulled, err := j.b.pulled(ctx, ref, first); err != nil || !pulled {
		return nil, err
	}
	defer j.freeDigest(ctx, ref)
	for _, arch := range archs {
		facts, err := j.pullVariant(ctx, ref, arch)
		j.restoreTag(ctx, ref, first)
		if pullFailedWith(err, pullNoPlatform) {
			continue // the server names the nodes that cannot run the image
		}
		if why, failed := errors.AsType[*pullError](err); failed {
			j.warn(fmt.Sprintf("cannot pull %s for %s: %s", ref, arch, why))
			continue
		}
		if err != nil {
			return nil, err
		}
		image, err := j.store(ctx, facts)
		if err != nil {
			return nil, err
		}
		all = append(all, image)
	}
	return all, nil
}

// pullVariant pulls ref for an architecture that may not be the engine's.
func (j *job) pullVariant(ctx context.Context, ref, arch string) (detect.ImageFacts, error) {
	e := j.b.engine
	j.freeDigest(ctx, ref)
	facts, err := j.pull(ctx, ref, arch, "")
	if err != nil || facts.Arch == arch {
		return facts, err
	}
	if platform := e.foreignPlatform(arch); platform != nil { // containerd's store has all platforms under one ID
		variant, ok, err := e.facts(ctx, ref, client.ImageInspectWithPlatform(platform))
		if ok && err == nil && variant.Arch == arch {
			variant.ID = facts.ID
			return variant, nil
		}
	}
	return facts, j.pullFailed(ref, &pullError{failure: pullNoPlatform, text: "it is only for " + facts.Arch})
}

// restoreTag makes a tag name its first image again, so that no other build starts from another architecture.
func (j *job) restoreTag(ctx context.Context, ref string, first detect.ImageFacts) {
	if strings.Contains(ref, "@") {
		return
	}
	if err := j.b.engine.tag(context.WithoutCancel(ctx), first.ID, ref); err != nil {
		j.b.logger.Warn("image tag not restored", "image", ref, "err", err)
	}
}

// freeDigest removes a name with a digest from the classic image store, which has only one platform under it.
// containerd's store has them all, under the digest as their ID.
func (j *job) freeDigest(ctx context.Context, ref string) {
	if !strings.Contains(ref, "@") {
		return
	}
	if facts, ok, _ := j.b.engine.facts(ctx, ref); ok && !strings.HasSuffix(ref, facts.ID) { // the next pull reports an error
		j.untag(ctx, ref)
	}
}

// platformAPI is the first API version that can inspect and push one platform of an image.
const platformAPI = "1.49"

// foreignPlatform returns the platform that selects arch in requests to the engine. It is nil for the engine's own
// architecture, and for engines that cannot select one.
func (e *engine) foreignPlatform(arch string) *ocispec.Platform {
	if arch == "" || arch == runtime.GOARCH || versions.LessThan(e.client().ClientVersion(), platformAPI) {
		return nil
	}
	return &ocispec.Platform{OS: "linux", Architecture: arch}
}
