package deploy

import (
	"cmp"
	"maps"
	"slices"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// Override is what a deploy changes besides the image.
type Override struct {
	Config api.ChangeConfig
	// Declaration and Files replace those of the current release if Declaration is not nil.
	Declaration *cluster.Declaration
	Files       []cluster.ReleaseFile
	// Build has the build options of a Compose service, and SourceDigest identifies them and the source.
	Build        *builder.Service
	SourceDigest string
	// Mounts and IfLatest are those of command.CreateRelease.
	Mounts   *cluster.MountSet
	IfLatest *cluster.ReleaseVersion
	// MovesData is set if the user has confirmed that the release uses another database or volume.
	MovesData bool
	// MaxReplicas is the highest replica count that a Compose file sets after the release.
	MaxReplicas int
	// Pull pulls the image, or the base images, again. IfNewer makes no release if that yields the current image.
	Pull, IfNewer bool
}

// CheckConfig validates the keys and values that a change sets.
func CheckConfig(c api.ChangeConfig) error {
	for _, key := range slices.Sorted(maps.Keys(c.Set)) {
		if err := cmp.Or(cluster.ValidateConfigKey(key), cluster.ValidateConfigValue(key, c.Set[key].Reveal())); err != nil {
			return err
		}
	}
	return nil
}

// withOverride completes a job when its turn has come. A release of a Compose service keeps its declaration and files,
// however its image is deployed. A review app has its parent's declaration.
func (j Job) withOverride(st *cluster.State, app *cluster.App) (Job, error) {
	o := &j.Override
	for _, key := range o.Config.Unset { // before the build
		if _, set := app.Config[key]; !set {
			return j, cluster.NotFound("config_key", "app %s has no environment variable %.60q", app.Name, key).
				WithHint("list them with: paas config -a " + string(app.Name))
		}
	}
	if o.Pull {
		j.renew = renewal(true)
	}
	j.appFolder = j.appFolder || o.Build != nil
	if current, err := st.Release(app.Name, app.Current); err == nil {
		if o.Declaration == nil {
			o.Declaration, o.Files = current.Declaration, current.Files
		}
		if o.IfNewer {
			j.serves = current.Image
		}
	}
	if app.IsReview() {
		o.Declaration = reviewDeclaration(st, app)
	}
	if o.Declaration != nil {
		service := *cmp.Or(o.Build, &builder.Service{})
		service.HasCommand = len(o.Declaration.Processes[o.Declaration.Type()].Command) > 0
		o.Build = &service
	}
	return j, command.CheckLatest(app, o.IfLatest)
}

// Declare gives a build's result the settings of a Compose service. current is nil before the first release.
func Declare(st *cluster.State, d *cluster.Declaration, current *cluster.Release, made *builder.Result) {
	made.Processes, made.Rollout = d.Resolve(made.Processes[cluster.ProcessWeb], st.ServiceMemory(current))
	made.Declared, made.Canary, made.Formation = d.Stated(), d.Canary, nil
}

// Redeclare returns the command that releases the current image with an override. It returns warnings about manual
// settings that are dropped. Without a current release, the image of the command is empty.
func Redeclare(p *control.Plane, st *cluster.State, app *cluster.App, o Override) (command.CreateRelease, []string, error) {
	current, _ := st.Release(app.Name, app.Current) // nil before the first release
	r := cmp.Or(current, &cluster.Release{})
	c := command.CreateRelease{App: app.Name, Commit: r.Commit, Image: r.Image, Variants: r.Variants, Processes: r.Processes,
		Rollout: r.Rollout, Pushed: r.Pushed, Prebuilt: r.Prebuilt, Origin: r.Origin, PromotedFrom: r.PromotedFrom,
		CommitInfo: r.CommitInfo}
	var warnings []string
	if o.Declaration == nil {
		o.Declaration, o.Files = r.Declaration, r.Files
	} else {
		made := &builder.Result{Processes: r.Processes}
		if r.Origin != nil {
			made.Processes = r.Origin.Processes
		}
		Declare(st, o.Declaration, current, made)
		warnings = applyManualSettings(made, st.ManualSettingsOf(app))
		c.Processes, c.Rollout, c.Canary = made.Processes, made.Rollout, made.Canary
	}
	o.SourceDigest = r.SourceDigest
	err := o.addTo(p, app, &c)
	return c, warnings, err
}

// addTo sets the fields of a release that come from o.
func (o Override) addTo(p *control.Plane, app *cluster.App, c *command.CreateRelease) (err error) {
	c.Declaration, c.Files, c.SourceDigest, c.IfLatest = o.Declaration, o.Files, o.SourceDigest, o.IfLatest
	c.UnsetConfig, c.Mounts, c.MovesData = o.Config.Unset, o.Mounts, o.MovesData
	if o.Declaration != nil && p.Store.State().Settings().FeatureLevel < cluster.LevelMountOptions {
		c.Declaration = new(*o.Declaration)
		c.Declaration.CopiedDirs = nil
	}
	if len(o.Config.Set) > 0 {
		c.SetConfig, err = p.Seal(app.Key(), o.Config.Set)
	}
	return err
}

// configFor returns the config that a job's build may read. As in Docker Compose, the environment of a service is not
// passed to its own Dockerfile.
func (d *Deployer) configFor(j Job, app *cluster.App) (map[string]cluster.Redacted, error) {
	if b := j.Override.Build; b != nil && (b.Dockerfile != "" || b.Inline != "") {
		return nil, nil
	}
	config, err := d.Unseal(app.Key(), app.Config)
	if err != nil {
		return nil, err
	}
	maps.Copy(config, j.Override.Config.Set)
	for _, key := range j.Override.Config.Unset {
		delete(config, key)
	}
	return config, nil
}
