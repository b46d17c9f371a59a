package builder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/distribution/reference"

	"paas/builder/detect"
	"paas/cluster"
)

// ours reports whether a reference names an image of this cluster: one in its
// registry, by whatever name the host goes, or one of the builder's own.
func (b *Builder) ours(ref string) bool {
	return isClusterImage(b.config.Cluster, b.Endpoint().Address, ref)
}

func isClusterImage(id cluster.ClusterID, registryAddress, ref string) bool {
	ref = strings.ToLower(strings.TrimSpace(ref))
	_, port, _ := net.SplitHostPort(registryAddress)
	host, _, found := strings.Cut(ref, "/")
	if found && strings.HasSuffix(host, ":"+port) {
		return true
	}
	named, err := reference.ParseNormalizedNamed(ref)
	return err == nil && strings.HasPrefix(reference.FamiliarName(named), namesOf(id))
}

// releasedNameRE matches the name of a released image in the engine, and captures its app's key.
var releasedNameRE = cluster.Pattern(`^127\.0\.0\.1:[0-9]+/apps/([^:@]+)[:@]`)

// ofAnother reports whether an image of the engine belongs to another app: it was built for that app, or the engine has
// it only to run that app. An ID names such an image as well as its name does.
func (j *job) ofAnother(facts detect.ImageFacts) bool {
	if facts.Labels[labelCluster] == string(j.b.config.Cluster) && facts.Labels[labelApp] != "" {
		return facts.Labels[labelApp] != string(j.req.Key)
	}
	return len(facts.Names) > 0 && !slices.ContainsFunc(facts.Names, func(name string) bool {
		m := releasedNameRE().FindStringSubmatch(name)
		return m == nil || m[1] == string(j.req.Key)
	})
}

// vetDockerfile refuses a Dockerfile that would make the engine reach where the
// build's own steps cannot, and returns what it uses.
func (j *job) vetDockerfile(ctx context.Context, text []byte) (detect.DockerfileUse, error) {
	kind, err := j.b.engine.best(ctx, j.b.config.Engine, j.network())
	if err != nil {
		return detect.DockerfileUse{}, err // and it now knows the engine's version
	}
	args, err := j.engineArgs(kind, j.dockerfileArgs(text)) // with any others, FROM could name another image
	if err != nil {
		return detect.DockerfileUse{}, err
	}
	rules := detect.DockerfileRules{
		File: j.found.Dockerfile, Target: j.settings.Manifest.Build.Target, Ours: j.b.ours,
		Args: args, HostNetwork: j.network() == "host", Modern: j.b.engine.modern(),
	}
	use, err := rules.Check(text)
	if err != nil {
		return use, err
	}
	for _, ref := range use.Bases {
		facts, err := j.fetchBase(ctx, ref)
		if err != nil {
			return use, err
		}
		more, err := rules.CheckTriggers(ref, facts.Triggers)
		if err != nil {
			return use, err
		}
		use.Other = append(use.Other, more.Other...)
	}
	for _, ref := range use.Other {
		if err := j.fetchSource(ctx, ref); err != nil {
			return use, err
		}
	}
	for _, ref := range append(use.Bases, use.Other...) {
		facts, ok, err := j.describe(ctx, ref)
		if err != nil {
			return use, err
		}
		if ok && j.ofAnother(facts) {
			return use, detect.NotYours(ref)
		}
		j.triggers = append(j.triggers, facts.Triggers...)
	}
	return use, j.recordBases(ctx, use.Bases...)
}

// baseAge is how long a pulled base image serves before a build looks for a newer
// one. Registries count pulls: Docker Hub's anonymous ones are limited to 100 in
// six hours, so not every build may ask.
const baseAge = 24 * time.Hour

// due reports, once per baseAge, that a registry should be asked for ref; also if it was not
// asked since then.
func (b *Builder) due(ref string, now, since time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if at, ok := b.asked[ref]; ok && now.Sub(at) < baseAge && !at.Before(since) {
		return false
	}
	b.asked[ref] = now
	return true
}

// missAge is the time for which an image that could not be pulled is not asked for again: on
// a host that reaches no registry, each attempt may last until a time-out.
const missAge = 10 * time.Minute

// miss records why the last pull of ref failed; nil if it succeeded.
func (b *Builder) miss(ref string, why *pullError) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.misses[ref] = why; why == nil {
		delete(b.misses, ref)
	}
}

// recentPullError returns the *pullError of ref if its last pull failed within missAge, and not before since.
func (b *Builder) recentPullError(ref string, now, since time.Time) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if why, ok := b.misses[ref]; ok && now.Sub(why.at) < missAge && !why.at.Before(since) {
		return why
	}
	return nil
}

// localImage describes the engine's copy of ref. The ID is "" if there is no complete one, if it is private and the app
// has no login that has pulled it, or if it came from a registry that the build may not contact.
func (j *job) localImage(ctx context.Context, ref string) (detect.ImageFacts, error) {
	facts, ok, err := j.b.engine.completeFacts(ctx, ref)
	if ok {
		ok, err = j.mayUse(ref, facts)
	}
	if ok && facts.Digest != "" && j.checkRegistry(ctx, ref) != nil {
		var pulled bool
		pulled, err = j.b.pulled(ctx, ref, facts)
		ok = err == nil && !pulled
	}
	if !ok {
		return detect.ImageFacts{}, err
	}
	return facts, nil
}

// pullMissing pulls an image of which the app has no local copy, unless looking for one has failed with err.
func (j *job) pullMissing(ctx context.Context, ref string, err error) (detect.ImageFacts, error) {
	if err != nil {
		return detect.ImageFacts{}, err
	}
	j.b.due(ref, time.Now(), time.Now())
	facts, err := j.pull(ctx, ref, "", "")
	if e, ours := errors.AsType[*cluster.Error](err); ours && pullFailedWith(err, pullUnreachable, pullNotFound) && j.isClosed(ctx, ref) {
		return facts, detect.Failed("image", "image %s cannot be pulled, and its local copy is private", ref).
			Because("the same image was pulled with a registry login that %s does not have\n%s", j.req.App, e.Reason).
			WithFix("use its name in that registry, after", "paas registry login REGISTRY --username USER -a %s", j.req.App).
			Wrap(e.Unwrap())
	}
	return facts, err
}

// isClosed reports whether the engine has ref, but only for the apps whose login has pulled it.
func (j *job) isClosed(ctx context.Context, ref string) bool {
	facts, found, err := j.b.engine.facts(ctx, ref)
	if err != nil || !found {
		return false
	}
	may, err := j.mayUse(ref, facts)
	return err == nil && !may
}

// fetchBase makes sure that the engine has a base image that the app may use. One from a registry is pulled again
// after baseAge, or on request; one that was built or loaded locally is never replaced.
func (j *job) fetchBase(ctx context.Context, ref string) (detect.ImageFacts, error) {
	if _, ok := j.fetched[ref]; ok {
		facts, _, err := j.describe(ctx, ref)
		return facts, err
	}
	facts, err := j.renewBase(ctx, ref)
	if err == nil {
		j.fetched = cluster.CloneConfig(j.fetched)
		j.fetched[ref] = facts
	}
	return facts, err
}

// describe is engine.facts, but does not ask again about an image that the build has fetched since its last pull.
func (j *job) describe(ctx context.Context, ref string) (facts detect.ImageFacts, ok bool, err error) {
	if facts := j.fetched[ref]; facts.ID != "" {
		return facts, true, nil
	}
	return j.b.engine.facts(ctx, ref)
}

func (j *job) renewBase(ctx context.Context, ref string) (detect.ImageFacts, error) {
	local, err := j.localImage(ctx, ref)
	if err != nil || local.ID == "" {
		return j.pullMissing(ctx, ref, err)
	}
	if own, err := j.b.isLocalBase(ctx, ref, local); err != nil || own {
		return local, err
	}
	if now := time.Now(); !j.b.due(ref, now, j.req.Renew) {
		if why := j.b.recentPullError(ref, now, j.req.Renew); why != nil && !j.req.Renew.IsZero() {
			j.warnStale(ref, why) // the pull was for another app of the same rebuild
		}
		return local, nil
	}
	facts, err := j.pull(ctx, ref, "", local.ID)
	if _, failed := errors.AsType[*pullError](err); failed {
		j.warnStale(ref, err)
		return local, nil
	}
	return facts, err
}

// fetchSource is fetchBase for an image that a step copies from or mounts. That step may be in a stage that is not
// built, so an image that the engine lacks and cannot pull is only a warning.
func (j *job) fetchSource(ctx context.Context, ref string) error {
	_, err := j.fetchBase(ctx, ref)
	if _, failed := errors.AsType[*pullError](err); !failed {
		return err
	}
	if private, presentErr := j.present(ctx, ref); private || presentErr != nil {
		return err
	}
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		j.warnWithFix(append(e.AllFixes(), cluster.Fix{})[0].After("%s", e.Message))
	}
	return nil
}

// warnStale warns that the build uses the engine's copy of ref because of the *pullError in err.
func (j *job) warnStale(ref string, err error) {
	why, _ := errors.AsType[*pullError](err)
	j.warn(fmt.Sprintf("cannot pull %s; using the local image, which may be outdated (%s)", ref, why))
}

// recordBases records the base images of the build, and writes their digests to its log, because a tag moves.
func (j *job) recordBases(ctx context.Context, refs ...string) error {
	for _, ref := range refs {
		if ref == "" || slices.ContainsFunc(j.bases, func(b cluster.Base) bool { return b.Name == ref }) {
			continue
		}
		facts, ok, err := j.describe(ctx, ref)
		if err != nil {
			return err
		}
		if ok {
			b := cluster.Base{Name: ref, Digest: cmp.Or(facts.Digest, facts.ID)}
			j.bases, j.triggers = append(j.bases, b), append(j.triggers, facts.Triggers...)
			j.out.detail("base image " + b.Name + ", " + b.Digest)
		}
	}
	return nil
}

// refuseOtherAppsImage refuses a prebuilt image that is another app's.
func (j *job) refuseOtherAppsImage(ref string) error {
	own := j.b.Endpoint().Address + "/" + repositoryOf(j.req.Key)
	if j.b.ours(ref) && !strings.HasPrefix(ref, own+"@") && !strings.HasPrefix(ref, own+":") {
		return detect.NotYours(ref)
	}
	return nil
}
