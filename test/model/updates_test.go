//go:build slow

package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// closedWindow is a schedule whose window never opens during a test.
const closedWindow = "0 0 1 6 *"

func (m *model) imageStatus(app cluster.AppName) *api.ImageStatus {
	s, _ := m.leader().Client.ImageStatus(m.ctx(), app)
	return cmp.Or(s, &api.ImageStatus{})
}

func (m *model) setUpdatePolicy(app cluster.AppName, n int) error {
	m.ask(app, "update policy")
	in := cluster.UpdateSettings{Policy: servertest.Pick(cluster.UpdatePolicies(), n), Schedule: closedWindow}
	m.title += " " + string(in.Policy)
	return servertest.ErrorOf(m.client().SetUpdatePolicy(m.ctx(), app, in))
}

func (m *model) checkImage(app cluster.AppName, _ int) error {
	if m.current(app).Prebuilt == "" {
		if err := m.prepare(func() error { return m.followPatches(app) }); err != nil {
			return err
		}
	}
	m.frozen = true
	return servertest.ErrorOf(m.client().CheckImage(m.ctx(), app))
}

// The patches that openWindow publishes.
const (
	goodPatch = iota
	crashingPatch
	patchWithoutBackup
	patchWithOtherVolume
	patchKinds
	// patchOverUnsavedFiles is any patch for an app with hasUnsavedFiles. It must be skipped.
	patchOverUnsavedFiles
)

// hasUnsavedFiles reports whether a Compose service has lost the volume at its image's VOLUME. A new replica would lack the
// files that it has written there since.
func (m *model) hasUnsavedFiles(app cluster.AppName) (declared bool) {
	r := m.current(app)
	image, _, _ := strings.Cut(r.Prebuilt, "@")
	m.programs.With(func() { declared = m.programs.Volumes[image] != nil })
	return declared && r.Declaration != nil && servertest.ErrorOf(m.mounted(app)) != nil
}

// followPatches gives an app a third-party image with the policy patch.
func (m *model) followPatches(app cluster.AppName) (err error) {
	if name := m.step.place.project(); name != "" {
		err = m.applyFile(name, m.project(name).file.with("updates-"+m.step.place.service()), m.confirm)
	} else {
		m.ask(app, "image", "update policy", toOpen, toRegress)
		_, err = m.client().DeployImage(m.ctx(), app, api.DeployImage{Image: "web:1.0.0"}, nil)
	}
	if err != nil {
		return err
	}
	in := cluster.UpdateSettings{Schedule: closedWindow}
	if m.imageStatus(app).Policy != cluster.UpdatesPatch {
		in.Policy = cluster.UpdatesPatch
	}
	return servertest.ErrorOf(m.client().SetUpdatePolicy(m.ctx(), app, in))
}

func (m *model) openWindow(app cluster.AppName, n int) error { return m.patch(app, n, m.passWindow) }
func (m *model) updateNow(app cluster.AppName, n int) error  { return m.patch(app, n, m.requestUpdate) }

// updateTrigger starts the update of an app, and waits for its end. Unless steps is 0, the leader changes after steps-1
// further changes of the state, counted from the start of the update.
type updateTrigger func(app cluster.AppName, steps int, endTerm func(*servertest.Host)) error

// patch publishes a patch, and triggers an update. The last digit of n in base 2*patchKinds chooses the kind of patch and
// of leader change, and the rest is the argument steps of trigger.
func (m *model) patch(app cluster.AppName, n int, trigger updateTrigger) error {
	if s := m.imageStatus(app); s.Policy != cluster.UpdatesPatch || !strings.HasPrefix(s.Image, "web:1.0.") {
		if err := m.prepare(func() error { return m.followPatches(app) }); err != nil {
			return err
		}
	}
	before, kind := m.imageStatus(app), n%patchKinds
	if before.Held != "" {
		return cluster.Conflict("updates", "updates are on hold: %s", before.Held)
	}
	for _, job := range m.state().Dependencies(m.state().LookupApp(app)) {
		if job.Project.Service == "migrate" && !m.hasMigrated(job.Name) { // then no update may change the image
			m.frozen, kind = true, goodPatch
		}
	}
	if servertest.ErrorOf(m.mounted(app)) != nil && kind != crashingPatch {
		kind = goodPatch
	}
	var declared []string
	m.programs.With(func() { declared = m.programs.Volumes[before.Image] })
	if kind == patchWithOtherVolume && declared == nil {
		if err := m.prepare(func() error { return m.openWindow(app, goodPatch) }); err != nil {
			return err
		}
	}
	return m.update(app, kind, n, trigger)
}

// update publishes a patch of a kind, and requires its result. The image declares the app's mount as a VOLUME.
func (m *model) update(app cluster.AppName, kind, n int, trigger updateTrigger) error {
	patch, registry := 2*m.next(), m.leader().Registry
	image := fmt.Sprint("web:1.0.", patch)
	registry.With(func() { registry.Patches = []int{patch} })
	m.title += " " + image
	if v, err := m.mounted(app); err == nil {
		m.programs.With(func() { m.programs.Volumes[image] = []string{v.Path} })
	}
	if m.hasUnsavedFiles(app) {
		kind = patchOverUnsavedFiles
	}
	m.ask(app, "updates")
	switch kind {
	case goodPatch:
		m.ask(app, "image")
	case crashingPatch:
		defer m.crashNextRelease(app)()
	case patchWithoutBackup:
		m.breakBackups(true)
		defer m.breakBackups(false)
	case patchWithOtherVolume:
		m.frozen = true
		m.programs.With(func() { m.programs.Volumes[image] = []string{"/var/lib/data"} })
	}
	steps := n / (2 * patchKinds) * min(1, len(m.servers)-1)
	if err := trigger(app, steps, servertest.Pick([]func(*servertest.Host){stepDown, restartHost}, n/patchKinds)); err != nil || m.frozen {
		return err
	}
	after := m.imageStatus(app)
	phase := cmp.Or(map[int]cluster.UpdatePhase{goodPatch: cluster.UpdateSucceeded, crashingPatch: cluster.UpdateFailed}[kind],
		cluster.UpdateSkipped)
	if m.commandWasInterrupted(app) && steps > 0 && kind == goodPatch { // no leader runs it a second time
		kind, phase = crashingPatch, cluster.UpdateFailed
	}
	if x := cmp.Or(after.Last, &cluster.ImageUpdate{}); (after.Image == image) != (kind == goodPatch) || x.Phase != phase || x.To.Name != image {
		return fmt.Errorf("the service has %s after the update %+v, want %s", after.Image, x, phase)
	}
	return m.checkBackedUp(app, after.Last)
}

// commandWasInterrupted reports whether a leader change has ended the release command of the app's latest deployment.
func (m *model) commandWasInterrupted(app cluster.AppName) (interrupted bool) {
	for x := range m.state().Deployments(app) {
		interrupted = x.Failure != nil && x.Failure.Code == "release.interrupted"
	}
	return interrupted
}

func stepDown(h *servertest.Host) { _ = h.StepDown() }

func restartHost(h *servertest.Host) { h.Stop(); h.Start() }

func (m *model) breakBackups(broken bool) {
	for _, h := range m.servers {
		h.Agent.Disk.With(func() { h.Agent.Disk.Unreadable = broken })
	}
}

// passWindow is the updateTrigger that opens one window.
func (m *model) passWindow(app cluster.AppName, steps int, endTerm func(*servertest.Host)) error {
	opens := time.Now().UTC().Add(time.Minute + time.Second).Truncate(time.Minute)
	schedule := func(text string) error {
		return servertest.ErrorOf(m.client().SetUpdatePolicy(m.ctx(), app, cluster.UpdateSettings{Schedule: text}))
	}
	if err := schedule(opens.Format("4 15 * * *")); err != nil {
		return err
	}
	opened := func(u cluster.ImageUpdates) bool { return !u.Handled.Before(opens) }
	return cmp.Or(m.awaitUpdate(app, opened, steps, endTerm), schedule(closedWindow))
}

// requestUpdate is the updateTrigger of a user who does not wait for a window.
func (m *model) requestUpdate(app cluster.AppName, steps int, endTerm func(*servertest.Host)) error {
	if err := servertest.ErrorOf(m.client().CheckImage(m.ctx(), app)); err != nil {
		return err
	}
	if err := servertest.ErrorOf(m.client().StartUpdate(m.ctx(), app)); err != nil {
		return err
	}
	return m.awaitUpdate(app, func(cluster.ImageUpdates) bool { return true }, steps, endTerm)
}

// awaitUpdate is the part of an updateTrigger that waits.
func (m *model) awaitUpdate(app cluster.AppName, begun func(cluster.ImageUpdates) bool, steps int, endTerm func(*servertest.Host)) error {
	ctx, cancel := context.WithTimeout(m.ctx(), 10*time.Minute)
	defer cancel()
	leader, first := m.leader(), uint64(0)
	if err := leader.Server.Until(ctx, func(st *cluster.State) (bool, error) {
		u := st.LookupApp(app).OwnUpdates()
		if !begun(u) {
			return false, nil
		}
		first = cmp.Or(first, st.Index())
		return !u.Last.Active() || st.Index()+1 >= first+uint64(steps), nil
	}); err != nil {
		return fmt.Errorf("the update did not begin: %v", err)
	}
	if steps > 0 {
		m.title += fmt.Sprintf(" with a new leader in %+v", m.imageStatus(app).Last.Phase)
		endTerm(leader)
		servertest.PassTime(5 * servertest.SteadyLead)
	}
	for m.state().LookupApp(app).OwnUpdates().Last.Active() {
		servertest.PassTime(time.Second)
		if ctx.Err() != nil {
			return errors.New("the update does not end")
		}
	}
	return nil
}

// checkBackedUp requires that an update has a release only after a backup of the app's volumes and linked databases.
func (m *model) checkBackedUp(name cluster.AppName, x *cluster.ImageUpdate) error {
	st := m.state()
	r, err := st.Release(name, x.After+1)
	if (err != nil) != (x.Phase == cluster.UpdateSkipped) || st.LookupApp(name).Latest > x.After+1 {
		return fmt.Errorf("the update %+v has the wrong releases; the latest is %s", x, st.LookupApp(name).Latest)
	} else if err != nil {
		return nil
	}
	owners := []cluster.AppName{name}
	for _, l := range st.LookupApp(name).Links {
		if st.LookupApp(l.To).Service != nil {
			owners = append(owners, l.To)
		}
	}
	recent := func(at time.Time) bool {
		return !at.Before(x.StartedAt.Truncate(time.Second)) && !at.After(r.CreatedAt.Add(logLead))
	}
	for _, owner := range owners {
		archives, err := m.client().Archives(m.ctx(), owner)
		for v := range st.VolumesOf(owner) {
			saved := func(a api.ArchiveInfo) bool { return a.Volume == v.Name && slices.ContainsFunc(a.Full, recent) }
			if v.Attached() && !slices.ContainsFunc(archives, saved) {
				return fmt.Errorf("volume %s of %s has no backup from before %s: %+v, %v", v.Name, owner, r.Version, archives, err)
			}
		}
	}
	return nil
}

// observeUpdates records each app's policy and latest update. No image may be released by two updates, and none may be a new
// major version.
func (m *model) observeUpdates() error {
	st := m.state()
	for app := range st.Apps() {
		u, label := app.OwnUpdates(), m.label(app.Name)
		if st.Temporary(app) {
			if app.Updates != nil {
				return fmt.Errorf("the temporary app %s has %+v", app.Name, u)
			}
			continue
		}
		if !u.FromFile {
			m.facts[label+" update policy"] = string(u.Settings.WithDefaults().Policy)
		}
		m.facts[label+" updates"] = fmt.Sprint(u.Last, u.Tried)
		released := map[string]bool{}
		for r := range st.Releases(app.Name) {
			if released[r.Description] || r.Prebuilt == "web:2.0.0" {
				return fmt.Errorf("%s of %s must not exist: %s", r.Version, app.Name, r.Description)
			}
			released[r.Description] = strings.HasPrefix(r.Description, "Update ")
		}
	}
	return nil
}
