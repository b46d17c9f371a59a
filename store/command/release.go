package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// CreateRelease makes a release from a finished build or image and begins its
// deployment. It is refused while another deployment of the app is active.
type CreateRelease struct {
	By
	App         cluster.AppName
	Description string
	Build       cluster.BuildID
	Commit      string
	Image       cluster.Image
	Processes   map[cluster.ProcessType]cluster.Process
	Rollout     cluster.Rollout
	// DefaultConfig is set for keys that the app does not have yet (app.json env).
	DefaultConfig map[string]cluster.Secret
	// DefaultFormation is used for types without a quantity, on the first release or in a review app;
	// a type with a volume gets one at most.
	DefaultFormation map[cluster.ProcessType]int
	// Push is the branch that moves when the deployment succeeds, at the same index;
	// nil if it comes of no push.
	Push *cluster.RefMove
	// Canary is the wish for a canary; nil is none. Where none is possible the release is
	// rolled out at once, and the deployment says why.
	Canary *cluster.Canary `cbor:",omitempty"`
	// Pushed and Prebuilt are the release's.
	Pushed   bool   `cbor:",omitempty"`
	Prebuilt string `cbor:",omitempty"`
	// Variants are the image for further architectures.
	Variants []cluster.Image `cbor:",omitempty"`
	// Origin and PromotedFrom are the release's.
	Origin       *cluster.Origin `cbor:",omitempty"`
	PromotedFrom cluster.AppName `cbor:",omitempty"`
	// CommitInfo is the release's.
	CommitInfo *cluster.CommitInfo `cbor:",omitempty"`
	// Files are the release's.
	Files []cluster.ReleaseFile `cbor:",omitempty"`
	// Declaration and SourceDigest are the release's.
	Declaration  *cluster.Declaration `cbor:",omitempty"`
	SourceDigest string               `cbor:",omitempty"`
	// SetConfig and UnsetConfig change the app's config in the same release.
	SetConfig   map[string]cluster.Secret `cbor:",omitempty"`
	UnsetConfig []string                  `cbor:",omitempty"`
	// Mounts replace those of a Compose service; nil keeps them.
	Mounts *cluster.MountSet `cbor:",omitempty"`
	// IfLatest refuses the release unless it is the app's latest release number; nil accepts any.
	IfLatest *cluster.ReleaseVersion `cbor:",omitempty"`
}

func (c CreateRelease) fieldLevel() int {
	if c.Origin != nil || c.PromotedFrom != "" || len(c.Files) > 0 || c.Declaration != nil || c.SourceDigest != "" ||
		len(c.SetConfig)+len(c.UnsetConfig) > 0 || c.IfLatest != nil || c.Mounts != nil || c.CommitInfo != nil {
		return cluster.LevelDelivery
	}
	return 0
}

func (c CreateRelease) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := noActiveDeployment(d, c.App); err != nil {
		return Outcome{}, err
	}
	c.Processes = withDefaults(c.Processes)
	if err := c.check(d.State()); err != nil {
		return Outcome{}, err
	}
	if err := cmp.Or(CheckLatest(&app, c.IfLatest), c.changeConfig(d, &app)); err != nil {
		return Outcome{}, err
	}
	for key, value := range c.DefaultConfig { // each key once: order does not matter
		if _, set := app.Config[key]; !set {
			app.Config[key] = value
		}
	}
	if app.Latest == 0 || app.IsReview() {
		app.Formation = cluster.CloneConfig(app.Formation)
		for t, n := range c.DefaultFormation { // each type once: order does not matter
			if _, set := app.Formation[t]; !set {
				if singleUser(d.State(), c.App, t, n) != nil {
					n = 1
				}
				app.Formation[t] = n
			}
		}
	}
	d.PutApp(app)
	return startRelease(c.By, d, cluster.Release{
		App: c.App, Description: c.Description, Build: c.Build, Commit: c.Commit, Image: c.Image,
		Processes: c.Processes, Rollout: c.Rollout, Pushed: c.Pushed, Prebuilt: c.Prebuilt, Variants: c.Variants,
		Origin: c.Origin, PromotedFrom: c.PromotedFrom, Files: c.Files, Declaration: c.Declaration, SourceDigest: c.SourceDigest,
		Mounts: c.Mounts, CommitInfo: c.CommitInfo,
	}, c.Push, c.Canary)
}

// CheckLatest returns a KindConflict error unless latest is nil or the number of the app's latest release.
func CheckLatest(app *cluster.App, latest *cluster.ReleaseVersion) error {
	if latest == nil || *latest == app.Latest {
		return nil
	}
	return cluster.Conflict("plan_stale", "app %s has changed since the plan was made", app.Name).
		Because("its latest release is now %s", app.Latest).WithHint("review the new plan: paas plan")
}

// changeConfig gives app a copy of its config with SetConfig and UnsetConfig applied.
func (c CreateRelease) changeConfig(d *cluster.Draft, app *cluster.App) error {
	change, old := ChangeConfig{By: c.By, App: c.App, Set: c.SetConfig, Unset: c.UnsetConfig}, app.Config
	app.Config = cluster.CloneConfig(old)
	if len(change.Set)+len(change.Unset) == 0 {
		return nil
	}
	if err := change.check(app); err != nil {
		return err
	}
	maps.Copy(app.Config, change.Set)
	for _, key := range change.Unset {
		delete(app.Config, key)
	}
	change.audit(d, old)
	return nil
}

// check validates everything that the builder and the user gave.
func (c CreateRelease) check(s *cluster.State) error {
	for _, err := range []error{
		cluster.ValidateLine("description", c.Description), cluster.ValidateCommit(c.Commit), c.Image.Validate(),
		cluster.ValidateProcesses(c.Processes), c.Rollout.Validate(), c.checkCanary(), checkSecrets(c.DefaultConfig), c.checkPush(s),
		cluster.ValidateFiles(c.Files),
	} {
		if err != nil {
			return err
		}
	}
	for _, t := range slices.Sorted(maps.Keys(c.DefaultFormation)) {
		if err := checkQuantity(s, &cluster.App{}, t, c.DefaultFormation[t]); err != nil {
			return err
		}
	}
	for _, v := range c.Variants {
		if err := v.Validate(); err != nil {
			return err
		}
	}
	if c.Prebuilt != "" {
		if err := cluster.ValidateImageRef(c.Prebuilt); err != nil {
			return err
		}
	}
	if c.Build == "" {
		return nil
	}
	b, err := s.Build(c.Build)
	if err != nil {
		return err
	}
	if b.App != c.App || b.State != cluster.BuildSucceeded {
		return cluster.Conflict("build", "build %s cannot be released", b.ID).Because("it is a %s build of app %s", b.State, b.App)
	}
	return nil
}

// withDefaults fills in reservations that were left open: without one a node
// would never be full.
func withDefaults(m map[cluster.ProcessType]cluster.Process) map[cluster.ProcessType]cluster.Process {
	out := cluster.CloneConfig(m)
	for t, p := range out { // each type once: order does not matter
		if p.MemoryBytes == 0 {
			p.MemoryBytes = cluster.DefaultMemoryBytes
		}
		if p.CPUMilli == 0 {
			p.CPUMilli = cluster.DefaultCPUMilli
		}
		out[t] = p
	}
	return out
}

// Rollback makes a new release from an old one, config included. To is 0 for
// the newest succeeded release before the current one. Only succeeded releases
// are eligible, or with Again only failed ones: what they lacked may be there now.
type Rollback struct {
	By
	App   cluster.AppName
	To    cluster.ReleaseVersion
	Again bool `cbor:",omitempty"`
}

func (c Rollback) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := noActiveDeployment(d, c.App); err != nil {
		return Outcome{}, err
	}
	if c.Again {
		return c.again(d, &app)
	}
	if app.Current == 0 {
		return Outcome{}, noRelease(c.App)
	}
	old, err := c.target(d.State(), &app)
	if err != nil {
		return Outcome{}, err
	}
	app.Config = cluster.CloneConfig(old.Config)
	d.PutApp(app)
	next := *old
	if next.Mounts, err = restoredMounts(d.State(), old); err != nil {
		return Outcome{}, err
	}
	next.RollbackOf, next.Description = old.Version, fmt.Sprintf("Rollback to %s", old.Version)
	return startRelease(c.By, d, next, nil, nil)
}

// again makes a new release from one that failed.
func (c Rollback) again(d *cluster.Draft, app *cluster.App) (Outcome, error) {
	old, err := d.State().Release(app.Name, c.To)
	if err != nil {
		return Outcome{}, err
	}
	if old.State != cluster.ReleaseFailed {
		return Outcome{}, cluster.Conflict("release_not_failed", "%s of app %s cannot be retried", old.Version, app.Name).Because("it did not fail").
			WithHint(fmt.Sprintf("roll back to it instead: paas rollback %s -a %s", old.Version, app.Name))
	}
	// Before the first success, changes of the config make no release, and a failure does not revert them.
	if app.Current != 0 || d.State().Settings().FeatureLevel < cluster.LevelDelivery {
		app.Config = cluster.CloneConfig(old.Config)
		d.PutApp(*app)
	}
	next := *old
	if next.Mounts, err = restoredMounts(d.State(), old); err != nil {
		return Outcome{}, err
	}
	next.RollbackOf, next.Description = 0, fmt.Sprintf("Try %s again", old.Version)
	return startRelease(c.By, d, next, nil, nil)
}

// target finds the release to go back to.
func (c Rollback) target(s *cluster.State, app *cluster.App) (*cluster.Release, error) {
	var before *cluster.Release
	var eligible []string
	for r := range s.Releases(app.Name) {
		if r.State != cluster.ReleaseSucceeded || r.Version == app.Current {
			continue
		}
		eligible = append(eligible, r.Version.String())
		if r.Version < app.Current {
			before = r
		}
	}
	if c.To == 0 {
		if before == nil {
			return nil, cluster.Conflict("no_rollback", "app %s has nothing to roll back to", app.Name).Because("no release before %s succeeded", app.Current)
		}
		return before, nil
	}
	old, err := s.Release(app.Name, c.To)
	if err != nil {
		return nil, err
	}
	if old.Version == app.Current {
		return nil, cluster.Conflict("release_current", "%s of app %s is already the current release", old.Version, app.Name)
	}
	if old.State != cluster.ReleaseSucceeded {
		e := cluster.Conflict("release_failed", "cannot roll back to %s of app %s", old.Version, app.Name).Because("it failed to start, or crashed after going live")
		if len(eligible) > 0 {
			e = e.WithHint("choose one of: " + strings.Join(eligible, ", "))
		}
		return nil, e
	}
	return old, nil
}

// Target returns the release whose image and config c would bring back in s, or why there is none.
func (c Rollback) Target(s *cluster.State) (*cluster.Release, error) {
	app, err := s.App(c.App)
	if err != nil {
		return nil, err
	}
	if c.Again {
		return s.Release(c.App, c.To)
	}
	return c.target(s, app)
}
