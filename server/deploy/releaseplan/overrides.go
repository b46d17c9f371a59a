package releaseplan

import (
	"cmp"
	"maps"
	"slices"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/store/command"
)

// Overrides are what a release changes besides the image.
type Overrides struct {
	By command.By
	// Description is generated if it is "".
	Description string
	// Canary is the release's initial share of requests; "" uses paas.toml.
	Canary   string
	Settings api.DeploySettings
	// IfNewer makes no release of the image that the app already runs.
	IfNewer bool
	// Declaration and Files replace those of the current release if Declaration is not nil.
	Declaration *cluster.Declaration
	Files       []cluster.ReleaseFile
	// MaxReplicas is the highest replica count that a Compose file sets after the release.
	MaxReplicas int

	// The other fields are those of command.CreateRelease.
	SetConfig    map[string]cluster.Secret
	UnsetConfig  []string
	Mounts       *cluster.MountSet
	Push         *cluster.RefMove
	IfLatest     *cluster.ReleaseVersion
	SourceDigest string
	RestorePoint *cluster.RestorePoint
}

// Complete checks o, and adds what the app keeps however its image is deployed: a Compose service has its declaration
// and files, and a review app has its parent's declaration.
func (o Overrides) Complete(st *cluster.State, app *cluster.App) (Overrides, error) {
	for _, key := range o.UnsetConfig {
		if _, set := app.Config[key]; !set {
			return o, cluster.NotFound("config_key", "app %s has no environment variable %.60q", app.Name, key).
				WithFix("list them", "paas config -a %s", app.Name)
		}
	}
	if current := currentRelease(st, app); app.IsReview() {
		o.Declaration = reviewDeclaration(st, app)
	} else if o.Declaration == nil {
		if failed, err := st.Release(app.Name, app.Latest); err == nil && app.Current == 0 {
			current = failed // the first apply has stated the settings, although its release never served
		}
		o.Declaration, o.Files = current.Declaration, current.Files
	}
	if o.Settings != (api.DeploySettings{}) && (o.Declaration != nil || app.Child != nil) {
		return o, cluster.Conflict("process", "nothing was deployed").
			Because("the settings of a Compose service come from its file, and those of a review app from its parent")
	}
	return o, cmp.Or(o.Settings.Validate(), command.CheckLatest(app, o.IfLatest), command.CheckDeclaration(st, app, o.Declaration))
}

// addTo sets the fields of a release that come from o.
func (o Overrides) addTo(st *cluster.State, c *command.CreateRelease) {
	c.By, c.Declaration, c.Files, c.SourceDigest, c.IfLatest = o.By, o.Declaration, o.Files, o.SourceDigest, o.IfLatest
	c.RestorePoint = o.RestorePoint
	c.SetConfig, c.UnsetConfig, c.Mounts, c.Push = o.SetConfig, o.UnsetConfig, o.Mounts, o.Push
	if o.Declaration != nil && !st.Supports(cluster.LevelMountOptions) {
		c.Declaration = new(*o.Declaration)
		c.Declaration.CopiedDirs = nil
	}
}

// declare gives a build's result the settings of a Compose service.
func declare(st *cluster.State, d *cluster.Declaration, current *cluster.Release, made *builder.Result) {
	made.Processes, made.Rollout = d.Resolve(made.Processes[cluster.ProcessWeb], st.ServiceMemory(current))
	made.Declared, made.Canary, made.Formation = d.Stated(), d.Canary, nil
}

// Redeclare returns the command that releases the current image with an override. It returns warnings about manual
// settings that are dropped. Without a current release, the image of the command is empty.
func Redeclare(st *cluster.State, app *cluster.App, o Overrides) (command.CreateRelease, []string) {
	r := currentRelease(st, app)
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
		declare(st, o.Declaration, r, made)
		warnings = applyManualSettings(made, o.Declaration, st.ManualSettingsOf(app))
		c.Processes, c.Rollout, c.Canary = made.Processes, made.Rollout, made.Canary
	}
	o.SourceDigest = r.SourceDigest
	o.addTo(st, &c)
	return c, warnings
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

// CheckDescription refuses a release description that is too long.
func CheckDescription(text string) error {
	if len(text) > 200 {
		return cluster.Invalid("description", "the description is too long").Because("the limit is 200 bytes")
	}
	return nil
}

// CanaryRequest returns the canary settings of a deploy. A requested percentage overrides the one in paas.toml.
func CanaryRequest(asked string, written *cluster.Canary) (*cluster.Canary, error) {
	if asked == "" {
		return written, nil
	}
	percent, err := cluster.ParsePercent(asked)
	if err != nil || percent == 0 {
		return nil, err
	}
	c := cluster.Canary{Percent: percent}
	if written != nil {
		c.Time = written.Time
	}
	return &c, nil
}

// maxTemplates limits the variables with references in one change. All are encrypted before their expansion is measured.
const maxTemplates = 5000

// CheckChange is CheckConfig for a request that must change something.
func CheckChange(in api.ChangeConfig) error {
	if len(in.Set)+len(in.Unset) == 0 {
		return cluster.Invalid("config", "no environment variables to change").WithFix("for example", "paas config set KEY=VALUE")
	}
	templateBytes := 0
	for _, key := range in.Templates { // a key may be listed many times
		templateBytes += len(in.Set[key])
	}
	if len(in.Templates) > maxTemplates || templateBytes > cluster.MaxExpansionBytes {
		return cluster.Invalid("config_reference", "too many variables have references").
			Because("one change can have %d, with %d MiB of text", maxTemplates, cluster.MaxExpansionBytes>>20)
	}
	err := CheckConfig(in)
	for _, key := range in.Unset {
		if _, set := in.Set[key]; set && err == nil {
			return cluster.Invalid("config", "%s cannot be both set and unset", key)
		}
	}
	return err
}
