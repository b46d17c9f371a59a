package pipeline

import (
	"cmp"
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"paas/builder"
	"paas/builder/detect"
	"paas/builder/schema"
	"paas/builder/source"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
)

// A Source is what a build starts from: one of Image, Upload and Tree.
type Source struct {
	Upload *Upload
	Image  string
	Tree   deploy.Tree
	// History creates the directory .git. It may be nil if Stored is set, or for a review app.
	History deploy.Tree
	// AppFolder is set if Tree is the app's directory rather than the whole repository.
	AppFolder bool
	// Commit is the full hash of Tree, or "". CommitInfo may be nil.
	Commit     string
	CommitInfo *cluster.CommitInfo
	// Stored is set if Commit is in the app's repository or in its Git source, so that it can be rebuilt.
	Stored bool
	// Keep stores Commit on a majority of the servers. It is nil unless a push has just delivered it.
	Keep func(context.Context) error
	// Options are the build options of a Compose file, or nil.
	Options *builder.Service
	// Renew is that of builder.Request.
	Renew  time.Time
	NoTest bool
}

// Archive returns the tree in a gzipped tar file.
func Archive(r io.Reader) deploy.Tree {
	return func(ctx context.Context, dir string) error { return source.Unpack(ctx, r, dir, source.Limits{}) }
}

// Renewal returns Source.Renew for a request that may ask for fresh base images.
func Renewal(fresh bool) time.Time {
	if fresh {
		return time.Now()
	}
	return time.Time{}
}

// BuildArtifact builds and tests a source, and replicates its images. The build sees the variables that o sets.
// Session.Conclude must follow if the source is a tree.
func (p Pipeline) BuildArtifact(ctx context.Context, s *deploy.Session, src Source, o releaseplan.Overrides) (*releaseplan.Artifact, error) {
	app := s.App
	var err error
	if s.Handover, err = p.handover(ctx, app, src, o); err != nil {
		return nil, err
	}
	o, err = o.Complete(p.Store.State(), app)
	if err := cmp.Or(app.NoService("nothing was deployed"), err); err != nil {
		return nil, err
	}
	if src.Upload != nil {
		src.Tree = src.Upload.tree(s.Report)
	}
	dir, discard, err := s.Receive(ctx, src.Tree)
	defer discard()
	if err != nil {
		return nil, err
	}
	settings := readSettings(dir, src.folder(app))
	if app.IsReview() {
		if app, err = p.setReviewVariables(ctx, s.Report, app, settings.Review().Env); err != nil {
			return nil, err
		}
		if err := checkReviewService(p.Store.State(), app); err != nil {
			return nil, err
		}
	}
	req, err := p.buildRequest(app, dir, src, o, settings)
	if err == nil {
		err = p.addHistory(ctx, s, src, dir, req.Settings)
	}
	if err != nil {
		return nil, err
	}
	s.CommitInfo = src.CommitInfo
	build := s.Build
	if runsSteps(req, settings) {
		build, req.Archs = s.BuildSource, releaseplan.BuildArchitectures(p.Store.State(), app, settings, o.Declaration)
	}
	made, err := build(ctx, req, src.tests(p.Store.State(), app, settings))
	if err != nil {
		return nil, err
	}
	embedded := embeddedValues(req.Config, made.Args, made.Bundled)
	for _, arg := range cmp.Or(req.Service, &builder.Service{}).Addressed { // they tie the image to its project
		embedded = cluster.CloneConfig(embedded)
		embedded[arg] = cluster.Redacted(req.Service.Args[arg])
		if !slices.Contains(made.Args, arg) {
			made.Args = append(slices.Clone(made.Args), arg)
		}
	}
	a, err := p.newArtifact(s.Report, app, made, embedded)
	if err == nil {
		err = p.detectDatabaseVariables(s.Report, app, a, req.Dir, src.folder(app))
	}
	if err != nil {
		return nil, err
	}
	a.Build, a.Commit, a.CommitInfo, a.Pushed, a.Prebuilt = s.Result.Build, src.Commit, src.CommitInfo, src.Stored, src.Image
	return a, s.Replicate(ctx, a)
}

// runsSteps reports whether a request builds its tree, as opposed to naming a prebuilt image.
func runsSteps(req builder.Request, settings detect.Settings) bool {
	ownDockerfile := req.Service != nil && req.Service.Dockerfile+req.Service.Inline != ""
	return req.Dir != "" && (ownDockerfile || settings.Manifest.Build.Image == "")
}

// newArtifact seals the result of a build for an app. embedded has the config values that the image may contain.
func (p Pipeline) newArtifact(
	r *control.Report, app *cluster.App, made *builder.Result, embedded map[string]cluster.Redacted,
) (a *releaseplan.Artifact, err error) {
	a = &releaseplan.Artifact{Result: made}
	if a.Origin, err = p.originOf(app, made, embedded); err != nil {
		return nil, err
	}
	addJDBCDefault(p.Store.State(), r, app, made)
	releaseplan.ChooseImages(p.Store.State(), app, made)
	defaults := maps.Clone(made.Env)
	maps.DeleteFunc(defaults, func(key string, _ cluster.Redacted) bool { _, has := app.Config[key]; return has })
	a.Defaults, err = p.SealDeclared(app.Key(), defaults)
	warnAboutValues(r, defaults, a.Defaults)
	return a, err
}

func (p Pipeline) buildRequest(
	app *cluster.App, dir string, src Source, o releaseplan.Overrides, settings detect.Settings,
) (req builder.Request, err error) {
	req = builder.Request{Dir: dir, Folder: src.folder(app), Image: src.Image, Commit: src.Commit, Renew: src.Renew, Keys: map[string]bool{}}
	if src.Upload != nil {
		req.Dir, req.Archive = "", src.Upload.archive(dir)
	}
	if current, err := p.Store.State().Release(app.Name, app.Current); err == nil && o.IfNewer {
		req.Before = current.Image
	}
	req.Detection, req.Released = releaseplan.Detection(p.Store.State(), app), app.Current != 0
	req.Observed, req.URL = releaseplan.Observed(p.Store.State(), app), p.AppURL(p.Store.State(), app.Name)
	for v := range p.Store.State().VolumesOf(app.Name) {
		req.Mounts = req.Mounts || v.Attached()
	}
	req.Persistent, req.InProject = persistentPaths(p.Store.State(), app.Name), app.Project != nil
	req.Settings = o.Settings.Apply(app.OwnBuildSettings())
	for _, l := range app.Links {
		req.LinkHosts = append(req.LinkHosts, string(l.Host))
	}
	config := cluster.CloneConfig(app.Config)
	maps.Copy(config, o.SetConfig)
	for key := range config {
		req.Keys[key] = true
	}
	for _, key := range o.UnsetConfig {
		delete(config, key)
	}
	if d := o.Declaration; d != nil {
		req.Service = new(*cmp.Or(src.Options, &builder.Service{}))
		req.Service.HasCommand = len(d.Processes[d.Type()].Command) > 0
		req.Service.Assets = d.Rollout.Assets
		if req.Service.Dockerfile != "" || req.Service.Inline != "" {
			return req, nil // as in Docker Compose, the environment of a service is not passed to its own Dockerfile
		}
		settings = readSettings("", "")
	}
	req.Config, err = p.buildVariables(app, config, settings, src.Commit)
	return req, err
}

// folder returns the app's folder in the tree.
func (src Source) folder(app *cluster.App) string {
	if src.AppFolder {
		return ""
	}
	return app.Folder
}

// readSettings returns the settings of a tree. They are empty for an image, and if they are not valid, which the build
// reports.
func readSettings(dir, folder string) detect.Settings {
	if dir != "" {
		if s, err := builder.ReadSettings(dir, folder); err == nil {
			return s
		}
	}
	return detect.Settings{Manifest: &detect.Manifest{}}
}

// tests returns the test step. A fork gets no more memory than the default or its parent's web process.
func (src Source) tests(st *cluster.State, app *cluster.App, settings detect.Settings) deploy.Tests {
	tests := deploy.Tests{TestSettings: settings.Test()}
	switch {
	case tests.TestSettings == nil:
	case src.NoTest:
		return deploy.Tests{Skipped: "the tests are skipped"}
	case settings.Manifest.Test == nil && !st.Supports(cluster.LevelDelivery): // older versions deploy it
		return deploy.Tests{Skipped: "the tests of app.json are skipped until all servers are upgraded"}
	case st.Untrusted(app):
		web := cmp.Or(st.ParentRelease(app), &cluster.Release{}).Processes[cluster.ProcessWeb]
		tests.MaxMemoryBytes = max(schema.DefaultTestBytes, web.MemoryBytes)
	}
	return tests
}

// persistentPaths returns the paths of an app's web replicas that lead into a volume.
func persistentPaths(st *cluster.State, app cluster.AppName) (paths []string) {
	for _, m := range st.MountsOf(app, cluster.ProcessWeb) {
		paths = append(paths, m.Path)
	}
	for _, k := range st.KeptPaths(app) {
		paths = append(paths, k.Path)
	}
	return paths
}
