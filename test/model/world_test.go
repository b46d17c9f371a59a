//go:build slow

package model

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/builder"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/server/data/recovery"
	"paas/server/deploy"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

// model is a cluster under the model test.
type model struct {
	t        *testing.T
	servers  servertest.Group
	programs *servertest.StubPrograms
	assets   *modelAssets
	forge    *forgetest.Server
	// channels is nil until the cluster has notification channels.
	channels *modelChannels
	// names has the present names of the apps blog and staging.
	names [2]cluster.AppName
	// labels identify apps across renames, by their IDs.
	labels   map[cluster.AppID]string
	projects map[cluster.ProjectName]*modelProject
	users    []*modelUser
	counter  int
	// s3 is nil until the cluster has its bucket.
	s3     *fakes3.Server
	bucket recovery.BucketSource
	// completed has the replicas that had exited when their hosts were lost. A recovery does not run them again.
	completed []mesh.Assignment

	// step is running, and title has the arguments that it has chosen. user makes its requests; nil is the cluster's owner.
	step  modelStep
	title string
	user  *modelUser
	intent
	// violations has the results of the step's checkpoints, and checked is the state at the last one.
	violations error
	checked    *cluster.State
	// entries is the result of the last call of interrupt.
	entries int

	history
}

// modelCluster is the size of a cluster. Each server is also a node.
type modelCluster struct {
	servers     int
	memoryBytes int64
}

// roomyNode is enough memory for everything that a sequence creates.
const roomyNode = 32 << 30

// startModel starts a cluster without apps. Only the first server has flags for ACME.
func startModel(t *testing.T, size modelCluster) *model {
	programs, assets := newStubPrograms(), &modelAssets{files: map[string][]string{}}
	first := servertest.MakeHost(t, func(s *servertest.StubImages, _ builder.Config) (deploy.Images, error) {
		return modelImages{s, programs, assets}, nil
	})
	first.Catalogs, first.Agent.Programs, first.Agent.MemoryBytes = &movingRepository{}, programs, size.memoryBytes
	first.RaftTimeout, first.ACME = servertest.SteadyLead, mesh.ACMESettings{Directory: "https://ca.example.com/directory", Email: "ops@example.com"}
	m := &model{t: t, servers: servertest.GrowGroup(t, first, size.servers), programs: programs, names: [2]cluster.AppName{"blog", "staging"},
		labels: map[cluster.AppID]string{}, projects: map[cluster.ProjectName]*modelProject{}, history: newHistory(), assets: assets}
	for _, h := range m.servers {
		h.Agent.Disk.With(func() { h.Agent.Disk.Dump = "empty" })
	}
	return m
}

// inWorld runs a test on a cluster with users. Apps and projects are created when a step first needs them.
func inWorld(t *testing.T, size modelCluster, test func(*model)) {
	forge := forgetest.New(t, cluster.ForgeNone) // a bubble's time would stand still while its own Git server listens
	servertest.InBubble(t, func(t *testing.T) {
		m := startModel(t, size)
		m.forge = forge
		m.leader().CreateApp("lobby")
		if err := cmp.Or(m.createUsers("lobby"), m.check()); err != nil {
			t.Fatal(err)
		}
		test(m)
	})
}

// modelPlace is where an app stands, whatever its name: "blog", "staging", or a project's service such as "shop-qa/web".
type modelPlace string

// modelProjects returns the projects. shop has prebuilt images and Valkey, and site has source code and Postgres.
func modelProjects() []cluster.ProjectName { return []cluster.ProjectName{"shop", "site"} }

// placesAround returns the places in a project and in its environment, and last that of an app with the same kind of database.
func placesAround(root cluster.ProjectName) []modelPlace {
	p := modelPlace(root)
	return []modelPlace{p + "/web", p + "-qa/web", p + "/store", p + "-qa/store", map[modelPlace]modelPlace{"shop": "blog", "site": "staging"}[p]}
}

// project returns "" for the place of an app of its own.
func (p modelPlace) project() cluster.ProjectName {
	return cluster.ProjectName(p[:max(0, strings.Index(string(p), "/"))])
}

func (p modelPlace) service() string { return string(p[strings.Index(string(p), "/")+1:]) }

// root returns the project around which the place is.
func (p modelPlace) root() cluster.ProjectName {
	if p == "staging" || strings.HasPrefix(string(p), "site") {
		return "site"
	}
	return "shop"
}

func (p modelPlace) databaseKind() string {
	return map[cluster.ProjectName]string{"shop": "valkey", "site": "postgres"}[p.root()]
}

// occupant returns the app in a place, or nil.
func (m *model) occupant(p modelPlace) *cluster.App {
	if p.project() == "" {
		return m.state().LookupApp(m.names[slices.Index(modelProjects(), p.root())])
	}
	return m.state().Members(p.project())[p.service()]
}

// populate returns the app in a place. If there is none, it creates one, and gives the users their roles.
func (m *model) populate(p modelPlace) (cluster.AppName, error) {
	if m.occupant(p) == nil {
		if err := m.prepare(func() error { return cmp.Or(m.createIn(p), m.grantRoles("", 0)) }); err != nil {
			return "", err
		}
	}
	return m.occupant(p).Name, nil
}

func (m *model) createIn(p modelPlace) (err error) {
	switch name := p.project(); {
	case name == "":
		app := m.names[slices.Index(modelProjects(), p.root())]
		if err = m.create(app); err == nil {
			err = m.link(app, 0)
		}
	case name != p.root() && len(m.state().Members(name)) == 0:
		if _, err = m.populate(modelPlace(string(p.root()) + "/" + p.service())); err == nil {
			err = m.cloneProject(api.CloneProject{From: p.root(), Environment: "qa"}, 0)
		}
		return err
	default:
		err = m.applyFile(name, m.project(name).file.without("no-"+p.service()), m.confirm)
	}
	if err != nil {
		return err
	}
	return m.scheduleBackups(m.occupant(p).Name, 1)
}

func (m *model) state() *cluster.State { return m.leader().Server.Store.State() }

// current returns the release that an app runs, or an empty one.
func (m *model) current(name cluster.AppName) *cluster.Release {
	st := m.state()
	r, _ := st.Release(name, cmp.Or(st.LookupApp(name), &cluster.App{}).Current)
	return cmp.Or(r, &cluster.Release{})
}

func (m *model) ctx() context.Context { return m.t.Context() }

func (m *model) leader() *servertest.Host {
	for _, h := range m.servers {
		if term, _ := h.Server.CurrentTerm(); term != nil && h.Stop != nil {
			return h
		}
	}
	at, _ := m.servers.Leader()
	return m.servers[at]
}

func (m *model) client() *api.Client {
	if m.user != nil {
		return m.user.clientOf(m.leader())
	}
	return m.leader().Client
}

func (m *model) next() int { m.counter++; return m.counter }

// label returns the identity of an app, such as "blog#1", or "" if there is no such app.
func (m *model) label(name cluster.AppName) string {
	app, err := m.state().App(name)
	if err != nil {
		return ""
	}
	key := app.ID
	if m.labels[key] == "" {
		m.labels[key] = fmt.Sprintf("%s#%d", name, m.next())
	}
	return m.labels[key]
}

// settle waits until nothing is in progress.
func (m *model) settle() (err error) {
	for range 1500 {
		servertest.PassTime(200 * time.Millisecond)
		if err = m.busy(); err == nil {
			return nil
		}
	}
	return err
}

func (m *model) busy() error {
	st := m.state()
	for name := range m.projects {
		if last := m.lastCommit(name); last.Commit != "" && !last.State.Ended() && last.State != cluster.CommitHeld {
			return fmt.Errorf("the commit of %s stays %s", name, last.State)
		}
	}
	for app := range st.Apps() {
		wanted := 0
		if r, err := st.Release(app.Name, app.Current); err == nil {
			for t := range r.Processes {
				wanted += app.Scaled(t) // no operation leaves a process stopped
			}
		}
		replicas := slices.Collect(st.ReplicasOf(app.Name))
		if app.Destroying || st.ActiveDeployment(app.Name) != nil || len(replicas) != wanted ||
			slices.ContainsFunc(replicas, func(a *cluster.Allocation) bool {
				return a.Desired != cluster.DesiredRun || a.Observed.State != cluster.AllocationHealthy && !a.Completed() ||
					st.Outdated(app, a)
			}) {
			return fmt.Errorf("%s does not settle; it has %d of %d replicas", app.Name, len(replicas), wanted)
		}
		if v, err := m.mounted(app.Name); err == nil && app.Service != nil && len(m.programs.LoginsOf(v.ID)) == 0 {
			return fmt.Errorf("%s does not get its logins", app.Name)
		}
	}
	return servertest.AwaitsSchedule(st)
}

// replicas returns what the nodes run for an app.
func (m *model) replicas(app cluster.AppName) (all []mesh.Assignment) {
	st := m.state()
	for a := range st.ReplicasOf(app) {
		if i := slices.IndexFunc(m.completed, func(r mesh.Assignment) bool { return r.ID == a.ID }); i >= 0 && a.Completed() {
			all = append(all, m.completed[i])
		}
	}
	for _, h := range m.servers {
		h.Agent.Mu.Lock()
		for a := range st.ReplicasOf(app) {
			if r := h.Agent.Replicas[a.ID]; r != nil {
				all = append(all, r.Assignment)
			}
		}
		h.Agent.Mu.Unlock()
	}
	return all
}

// takeStarted returns the replicas that have started since the last call.
func (m *model) takeStarted() (all []mesh.Assignment) {
	for _, h := range m.servers {
		h.Agent.Mu.Lock()
		all, h.Agent.Started = append(all, h.Agent.Started...), nil
		h.Agent.Mu.Unlock()
	}
	return all
}
