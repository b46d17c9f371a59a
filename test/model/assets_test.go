//go:build slow

package model

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"paas/api"
	"paas/builder/registry"
	"paas/cluster"
	"paas/server/servertest"
)

// assetsDir is the directory that the model's apps name for their assets.
const assetsDir = "public/assets"

// modelAssets plays the files in images. Each build makes one asset, which is named by the digest of its image.
type modelAssets struct {
	mu sync.Mutex
	// files has the sorted assets of the images that keep some of earlier builds.
	files map[string][]string
}

// of returns the assets in an image.
func (a *modelAssets) of(digest string) []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if files := a.files[digest]; files != nil {
		return files
	}
	return []string{digest}
}

// KeepAssets adds the assets of the previous image, which gives the image another digest, as in a real registry.
func (s modelImages) KeepAssets(_ context.Context, image, previous cluster.Image, dir string) (registry.KeptAssets, error) {
	if dir != assetsDir {
		return registry.KeptAssets{}, fmt.Errorf("there are no assets in %q", dir)
	}
	own := s.assets.of(image.Digest)
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(own, s.assets.of(previous.Digest)))))
	image.Digest = servertest.StubDigest(fmt.Sprint(image.Digest, all), 0)
	s.assets.mu.Lock()
	defer s.assets.mu.Unlock()
	s.assets.files[image.Digest] = all
	return registry.KeptAssets{Image: image, Files: len(all) - len(own)}, nil
}

// deployWithAssets deploys code that names its assets, or in a quarter of the cases withdraws them. The new replicas must
// have all assets of the old ones, however those got their image, or else none.
func (m *model) deployWithAssets(app cluster.AppName, n int) error {
	dir, before := servertest.Pick([]string{assetsDir, assetsDir, assetsDir, cluster.NoAssets}, n), m.current(app)
	if err := m.deployWith(app, map[string]string{"Procfile": fmt.Sprintln("web: ok", m.next()), "assets": dir}, api.DeploySettings{}); err != nil {
		return err
	}
	if d := before.Declaration; d != nil && d.Rollout.Assets != "" { // the Compose file overrides the code
		dir = d.Rollout.Assets
	}
	old, now := m.assets.of(before.Image.Digest), m.assets.of(m.imageOf(app))
	kept := slices.DeleteFunc(slices.Clone(old), func(file string) bool { return !slices.Contains(now, file) })
	want := 0
	if dir == assetsDir && before.Version != 0 {
		want = len(old)
	}
	if len(kept) != want || len(now) != want+1 {
		return fmt.Errorf("with assets = %q, %s has %d assets, and %d of the %d in %s", dir, app, len(now), len(kept), len(old), before.Version)
	}
	return nil
}

// observeAssets records the assets that the replicas of each app serve, and the setting. Both change only with the image.
func (m *model) observeAssets() error {
	var errs []error
	st := m.state()
	for app := range st.Apps() {
		r := m.current(app.Name)
		if st.Temporary(app) || r.Version == 0 {
			continue
		}
		files := m.assets.of(r.Image.Digest)
		m.facts[m.label(app.Name)+" image assets"] = fmt.Sprintf("%q has %.15s", r.Rollout.Assets, files)
		errs = append(errs, m.checkNewBuild(app.Name, r))
		for _, replica := range m.replicas(app.Name) {
			if got := m.assets.of(replica.Image.Digest); !slices.Equal(got, files) {
				errs = append(errs, fmt.Errorf("a replica of %s has the assets %.15s, but %s has %.15s", app.Name, got, r.Version, files))
			}
		}
		if len(files) > 1 && r.Declaration == nil && r.Rollout.Assets != assetsDir {
			errs = append(errs, fmt.Errorf("%s of %s has old assets, although its setting is %q", r.Version, app.Name, r.Rollout.Assets))
		}
	}
	return errors.Join(errs...)
}

// checkNewBuild requires that a new build whose release names its assets has those that the app served at the last check.
func (m *model) checkNewBuild(app cluster.AppName, r *cluster.Release) error {
	label, files, known := m.label(app), m.assets.of(r.Image.Digest), m.served[r.Image.Digest] != nil
	old := m.served[label]
	m.served[label], m.served[r.Image.Digest] = files, files
	lost := slices.DeleteFunc(slices.Clone(old), func(file string) bool { return slices.Contains(files, file) })
	for earlier := range m.state().Releases(app) { // a failed release is returned to, or tried again
		known = known || earlier.Version < r.Version && earlier.Image.Digest == r.Image.Digest
	}
	if !known && r.Rollout.Assets == assetsDir && r.PromotedFrom == "" && len(lost) > 0 {
		return fmt.Errorf("%s of %s names its assets, but lacks %.15s", r.Version, app, lost)
	}
	return nil
}
