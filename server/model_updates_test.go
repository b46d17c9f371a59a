package server

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/updates"
)

// stubRegistry has the image web:1.0.0, a new major version, and the patches that a test publishes. Those with an odd number
// crash.
type stubRegistry struct {
	mu      sync.Mutex
	patches []int
	// moves counts how often the tags have moved, and requests how often a repository was opened.
	moves, requests int
	failure         error
}

func (r *stubRegistry) with(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *stubRegistry) open(context.Context, *cluster.App, string) (_ updates.Repository, err error) {
	r.with(func() { r.requests++; err = r.failure })
	return r, err
}

func (r *stubRegistry) Tags(context.Context) ([]string, error) {
	tags := []string{"1.0.0", "2.0.0", "latest"}
	r.with(func() {
		for _, n := range r.patches {
			tags = append(tags, fmt.Sprint("1.0.", n))
		}
	})
	return tags, nil
}

func (r *stubRegistry) Digest(_ context.Context, tag string) (digest string, _ error) {
	r.with(func() { digest = stubDigest(tag, r.moves) })
	return digest, nil
}

func stubDigest(tag string, moves int) string {
	return fmt.Sprintf("sha256:%x", sha256.Sum256(fmt.Append(nil, tag, moves)))
}

// stubPull returns the Procfile and the digest of an image of stubRegistry, or false for another image. A tag has its first
// digest.
func stubPull(ref string) (procfile, digest string, ok bool) {
	v, _ := cluster.ParseImageVersion(ref)
	if !strings.HasPrefix(ref, "web:") || len(v.Numbers) != 3 {
		return "", "", false
	}
	_, tag := cluster.SplitImage(ref)
	_, digest, _ = strings.Cut(ref, "@")
	return pick([]string{"web: ok\n", "web: crash 3\n"}, v.Numbers[2]), cmp.Or(digest, stubDigest(tag, 0)), true
}

// closedWindow is a schedule whose window never opens during a test.
const closedWindow = "0 0 1 6 *"

func (m *model) imageStatus(app cluster.AppName) *api.ImageStatus {
	s, _ := m.leader().client.ImageStatus(m.ctx(), app)
	return cmp.Or(s, &api.ImageStatus{})
}

func (m *model) webService() cluster.AppName {
	return cmp.Or(m.leader().server.Store.State().Members("shop")["web"], &cluster.App{Name: "shop-web"}).Name
}

// applyWithUpdates applies a file that always has web:1.0.0. It must keep what updates have made of that.
func (m *model) applyWithUpdates(a, _ int) error {
	services := modelServices(a, 0)
	services[0] = strings.Replace(services[0], `"web:0"`, `"web:1.0.0", pull_policy: always, x-paas: {updates: patch}`, 1)
	before := m.imageStatus(m.webService()).Image
	m.ask(m.webService(), "update policy")
	if err := m.applyServices(services, m.confirm); err != nil {
		return err
	}
	want := "web:1.0.0"
	if v, _ := cluster.ParseImageVersion(before); len(v.Numbers) == 3 && v.Numbers[2]%2 == 0 {
		want = before
	}
	if s := m.imageStatus(m.webService()); s.Image != want || s.Policy != cluster.UpdatesPatch {
		return fmt.Errorf("the service has %s with the policy %s, want %s with patch", s.Image, s.Policy, want)
	}
	return errorOf(m.client().SetUpdatePolicy(m.ctx(), m.webService(), cluster.UpdateSettings{Schedule: closedWindow}))
}

func (m *model) setUpdatePolicy(app cluster.AppName, n int) error {
	m.ask(app, "update policy")
	in := cluster.UpdateSettings{Policy: pick(cluster.UpdatePolicies(), n), Schedule: closedWindow}
	m.title += " " + string(in.Policy)
	return errorOf(m.client().SetUpdatePolicy(m.ctx(), app, in))
}

func (m *model) checkImage(app cluster.AppName, _ int) error {
	m.frozen = true
	return errorOf(m.client().CheckImage(m.ctx(), app))
}

// The patches that openWindow publishes.
const (
	goodPatch = iota
	crashingPatch
	patchWithoutBackup
	patchKinds
)

// openWindow publishes a patch of the kind a, and lets one window of the project's web service pass. Unless b is 0, the leader
// changes after b-1 further changes of the state, counted from the start of the update.
func (m *model) openWindow(a, b int) error {
	app, kind, registry := m.webService(), a%patchKinds, m.leader().registry
	before := m.imageStatus(app)
	if before.Policy != cluster.UpdatesPatch || before.Held != "" {
		return cluster.Conflict("updates", "the service follows no patches")
	}
	patch := 2*m.next() + kind%2
	registry.with(func() { registry.patches = append(registry.patches, patch) })
	image := fmt.Sprint("web:1.0.", patch)
	m.title += " " + image
	m.ask(app, "updates")
	m.breakBackups(kind == patchWithoutBackup)
	defer m.breakBackups(false)
	if err := m.passWindow(app, b, pick([]func(*host){stepDown, restartHost}, a/patchKinds)); err != nil {
		return err
	}
	after := m.imageStatus(app)
	phase, running := pick([]cluster.UpdatePhase{cluster.UpdateSucceeded, cluster.UpdateFailed, cluster.UpdateSkipped}, kind), before.Image
	if kind == goodPatch {
		running = image
	}
	if x := cmp.Or(after.Last, &cluster.ImageUpdate{}); after.Image != running || x.Phase != phase || x.To.Name != image {
		return fmt.Errorf("the service has %s after the update %+v, want %s and %s", after.Image, x, running, phase)
	}
	return m.checkBackedUp(app, after.Last)
}

func stepDown(h *host)    { _ = h.stepDown() }
func restartHost(h *host) { h.stop(); h.start() }

func (m *model) breakBackups(broken bool) {
	for _, h := range m.servers {
		h.agent.disk.with(func() { h.agent.disk.unreadable = broken })
	}
}

// passWindow opens one window of an app, and waits for its update. See openWindow for steps.
func (m *model) passWindow(app cluster.AppName, steps int, endTerm func(*host)) error {
	opens := time.Now().UTC().Add(time.Minute + time.Second).Truncate(time.Minute)
	schedule := func(text string) error {
		return errorOf(m.client().SetUpdatePolicy(m.ctx(), app, cluster.UpdateSettings{Schedule: text}))
	}
	if err := schedule(opens.Format("4 15 * * *")); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(m.ctx(), 10*time.Minute)
	defer cancel()
	leader, first := m.leader(), uint64(0)
	if err := leader.server.Until(ctx, func(st *cluster.State) (bool, error) {
		u := st.LookupApp(app).OwnUpdates()
		if u.Handled.Before(opens) {
			return false, nil
		}
		first = cmp.Or(first, st.Index())
		return !u.Last.Active() || st.Index()+1 >= first+uint64(steps), nil
	}); err != nil {
		return fmt.Errorf("the window did not open: %v", err)
	}
	if steps > 0 {
		m.title += fmt.Sprintf(" with a new leader in %+v", m.imageStatus(app).Last.Phase)
		endTerm(leader)
		passTime(5 * steadyLead)
	}
	for m.leader().server.Store.State().LookupApp(app).OwnUpdates().Last.Active() {
		if passTime(time.Second); ctx.Err() != nil {
			return errors.New("the update does not end")
		}
	}
	return schedule(closedWindow)
}

// checkBackedUp requires that an update has a release only after a backup of the app's volumes and linked databases.
func (m *model) checkBackedUp(name cluster.AppName, x *cluster.ImageUpdate) error {
	st := m.leader().server.Store.State()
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
		return !at.Before(x.StartedAt.Truncate(time.Second)) && !at.After(r.CreatedAt)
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
	st := m.leader().server.Store.State()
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

// TestModelUpdatesSurviveLeaderChanges interrupts an update after each of its changes of the state. With MODEL_SEEDS, each
// kind of update meets each kind of leader change at each point.
func TestModelUpdatesSurviveLeaderChanges(t *testing.T) {
	rounds := 1
	if os.Getenv("MODEL_SEEDS") != "" {
		rounds = 4
	}
	for round := range rounds {
		steps := []modelStep{{"apply with updates", 0, 0}, {"open a window", patchWithoutBackup + round%2*patchKinds, 1 + round%2}}
		for at := 1; at <= 14; at++ {
			kind := pick([]int{goodPatch, crashingPatch, goodPatch + patchKinds, crashingPatch + patchKinds}, at+round)
			steps = append(steps, modelStep{"open a window", kind, at})
		}
		story, err := runModel(t, append(steps, modelStep{"apply with updates", 0, 0}))
		if text := strings.Join(story, "\n  "); err != nil || strings.Contains(text, refusedMark) {
			t.Errorf("%v\nafter:\n  %s", err, text)
		}
	}
}
