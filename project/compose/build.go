package compose

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/api"
	"paas/cluster"
)

// maxBuildSecretBytes is BuildKit's limit.
const maxBuildSecretBytes = 500 << 10

// readImage decides where the service's image comes from. A service may use the image that another one builds.
func (s *service) readImage(ctx context.Context) {
	build := s.Build
	builder := slices.IndexFunc(s.services, func(o *service) bool { return o.Build != nil && o.Image != "" && o.Image == s.Image })
	if build == nil && builder >= 0 {
		build = s.services[builder].Build
	}
	switch {
	case s.ext.Archive != "":
		s.readArchive(ctx)
		return
	case s.ext.Code != "":
		return
	case build == nil && s.Image == "":
		s.refuse("", "add one of the two", "the service has neither image nor build")
		return
	case build == nil:
		s.out.Image = s.Image
		s.readPullPolicy()
		return
	case s.isolated:
		s.refuse("build", "name an image instead, or run paas apply in the project's directory", "a build needs the project's files")
		return
	}
	if s.Image != "" && s.PullPolicy != "" && !among("build never", s.PullPolicy) {
		s.note("pull_policy", "to pull the image instead, remove build", "the image is built from the local files")
	}
	dir := resolve(s.root, cmp.Or(build.Context, "."))
	if strings.Contains(build.Context, "://") || strings.HasPrefix(build.Context, "git@") {
		s.refuse("build", "clone the repository, and name its directory", "a remote build context is not supported")
		return
	} else if !s.accept("build.context", s.confine(dir)) {
		return
	} else if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		s.refuse("build", "", "directory %s not found", s.shown(dir))
		return
	}
	if _, _, err := s.admit(dir); !s.accept("build.context", err) {
		return
	}
	s.listFile(s.name, dir, "build context")
	b := &api.ServiceBuild{Inline: build.DockerfileInline, Target: build.Target, Args: map[string]cluster.Redacted{}}
	for name := range build.Args {
		if value, set := s.buildArg(build, name); set {
			b.Args[name] = cluster.Redacted(value)
		}
	}
	if b.Inline == "" && !s.accept("build.dockerfile", s.findDockerfile(dir, build.Dockerfile, b)) {
		return
	}
	s.readBuildSecrets(build, b)
	upload, err := s.uploadFor(dir, build.Dockerfile, b)
	if s.accept("build.dockerfile", err) && s.accept("build", s.identify(ctx, upload, b)) {
		s.out.Build, s.Contexts[s.name] = b, upload
	}
}

// findDockerfile sets the Dockerfile of a build. One outside the context is sent as text.
func (s *service) findDockerfile(dir, name string, b *api.ServiceBuild) (err error) {
	path := resolve(dir, cmp.Or(name, "Dockerfile"))
	rel, _ := filepath.Rel(dir, path) // both are absolute
	switch {
	case s.isFile(path) && filepath.IsLocal(rel) && contains(realPath(dir), realPath(path)):
		b.Dockerfile = filepath.ToSlash(rel)
	case s.needsReading(path) || name != "" && name != "Dockerfile" || b.Target != "" || len(b.Args) > 0:
		s.listFile(s.name, path, "Dockerfile")
		b.Inline, err = s.readText(path)
	}
	return err
}

// reviewBuildArgs refuses the arguments whose values are not known before a build. Public addresses are.
func (s *service) reviewBuildArgs() {
	if s.Build == nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(s.Build.Args)) {
		value, _ := s.buildArg(s.Build, name)
		for _, variable := range cluster.References(name + value) {
			if !addressRE().MatchString(variable) || !s.supports(cluster.ComposeBuildAddresses) { // older servers do not fill them in
				s.checkPlaceholders("build.args", cluster.Reference(variable))
			}
		}
	}
}

func (s *service) buildArg(build *types.BuildConfig, name string) (value string, set bool) {
	if given := build.Args[name]; given != nil {
		return *given, true
	}
	return s.lookup(name)
}

func (s *service) readBuildSecrets(build *types.BuildConfig, b *api.ServiceBuild) {
	b.Secrets = map[string][]byte{}
	for _, ref := range build.Secrets {
		key, id, secret := "build.secrets:"+ref.Source, cmp.Or(ref.Target, ref.Source), s.model.Secrets[ref.Source]
		switch {
		case b.Dockerfile == "" && b.Inline == "":
			s.refuse(key, "move it to environment, which the build of a detected language gets", "only a Dockerfile can mount a secret")
		case !s.supports(cluster.ComposeBuildSecrets):
			s.refuseWithFixes(key, offer("upgrade the cluster", "paas help upgrading"), "a server is too old for build secrets")
		case id == "config":
			s.refuse(key, "give it another target, and use that in the Dockerfile", "the ID config is reserved")
		case secret.Environment != "":
			value, set := s.lookup(secret.Environment)
			b.Secrets[id] = []byte(value)
			if !set {
				s.refuse(key, "set it in .env or the environment", "variable %s is not set", secret.Environment)
			}
			s.checkPlaceholders("build.secrets", value)
		case secret.File != "":
			path := resolve(s.root, secret.File)
			s.listFile(s.name, path, "build secret")
			content, whole, err := s.readFile(path, maxBuildSecretBytes)
			b.Secrets[id] = content
			if os.IsNotExist(err) {
				s.refuse(key, "", "file %s not found", s.shown(path))
			} else if s.accept(key, err) && !whole {
				s.refuse(key, "", "%s is larger than %d KiB", s.shown(path), maxBuildSecretBytes>>10)
			}
		default:
			s.refuse(key, "define it under secrets, with file or environment", "%s is not defined in the file", ref.Source)
		}
	}
}

// readPullPolicy reads pull_policy for a service that is not built.
func (s *service) readPullPolicy() {
	switch s.PullPolicy {
	case "", types.PullPolicyMissing, types.PullPolicyIfNotPresent, types.PullPolicyBuild:
	case types.PullPolicyNever:
		s.differs("pull_policy", "replace it with build, or save the image with docker save and name the file in x-paas.archive",
			"never is not supported, because the cluster does not have the images of this machine")
	default:
		if !s.follows(cluster.ComposePullPolicy) {
			s.noteWithFixes("pull_policy", offer("to look for a newer image", "paas apply --pull"), "ignored, because %s", legacyReason)
		} else {
			s.out.Pull = true
			if s.PullPolicy != types.PullPolicyAlways {
				s.note("pull_policy", "", "each apply looks for a newer image, as with always")
			}
		}
	}
}
