package databases

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/server/data/volumes"
	"paas/store/command"
)

// world is a cluster with the app blog. Its databases are played by servers.
type world struct {
	*datatest.Cluster
	manager *Manager
	links   api.LinkService
	copies  api.BackupService
	servers *servers
}

// inWorld runs a subtest with a new world in fake time.
func inWorld(t *testing.T, name string, test func(*world)) {
	t.Run(name, func(t *testing.T) { withWorld(t, test) })
}

func withWorld(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{Cluster: datatest.New(t), servers: &servers{all: map[cluster.AppName]*server{}}}
		w.Scripts = w.servers.play
		w.changeLeader()
		w.Propose(command.CreateApp{By: control.Platform(), Name: "blog"})
		w.Deploy("blog")
		test(w)
	})
}

// changeLeader replaces the managers with ones that know only the state.
func (w *world) changeLeader() {
	spaces := w.Fleet.Spaces().Of
	files := volumes.New(w.Plane, volumes.Config{Backups: w.Backups, Sessions: w.Cluster, Reports: w.Fleet.Volumes(), Spaces: spaces})
	w.manager = New(w.Plane, Config{Deployer: w.Deployer, Sessions: w.Cluster, Backups: w.Backups, Volumes: files, Spaces: spaces})
	files.RestoreDatabasesWith(w.manager)
	var all api.Services
	files.Part().API(&all)
	w.manager.Part().API(&all)
	w.links, w.copies = all.Links, all.Backups
	w.Lead(files.Part(), w.manager.Part())
}

// create creates a database. By default, that is a tiny Postgres named db.
func (w *world) create(in api.CreateService) error {
	in.Name, in.Plan = cmp.Or(in.Name, "db"), cmp.Or(in.Plan, "tiny")
	if in.From == "" {
		in.Kind = cmp.Or(in.Kind, "postgres")
	}
	return datatest.ErrorOf(w.manager.CreateService(w.Context(), in, nil))
}

// addDatabase creates db on node a.
func (w *world) addDatabase() {
	w.T.Helper()
	w.Must(w.create(api.CreateService{Node: "a"}))
}

// addLinkedDatabase creates db, and links blog to it with the additional database queue.
func (w *world) addLinkedDatabase() {
	w.T.Helper()
	w.addDatabase()
	w.Must(w.link(api.CreateLink{To: "db", Databases: []string{"queue"}}))
}

// link links blog, and waits for its deployment.
func (w *world) link(in api.CreateLink) error {
	_, err := w.links.Link(w.Context(), "blog", in)
	w.AwaitDeployment("blog")
	return err
}

func (w *world) setVariable(key string, value cluster.Redacted) {
	w.T.Helper()
	sealed, err := w.Seal(w.App("blog").Key(), map[string]cluster.Redacted{key: value})
	w.Must(err)
	w.Propose(command.ChangeConfig{By: control.Platform(), App: "blog", Set: sealed})
	w.AwaitDeployment("blog")
}

// wantVariable checks a variable of blog; "" stands for a missing one.
func (w *world) wantVariable(key, want string) {
	w.T.Helper()
	app := w.App("blog")
	config, err := w.Unseal(app.Key(), app.Config)
	w.Must(err)
	if got := config[key].Reveal(); got != want {
		w.T.Errorf("blog has %s=%q, want %q", key, got, want)
	}
}

func (w *world) urlOf(name cluster.AppName) string {
	w.T.Helper()
	printed, err := w.manager.ServiceURL(w.Context(), name)
	w.Must(err)
	return printed.URL
}

// loginOf returns the newest login of a database as "USER PASSWORD".
func (w *world) loginOf(name cluster.AppName) string {
	w.T.Helper()
	u, err := url.Parse(w.urlOf(name))
	w.Must(err)
	password, _ := u.User.Password()
	return u.User.Username() + " " + password
}

// wantLogins checks the logins that the server of a database accepts.
func (w *world) wantLogins(name cluster.AppName, want ...string) {
	w.T.Helper()
	if got := w.servers.get(name).logins; got != strings.Join(want, "\n")+"\n" {
		w.T.Errorf("%s accepts the logins %q, want %q", name, got, want)
	}
}

// dataOf returns the volume of a database's primary.
func (w *world) dataOf(name cluster.AppName) *cluster.Volume {
	w.T.Helper()
	return w.VolumeOf(name, w.App(name).Service.Volume())
}

func (w *world) wantData(name cluster.AppName, want string) {
	w.T.Helper()
	if got := w.Read(w.dataOf(name)); got != want {
		w.T.Errorf("%s has the data %q, want %q", name, got, want)
	}
}

// awaitGone waits until neither a database nor a volume of it is left.
func (w *world) awaitGone(name cluster.AppName) {
	w.T.Helper()
	w.Await(string(name)+" and its volumes are gone", func(st *cluster.State) bool {
		return st.LookupApp(name) == nil && slices.Collect(st.VolumesOf(name)) == nil
	})
}

func (w *world) clearFaults() {
	w.ClearFaults()
	w.servers.setFaults(faults{})
}

// refusal is a request that must fail, and change nothing.
type refusal struct {
	prepare func(*world) // may be nil
	request func(*world) error
	kind    cluster.Kind
	text    string
}

// testRefusals calls setUp before the preparation of each case.
func testRefusals(t *testing.T, setUp func(*world), all map[string]refusal) {
	for name, c := range all {
		inWorld(t, name, func(w *world) {
			setUp(w)
			if c.prepare != nil {
				c.prepare(w)
			}
			w.WantRefusal(func() error { return c.request(w) }, c.kind, c.text)
		})
	}
}
