package imageupdates

import (
	"cmp"
	"context"
	"errors"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/server/deploy/registries"
	"paas/store/command"
)

// checkTimeout limits all requests of one check.
const checkTimeout = 45 * time.Second

// Repository is the part of a registry that has the versions of one image; see registries.Reader.
type Repository interface {
	Tags(ctx context.Context) ([]string, error)
	Digest(ctx context.Context, tag string) (string, error)
}

// OpenFunc returns the repository of an app's image.
type OpenFunc func(ctx context.Context, app *cluster.App, image string) (Repository, error)

// Config configures a Manager.
type Config struct {
	Pipeline pipeline.Pipeline
	Perform  control.PerformFunc
	// BackUp is that of api.BackupService.
	BackUp func(context.Context, cluster.AppName, cluster.VolumeName, api.BackUp, func(api.Progress)) (*api.DeployResult, error)
	// Mark returns the restore point of an app whose volumes were backed up since a time, or nil.
	Mark func(ctx context.Context, app *cluster.App, saved []*cluster.Volume, since time.Time) *cluster.RestorePoint
	// Open is nil for real registries.
	Open OpenFunc
}

// Manager implements api.UpdateService, and runs the policies.
type Manager struct {
	*control.Plane
	config Config
}

// New returns a Manager.
func New(p *control.Plane, c Config) *Manager {
	if c.Open == nil {
		c.Open = func(ctx context.Context, app *cluster.App, image string) (Repository, error) {
			return registries.OpenReader(ctx, p, app, image)
		}
	}
	return &Manager{p, c}
}

// Part returns the leader's loop, the metric and the API service.
func (m *Manager) Part() control.Part {
	return control.Part{Leading: []control.Loop{{Name: "image updates", Run: m.run}}, Metrics: new(sampler).samples,
		Operations: []control.Operation{m.operation()}, API: func(all *api.Services) { all.Updates = m }}
}

// sampler computes the metric of the alert image-outdated. It is not safe for concurrent use.
type sampler struct {
	at   time.Time
	sets []metric.SampleSet
}

// sampleInterval spares the leader a scan of all apps for each sample of a value that changes daily.
const sampleInterval = time.Minute

func (s *sampler) samples(st *cluster.State) []metric.SampleSet {
	if time.Since(s.at) < sampleInterval {
		return s.sets
	}
	s.at, s.sets = time.Now(), nil
	for app := range st.Apps() {
		if app.Updates != nil && app.Updates.Settings.Policy.Checks() && !app.Destroying {
			set := metric.SampleSet{Labels: []string{"app", string(app.Name)}}
			set.Add(metric.AppImageOutdated, metric.BoolValue(outdated(describe(st, app, s.at))))
			s.sets = append(s.sets, set)
		}
	}
	return s.sets
}

func (m *Manager) ImageUpdates(ctx context.Context) ([]api.ImageStatus, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	all := []api.ImageStatus{}
	for app := range st.Apps() {
		listed := imageOf(st, app) != "" || app.OwnUpdates().Settings.Policy.Checks()
		if listed && !st.Temporary(app) && !app.Destroying && rest.ActorFrom(ctx).May(cluster.RoleViewer, app.Name) {
			all = append(all, describe(st, app, time.Now()))
		}
	}
	return all, nil
}

func (m *Manager) ImageStatus(ctx context.Context, name cluster.AppName) (*api.ImageStatus, error) {
	st, app, err := m.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	return new(describe(st, app, time.Now())), nil
}

func (m *Manager) SetUpdatePolicy(ctx context.Context, name cluster.AppName, in cluster.UpdateSettings) (*api.ImageStatus, error) {
	if err := in.Validate(); err != nil {
		return nil, err
	}
	if _, err := in.Windows(); err != nil { // the command cannot read the zone database
		return nil, err
	}
	if _, err := m.Store.Propose(ctx, command.SetUpdates{By: m.By(ctx), App: name, Settings: in}); err != nil {
		return nil, err
	}
	return m.ImageStatus(ctx, name)
}

func (m *Manager) StartUpdate(ctx context.Context, name cluster.AppName) (*api.ImageStatus, error) {
	st, app, err := m.FindApp(ctx, name)
	if err == nil {
		err = checkable(st, app)
	}
	if err != nil {
		return nil, err
	}
	next, _ := choose(st, app, app.OwnUpdates().Check)
	refused := cluster.Conflict("updates", "app %s was not updated", name)
	if next == nil {
		return nil, refused.Because("no newer image is known").WithFix("ask the registry", "paas updates --check -a %s", name)
	}
	if why := hold(st, app); why != "" {
		return nil, refused.Because("%s", why)
	}
	if _, err := m.Store.Propose(ctx, command.BeginUpdate{By: m.By(ctx), App: name, From: imageOf(st, app), To: *next}); err != nil {
		return nil, err
	}
	return m.ImageStatus(ctx, name)
}

func (m *Manager) CheckImage(ctx context.Context, name cluster.AppName) (*api.ImageStatus, error) {
	st, app, err := m.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	record := command.RecordImageCheck{App: name, ID: app.Identity()}
	if err := checkable(st, app); err != nil {
		return nil, err
	}
	if err := command.CheckLevel(st, record); err != nil {
		return nil, err
	}
	if last := app.OwnUpdates().Check; last == nil || !last.RateLimited || !time.Now().Before(last.RetryAt) {
		record.Check, record.By = m.check(ctx, app, imageOf(st, app)), control.Platform()
		if ctx.Err() != nil { // the registry is not at fault
			return nil, context.Cause(ctx)
		}
		if _, err := m.Store.Propose(ctx, record); err != nil {
			return nil, err
		}
	}
	return m.ImageStatus(ctx, name)
}

// check asks the registry about an image. A failure keeps the previous result for that image, apart from a digest
// that was read before it.
func (m *Manager) check(ctx context.Context, app *cluster.App, image string) cluster.ImageCheck {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	found, err := m.lookUp(ctx, app, image)
	now := time.Now().UTC()
	found.At = now
	if err == nil {
		return found
	}
	kept := cluster.ImageCheck{Image: image}
	if last := app.OwnUpdates().Check; last != nil && last.Image == image {
		kept = *last
	}
	kept.Digest = cmp.Or(found.Digest, kept.Digest)
	kept.Error, kept.RetryAt = control.PlainLine(control.FailureText(err)), now.Add(retryPause)
	if kept.RateLimited = errors.Is(err, registries.ErrRateLimited); kept.RateLimited {
		kept.RetryAt = now.Add(rateLimitPause)
	}
	return kept
}

func (m *Manager) lookUp(ctx context.Context, app *cluster.App, image string) (found cluster.ImageCheck, err error) {
	repository, err := m.config.Open(ctx, app, image)
	if err != nil {
		return found, err
	}
	found.Image = image
	_, tag := cluster.SplitImage(image)
	found.Digest, err = repository.Digest(ctx, tag)
	_, versioned := cluster.ParseImageVersion(image)
	// A database's version is changed by an upgrade. A tag that is gone may still have successors.
	if !versioned || app.Service != nil || err != nil && !errors.Is(err, registries.ErrNotFound) {
		return found, err
	}
	tags, err := findTags(ctx, repository, image)
	if err != nil && found.Digest != "" && digestSuffices(app.OwnUpdates().Settings.Policy, err) {
		return found, nil
	} else if err != nil {
		return found, err
	}
	var patches []string
	patches, found.Newest = newerTags(image, tags)
	for _, ref := range patches {
		_, tag := cluster.SplitImage(ref)
		if digest, err := repository.Digest(ctx, tag); err == nil {
			found.Patches = append(found.Patches, cluster.Base{Name: ref, Digest: digest})
		} else if !errors.Is(err, registries.ErrNotFound) {
			return found, err
		}
	}
	return found, nil
}

// digestSuffices reports whether a check succeeds although the listing of tags has failed with err. Some registries list
// no tags.
func digestSuffices(policy cluster.UpdatePolicy, err error) bool {
	if policy == cluster.UpdatesDigest {
		return !errors.Is(err, registries.ErrRateLimited)
	}
	return policy != cluster.UpdatesPatch && errors.Is(err, registries.ErrNotFound)
}
