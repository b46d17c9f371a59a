package server

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

// modelEnvironment is the clone of the project shop.
const modelEnvironment cluster.ProjectName = "shop-qa"

func (m *model) state() *cluster.State { return m.leader().server.Store.State() }

// interrupt runs begin, and changes the leader once the log has grown by the given number of entries, unless that is 0. It
// returns when finished reports true, with the number of entries until then in m.entries.
func (m *model) interrupt(entries int, begin func() error, finished func() bool) error {
	store, done, stepped := m.leader().server.Store, make(chan struct{}), make(chan struct{})
	first := store.State().Index()
	if err := begin(); err != nil {
		return err
	}
	go func() {
		defer close(stepped)
		if entries == 0 {
			return
		}
		select {
		case <-store.Changed(first + uint64(entries) - 1):
			_ = store.Step(m.ctx()) // the step's result is the same without a change
		case <-done:
		}
	}()
	defer func() { close(done); <-stepped }()
	m.title += fmt.Sprintf(" (leader change after %d entries)", entries)
	for range 3000 {
		if passTime(200 * time.Millisecond); finished() {
			m.entries = int(m.state().Index() - first)
			return nil
		}
	}
	return errors.New("the step does not end")
}

func (m *model) runInterruptedTask(entries int, step api.TaskStep) error {
	var task *api.TaskInfo
	err := m.interrupt(entries, func() (err error) {
		task, err = m.client().StartTask(m.ctx(), api.StartTask{Steps: []api.TaskStep{step}})
		return err
	}, func() bool {
		if now, err := m.client().Task(m.ctx(), task.ID); err == nil { // it fails during an election
			task = now
		}
		return task.State != cluster.TaskRunning
	})
	if err == nil && task.Error != nil {
		err = fmt.Errorf("the task of an accepted plan has failed: %v", task.Error)
	}
	return err
}

// share sets a shared variable of shop, or of its clone if a is odd.
func (m *model) share(a, entries int) error {
	name, value := pick([]cluster.ProjectName{"shop", modelEnvironment}, a), fmt.Sprint("shared-", m.next())
	before := m.state()
	for _, app := range before.Members(name) {
		m.ask(app.Name, "shared variable")
	}
	lacking := func() bool {
		return slices.ContainsFunc(m.state().MembersInOrder(name), func(app *cluster.App) bool {
			replicas := m.replicas(app.Name)
			return app.Service == nil && len(replicas) > 0 && replicas[0].Env["SHARED"].Reveal() != value
		})
	}
	err := m.interrupt(entries, func() error { return m.client().ChangeProjectConfig(m.ctx(), name, assignments("SHARED="+value)) },
		func() bool { return !lacking() && m.busy() == nil })
	if err != nil {
		return err
	}
	for _, app := range before.Members(name) {
		if n := m.state().LookupApp(app.Name).Latest - app.Latest; app.Service == nil && n != 1 || app.Service != nil && n != 0 {
			return fmt.Errorf("%s has got %d releases", app.Name, n)
		}
	}
	return nil
}

// cloneShop replaces the clone of shop. It gets a copy of the data if a is odd.
func (m *model) cloneShop(a, entries int) error {
	if err := m.destroyClone(0, 0); err != nil && cluster.KindOf(err) != cluster.KindNotFound {
		return err
	}
	in, backedUp := api.CloneProject{From: "shop", Environment: "qa", CopyData: a%2 == 1}, map[string]string{}
	for service, app := range m.state().Members("shop") {
		if _, err := m.mounted(app.Name); err != nil || !in.CopyData {
			continue
		}
		v, good, _, err := m.backUpAndDamage(app.Name)
		if backedUp[service] = good; err != nil {
			return err
		}
		if app.Service != nil { // a restore first brings its backup up to date
			backedUp[service] = m.diskOf(v).read(v.ID)
		}
	}
	plan, err := m.client().PlanClone(m.ctx(), in)
	switch {
	case err != nil:
		return err
	case len(plan.Refusals) > 0:
		return fmt.Errorf("the plan has refusals: %+v", plan.Refusals)
	case len(plan.Verdict.Unplaced) > 0:
		return cluster.Conflict("unplaceable", "there is no room")
	}
	in.IfPlan = plan.ID
	err = cmp.Or(m.runInterruptedTask(entries, api.TaskStep{Clone: &in}), m.settle())
	switch {
	case m.setupFails():
		return m.wantClosedClone(err)
	case err != nil:
		return err
	}
	return m.wantClone(backedUp)
}

// setupFails reports whether shop has the failing setup job of applyWithSetup.
func (m *model) setupFails() bool {
	app := m.state().Members("shop")["setup"]
	if app == nil {
		return false
	}
	r, err := m.state().Release(app.Name, app.Current)
	return err == nil && strings.HasSuffix(strings.Join(r.Processes[cluster.ProcessMain].Command, " "), "exit 1")
}

// wantClosedClone requires that a clone has ended at its setup job without admitting visitors, and then destroys it.
func (m *model) wantClosedClone(failure error) error {
	if !strings.Contains(fmt.Sprint(failure), "service setup: did not succeed") {
		return fmt.Errorf("the setup job fails, and the clone returns %v", failure)
	}
	if web := m.state().Members(modelEnvironment)["web"]; web == nil || !m.closed(web.Name) {
		return fmt.Errorf("the clone's setup job has failed, but its web service is not closed: %+v", web)
	}
	return m.destroyClone(0, 0)
}

// wantClone requires that the clone has each service of shop in one release, with the content of its backup or none.
func (m *model) wantClone(backedUp map[string]string) error {
	st := m.state()
	for service, source := range st.Members("shop") {
		app := st.Members(modelEnvironment)[service]
		if app == nil || app.Service == nil && (app.Latest != 1 || m.imageOf(app.Name) != m.imageOf(source.Name)) {
			return fmt.Errorf("the clone of %s is %+v", source.Name, app)
		}
		if _, err := m.mounted(source.Name); err == nil {
			if err := m.wantContent(app.Name, backedUp[service]); err != nil {
				return err
			}
		}
	}
	if p, _ := st.Project(modelEnvironment); p.Cloning != "" || len(p.Config) > 0 {
		return fmt.Errorf("the clone is %+v", p)
	}
	return nil
}

func (m *model) imageOf(name cluster.AppName) string {
	r, _ := m.state().Release(name, cmp.Or(m.state().LookupApp(name), &cluster.App{}).Current)
	return cmp.Or(r, &cluster.Release{}).Image.Digest
}

func (m *model) destroyClone(int, int) error {
	st := m.state()
	for _, app := range st.Members(modelEnvironment) {
		m.ask(app.Name, "")
		for v := range st.VolumesOf(app.Name) {
			m.asked = append(m.asked, "data of "+string(v.ID))
		}
	}
	if err := m.client().DestroyProject(m.ctx(), modelEnvironment, modelEnvironment, true); err != nil {
		return err
	}
	maps.DeleteFunc(m.secrets, func(key, _ string) bool { return strings.HasPrefix(key, string(modelEnvironment)+" ") })
	return m.interrupt(0, func() error { return nil }, func() bool {
		left, _ := m.state().Project(modelEnvironment)
		return !slices.ContainsFunc(left.Former, func(app cluster.AppName) bool { return !m.state().NameHasOnlyBackups(app) })
	})
}

// writeInClone changes the clone's volumes. The facts then show whether any other volume has changed.
func (m *model) writeInClone(int, int) error {
	var err error = cluster.NotFound("project", "there is no clone")
	for _, app := range m.state().MembersInOrder(modelEnvironment) {
		if v, none := m.mounted(app.Name); none == nil {
			_, err = m.write(v), nil
		}
	}
	return err
}

// promoteClone deploys new code to the clone's web service, and promotes the clone to shop.
func (m *model) promoteClone(_, entries int) error {
	before := m.state()
	from, to := before.Members(modelEnvironment)["web"], before.Members("shop")["web"]
	if from == nil || to == nil {
		return cluster.NotFound("project", "a project has no web service")
	}
	if err := cmp.Or(m.deploy(from.Name, 0), m.settle()); err != nil {
		return err
	}
	in := api.PromoteProject{From: modelEnvironment, To: "shop"}
	plan, err := m.client().PlanPromotion(m.ctx(), in)
	if err != nil {
		return err
	}
	in.Releases = plan.Releases()
	if err := m.runInterruptedTask(entries, api.TaskStep{PromoteProject: &in}); err != nil {
		return err
	}
	for service, app := range before.Members("shop") {
		_, planned := in.Releases[service]
		if n := m.state().LookupApp(app.Name).Latest - app.Latest; planned && n != 1 || !planned && n != 0 {
			return fmt.Errorf("%s has got %d releases, and the plan is %v", app.Name, n, in.Releases)
		}
	}
	if m.imageOf(to.Name) != m.imageOf(from.Name) {
		return fmt.Errorf("%s does not run the promoted image", to.Name)
	}
	return nil
}

// observeProjects records the shared variable of each service. It requires that no database has it, and that the clone
// shares no secret, volume or link target with an app outside it.
func (m *model) observeProjects() error {
	st, holders := m.state(), map[string]*cluster.App{}
	for app := range st.Apps() {
		for _, replica := range m.replicas(app.Name) {
			if value := replica.Env["SHARED"].Reveal(); value != "" && (app.Service != nil || app.Project == nil) {
				return fmt.Errorf("%s has a shared variable", app.Name)
			} else if app.Project != nil {
				m.facts[m.label(app.Name)+" shared variable"] = value
			}
			held := []string{"app " + string(app.Name)}
			for key, value := range replica.Env {
				if u, err := url.Parse(value.Reveal()); err == nil && u.User != nil {
					password, _ := u.User.Password()
					held = append(held, password)
				} else if strings.HasPrefix(key, "GENERATED_") || key == "SHARED" || key == "MARKER" {
					held = append(held, value.Reveal())
				}
			}
			for _, mount := range replica.Mounts {
				held = append(held, "volume "+string(mount.Volume))
			}
			for _, l := range replica.Links {
				held = append(held, "app "+string(l.To))
			}
			for _, thing := range held {
				if other := holders[thing]; other != nil && inClone(other) != inClone(app) {
					return fmt.Errorf("%s and %s share %s", app.Name, other.Name, thing)
				}
				holders[thing] = app
			}
		}
	}
	return nil
}

func inClone(app *cluster.App) bool {
	return app.Project != nil && app.Project.Name == modelEnvironment
}

// Each operation is repeated with a leader change after its first entry in the log, after its second, and so on.
func TestModelProjectsSurviveALeaderChangeAfterEachEntry(t *testing.T) {
	for name, c := range map[string]struct{ before, each []modelStep }{
		"clone":    {each: []modelStep{{"clone", 1, 0}}},
		"promote":  {before: []modelStep{{"clone", 0, 0}}, each: []modelStep{{"promote the clone", 0, 0}}},
		"share":    {before: []modelStep{{"clone", 0, 0}}, each: []modelStep{{"share a variable", 0, 0}}},
		"commit":   {before: []modelStep{{"push a commit", 0, 0}}, each: []modelStep{{"push a commit", 1, 0}}},
		"rehearse": {before: []modelStep{{"deploy", 0, 0}}, each: []modelStep{{"rehearse in a task", 0, 0}}},
		"approve":  {each: []modelStep{{"push a commit", 0, 0}, {"push a removal", 0, 0}, {"approve the commit", 0, 0}}},
	} {
		t.Run(name, func(t *testing.T) {
			repository := newModelRepository(t)
			inBubble(t, func(t *testing.T) {
				m := newModel(t)
				m.repository = repository
				run := func(steps []modelStep) {
					for _, s := range steps {
						if err := m.run(s); err != nil || strings.Contains(m.title, refusedMark) {
							t.Fatalf("%s: %v", m.title, err)
						}
					}
				}
				run(slices.Concat(c.before, c.each))
				total := m.entries
				for entries := 1; entries <= total; entries++ {
					c.each[len(c.each)-1].b = entries
					run(c.each)
				}
				t.Logf("%d leader changes", total)
			})
		})
	}
}
