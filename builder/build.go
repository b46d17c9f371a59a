package builder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"paas/builder/detect"
	"paas/builder/mask"
	"paas/builder/recipe"
	"paas/builder/source"
	"paas/cluster"
	"paas/cluster/buildlog"
	"paas/cluster/format"
	"paas/identity"
)

// passingTag begins the names of images that are being built.
const passingTag = ":build-"

// Build makes an image of a source tree, or takes a prebuilt one, and puts it into
// the registry. What the author of the source can repair is of KindBuildFailed;
// an engine that does not answer is KindUnavailable. When ctx ends the build
// stops, leaves nothing behind, and Build returns ctx's error. Secrets are masked in the output and the error.
func (b *Builder) Build(ctx context.Context, req Request) (*Result, error) {
	if err := req.App.Validate(); err != nil {
		return nil, err
	}
	req.Key = cmp.Or(req.Key, cluster.AppKey(req.App))
	if err := req.Key.Validate(); err != nil {
		return nil, err
	}
	masker := buildConfig(req.Config).masker()
	for _, value := range req.Service.secrets() {
		masker.AddPassword(value.Reveal())
	}
	j := &job{b: b, req: req, masker: masker, out: newOutput(req.Log, b.config.Limits.LogBytes, masker), phases: map[string]time.Duration{}}
	res, err := b.runJob(ctx, j)
	return res, masker.Error(err)
}

// runJob waits for a slot, and builds within the time limit.
func (b *Builder) runJob(ctx context.Context, j *job) (*Result, error) {
	release, err := j.slot(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	timeout := b.limits().Time
	limited, cancel := context.WithTimeout(ctx, timeout) // only now: another's build is not this one's time
	defer cancel()
	b.active.Add(1)
	defer b.active.Add(-1)
	defer j.closeTree()
	res, err := j.run(limited)
	if err == nil && j.req.Test != nil {
		res.Test, err = j.testImage(limited, res.Image)
	}
	if err == nil {
		res.clearCommand()
		return res, nil
	}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("build %s: %w", j.req.App, ctx.Err())
	}
	if limited.Err() != nil {
		return nil, detect.Failed("build_time", "the build timed out after %s", format.Duration(timeout)).Wrap(err)
	}
	if ended, ok := errors.AsType[*engineError](err); ok {
		return nil, j.buildFailed(ended)
	}
	if source.OutOfSpace(err) {
		return nil, source.DiskFull("cannot build", err)
	}
	return nil, err
}

// job is one build under way.
type job struct {
	b         *Builder
	req       Request
	out       *output
	masker    *mask.Masker
	settings  detect.Settings
	found     detect.Detection
	recipe    *recipe.Recipe // nil unless the Dockerfile is generated
	options   recipe.Options
	use       detect.DockerfileUse // of the app's own Dockerfile
	facts     detect.ImageFacts    // of the finished image
	site      bool                 // the image serves the files that the build of a detected app made
	bases     []cluster.Base
	triggers  []string                     // ONBUILD instructions of the images that the build uses
	fetched   map[string]detect.ImageFacts // the results of fetchBase; a pull empties them
	phases    map[string]time.Duration
	done      map[string]bool // see first
	tree      *os.Root        // the whole source; nil before plan
	workspace *os.Root        // nil unless the context is a workspace above the app's folder
	upload    *upload         // nil unless the image comes from an archive
}

// slot waits until fewer builds run than may. A prebuilt image, such as that of a database, waits only for others of its kind.
func (j *job) slot(ctx context.Context) (release func(), err error) {
	slots, other := j.b.slots, "build"
	if j.req.Image != "" && j.req.Dir == "" && j.req.Test == nil {
		slots, other = j.b.pulls, "image"
	}
	release = func() { <-slots }
	select {
	case slots <- struct{}{}:
		return release, nil
	default:
	}
	j.step("Waiting for another %s to finish", other)
	select {
	case slots <- struct{}{}:
		return release, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for another %s: %w", other, ctx.Err())
	}
}

func (j *job) step(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if j.req.Step != nil {
		j.req.Step(j.masker.Replace(text))
		return
	}
	j.out.add(buildlog.Line{Kind: buildlog.Step, Text: text})
}

// minorStep is like step for one that users see only while it runs.
func (j *job) minorStep(format string, args ...any) {
	j.out.add(buildlog.Line{Kind: buildlog.MinorStep, Text: fmt.Sprintf(format, args...)})
}

func (j *job) network() string { return cmp.Or(j.req.Network, j.b.config.Network) }

// first reports whether the job meets a key for the first time. A repair runs the steps of a build again.
func (j *job) first(key string) bool {
	if j.done == nil {
		j.done = map[string]bool{}
	}
	met := j.done[key]
	j.done[key] = true
	return !met
}

func (j *job) warn(text string) { j.warnWithFix(cluster.Fix{Text: text}) }

func (j *job) warnWithFix(f cluster.Fix) {
	if j.req.Warn != nil {
		j.req.Warn(cluster.Fixes{f}.Edit(j.masker.Replace)[0])
		return
	}
	j.out.add(buildlog.Line{Kind: buildlog.Warning, Text: f.String()})
}

func (j *job) run(ctx context.Context) (*Result, error) {
	if j.req.Archive != nil {
		return j.fromArchive(ctx)
	}
	if j.req.Dir == "" {
		j.settings = j.req.Service.settings()
		j.found = detect.Detection{Method: detect.MethodImage, Reason: j.req.Image}
		j.addAppSettings()
		j.step("%s", j.found.Headline())
		return j.prebuilt(ctx, j.req.Image)
	}
	root, err := j.openFolder(ctx)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	if j.settings, err = j.req.Service.read(root); err != nil {
		return nil, err
	}
	j.addAppSettings()
	if _, err := j.settings.Env(j.req.Keys); err != nil {
		return nil, err
	}
	if err := j.plan(root.FS()); err != nil {
		return nil, err
	}
	j.warnAboutHistory()
	switch j.found.Method {
	case detect.MethodImage:
		return j.prebuilt(ctx, j.settings.Manifest.Build.Image)
	case detect.MethodStatic:
		return j.static(ctx, root)
	case detect.MethodBuildpacks:
		return j.buildpacks(ctx, root)
	case detect.MethodDockerfile:
		return j.ownDockerfile(ctx, root)
	}
	return j.generated(ctx, root)
}

// addAppSettings applies the app's build settings, and warns about those that have no effect.
func (j *job) addAppSettings() {
	own := j.req.Settings
	switch {
	case own == cluster.BuildSettings{}:
		return
	case j.req.Service != nil:
		j.warn("the app's build settings are not used, because it is a Compose service")
		return
	case j.req.Dir == "" && own.BuildCommand+own.Dockerfile != "":
		j.warn("the build command and the Dockerfile path have no effect on a prebuilt image")
	}
	var warnings []string
	j.settings, warnings = j.settings.With(own)
	for _, w := range warnings {
		j.warn(w)
	}
	if own.StartCommand != "" && j.settings.WebCommand() == own.StartCommand {
		j.step("Using the start command of the app's settings")
	}
}

func (j *job) ownDockerfile(ctx context.Context, root *os.Root) (*Result, error) {
	began := time.Now()
	spec, err := j.ownSpec(ctx, root)
	if err != nil {
		return nil, err
	}
	j.warnAboutArgs(j.use)
	res, err := j.buildAndFinish(ctx, began, spec)
	if err == nil {
		j.warnAboutDevelopment(root.FS(), res)
	}
	return res, err
}

// ownSpec checks the app's own Dockerfile, and returns the build of the stage that paas.toml names.
func (j *job) ownSpec(ctx context.Context, root *os.Root) (spec buildSpec, err error) {
	b := j.settings.Manifest.Build
	text, err := detect.ReadDockerfile(root.FS(), j.found.Dockerfile)
	if err != nil {
		return spec, err
	}
	if j.use, err = j.vetDockerfile(ctx, text); err != nil {
		return spec, err
	}
	spec = buildSpec{dockerfile: j.found.Dockerfile, source: text, target: b.Target, args: j.dockerfileArgs(text)}
	spec.base = certainBase(text, j.use.Bases)
	spec.context, spec.apart, err = j.contextOf(ctx, root, text)
	return spec, err
}

// contextOf lists what a tree's own Dockerfile gets. apart is its text if .dockerignore
// keeps it out of the context. The classic builder needs it there, with .dockerignore, and
// takes both out by itself.
func (j *job) contextOf(ctx context.Context, root *os.Root, text []byte) (t *source.Context, apart []byte, err error) {
	kind, err := j.b.engine.best(ctx, j.b.config.Engine, j.network())
	if err != nil {
		return nil, nil, err
	}
	spec := source.Spec{Dir: ".", Dockerfile: j.found.Dockerfile}
	if kind == EngineBuildKit {
		if t, err = source.List(ctx, root, spec, j.b.config.Limits.Source); err != nil || !t.Lacks(j.found.Dockerfile) {
			return t, nil, err
		}
		if t.Syncable() {
			return t, text, nil
		}
	}
	spec.Keep = []string{j.found.Dockerfile, source.DockerIgnoreFile}
	t, err = source.List(ctx, root, spec, j.b.config.Limits.Source)
	return t, nil, err
}

func (j *job) buildAndFinish(ctx context.Context, began time.Time, s buildSpec) (res *Result, err error) {
	s.stages = j.stagesPrefix()
	stop := j.b.prepareBase(ctx, s.base)
	defer stop()
	err = j.withImage(ctx, began, s, func(facts detect.ImageFacts) (err error) {
		res, err = j.finish(ctx, facts)
		return err
	})
	return res, err
}

// stagesPrefix begins the names of the app's images that stay in the engine as a cache.
func (j *job) stagesPrefix() string {
	return stagesRepository(j.b.config.Cluster) + ":" + string(j.req.Key) + "."
}

// withImage builds an image and calls use, which must give it a name to keep it.
func (j *job) withImage(ctx context.Context, began time.Time, s buildSpec, use func(detect.ImageFacts) error) error {
	s.labels = cluster.CloneConfig(s.labels)
	s.labels[labelCluster], s.labels[labelApp] = string(j.b.config.Cluster), string(j.req.Key)
	s.tag = j.b.Endpoint().Address + "/" + repositoryOf(j.req.Key) + passingTag + identity.NewID()
	s.anew, s.cacheFrom = !j.req.Renew.IsZero(), j.stagesPrefix()
	j.minorStep("Sending the source to Docker (%s in %s)", format.Bytes(s.context.Bytes()), format.Count(s.context.Len(), "file"))
	defer j.untag(ctx, s.tag)
	id, err := j.build(ctx, began, s)
	if err != nil {
		return err
	}
	facts, ok, err := j.b.engine.facts(ctx, id)
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("image %s disappeared immediately after the build", id)
	}
	return use(facts)
}

// untag takes the build's own name away, also after a cancel: with it goes an
// image that came too late.
func (j *job) untag(ctx context.Context, ref string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if _, err := j.b.engine.remove(ctx, ref); err != nil {
		j.b.logger.Warn("build image not removed", "image", ref, "err", err)
	}
}

// build runs one build in the engine and takes its time.
func (j *job) build(ctx context.Context, began time.Time, s buildSpec) (string, error) {
	var sent atomic.Int64
	s.limits, s.network, s.covered = j.b.config.Limits, j.network(), j.b.config.Cluster.Network()
	s.config = j.config()
	s.sent = func() { sent.Store(int64(time.Since(began))) }
	kind, err := j.b.engine.best(ctx, j.b.config.Engine, s.network)
	if err != nil {
		return "", err
	}
	s.hosts = j.b.engine.hosts(ctx)
	id, err := j.buildLimited(ctx, kind, s)
	j.phases["context"] = time.Duration(sent.Load())
	j.phases["build"] = time.Since(began) - j.phases["context"]
	return id, err
}

// buildWith hands a build to the engine. Every build passes through it.
func (j *job) buildWith(ctx context.Context, kind Engine, s buildSpec) (id string, err error) {
	if s.text != nil {
		s.generated = new(s.text(kind))
		s.source = []byte(s.generated.Text)
		addGenerated(kind, s)
	}
	if kind == EngineBuildKit {
		j.isolate(ctx, &s)
		if s.apart == nil && s.context.Syncable() {
			s.apart = s.source // the engine would store an uploaded context twice, as a tar and unpacked
		}
	}
	if s.args, err = j.engineArgs(kind, s.args); err != nil {
		return "", err
	}
	if kind == EngineClassic {
		return j.b.engine.classic(ctx, s, j.out)
	}
	defer j.b.recordCacheUse(j.req.Key, time.Now())
	return j.b.engine.buildKit(ctx, s, j.out)
}

// addGenerated gives the engine a generated Dockerfile in such a way that COPY does not put it into the image.
func addGenerated(kind Engine, s buildSpec) {
	if kind == EngineBuildKit && s.context.Syncable() {
		return // it is sent apart
	}
	s.context.Add(s.dockerfile, s.source)
	if kind == EngineClassic { // it removes these two files if they are listed, and applies no other line
		s.context.Add(source.DockerIgnoreFile, []byte(s.dockerfile+"\n"+source.DockerIgnoreFile+"\n"))
	}
}
