package checklist

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/server/control/controltest"
	"paas/services"
)

// scenario is a cluster that a test changes step by step.
type scenario struct {
	*cluster.Draft
	t     *testing.T
	certs Certificates
	entry *api.Entry
}

func newScenario(t *testing.T) *scenario {
	st := controltest.New(t).Store.State()
	s := &scenario{Draft: st.Draft(st.Index() + 1), t: t}
	s.PutSettings(cluster.Settings{ID: st.Settings().ID, Domain: "apps.test"})
	s.servers("a")
	return s
}

// servers replaces all nodes with one server for each of zones.
func (s *scenario) servers(zones ...string) {
	st := s.State()
	s.Draft = st.Draft(st.Index() + 1)
	for n := range st.Nodes() {
		s.RemoveNode(n.ID)
	}
	for i, zone := range zones {
		s.PutNode(cluster.Node{ID: cluster.NodeID(fmt.Sprint("n", i)), Zone: zone, Server: true, Router: true})
	}
}

func (s *scenario) web(app cluster.App, replicas int, check cluster.CheckKind) {
	app.Current, app.Formation = 1, map[cluster.ProcessType]int{"web": replicas}
	s.PutApp(app)
	s.PutRelease(cluster.Release{App: app.Name, Version: 1,
		Processes: map[cluster.ProcessType]cluster.Process{"web": {Check: cluster.Check{Kind: check}}}})
}

// want requires an item's state, which is "" if it does not apply, and a part of its text or command.
func (s *scenario) want(id string, state api.ChecklistState, text string) {
	s.t.Helper()
	var got api.ChecklistItem
	for _, item := range Evaluate(s.State(), s.certs, s.entry) {
		if item.ID == id {
			got = item
		}
	}
	if got.State != state || !strings.Contains(got.Text+"; "+got.Command, text) {
		s.t.Errorf("%s is %+v, want %q with %q", id, got, state, text)
	}
	if state != "" && !strings.Contains(string(fixture.ReadFile(s.t, "../../../docs/start/production.md")), "## "+got.Title+"\n") {
		s.t.Errorf("the manual has no section %q", got.Title)
	}
}

func TestBucketNeedsItsKeyToBeRead(t *testing.T) {
	s := newScenario(t)
	s.want("off-site-backups", "open", "paas backup storage set")
	s.want("backup-key", "", "")
	s.PutBackupSettings(&cluster.BackupSettings{Bucket: &cluster.Bucket{}})
	s.want("off-site-backups", "done", "")
	s.want("backup-key", "open", "never")
	s.Event(time.Time{}, cluster.Event{Action: "backup.revealed"})
	s.want("backup-key", "done", "")
	for range cluster.KeptEvents {
		s.Draft = s.State().Draft(s.State().Index() + 1)
		s.Event(time.Time{}, cluster.Event{Action: "app.scaled"})
	}
	s.want("backup-key", "unknown", "recently")
}

func TestStandbyDoesNotReplaceBackups(t *testing.T) {
	s := newScenario(t)
	s.want("backup-schedules", "", "")
	db := &cluster.Service{Kind: "postgres", Version: "17"}
	s.PutApp(cluster.App{Name: "db", Service: db, Pair: &cluster.Pair{}})
	s.PutVolume(cluster.Volume{ID: "vol-1", App: "db", Name: db.Volume(), Node: "n0", Process: "db", Written: true})
	s.want("backup-schedules", "open", "paas databases backup db --schedule on")
	s.PutArchive(cluster.Archive{ID: "x", App: "db", Volume: db.Volume(), Scheduled: true})
	s.want("backup-schedules", "done", "")
}

func TestCertificatesAndNotifications(t *testing.T) {
	s := newScenario(t)
	s.want("public-certificates", "", "")
	s.PutDomain(cluster.Domain{Host: "shop.example.com", App: "shop"})
	s.want("public-certificates", "done", "")
	s.certs.Missing = strings.Fields("a b c d e f g")
	s.want("public-certificates", "open", "e and 2 more; paas settings set")
	s.certs.ACME = true
	s.want("public-certificates", "open", "paas domains")
	s.want("notification-channel", "open", "")
	s.PutAlertTarget(cluster.AlertTarget{Name: "ops"})
	s.want("notification-channel", "done", "ops")
}

func TestOwnersNeedMoreThanAPassword(t *testing.T) {
	s := newScenario(t)
	owner := cluster.User{Name: "owner", Rights: cluster.Rights{Role: cluster.RoleOwner}}
	s.PutUser(owner)
	s.PutUser(cluster.User{Name: "viewer", Password: "hash", Rights: cluster.Rights{Role: cluster.RoleViewer}})
	s.want("owner-accounts", "open", "no owner")
	owner.Password, owner.Passkeys = "hash", []cluster.Passkey{{}}
	s.PutUser(owner)
	s.want("owner-accounts", "open", "off for owner;")
	owner.Codes = &cluster.Codes{}
	s.PutUser(owner)
	s.want("owner-accounts", "done", "")
}

func TestOnlyAppsThatCanFollowTheAdviceAreListed(t *testing.T) {
	s := newScenario(t)
	s.web(cluster.App{Name: "review", Child: &cluster.Child{}}, 1, cluster.CheckTCP)
	s.web(cluster.App{Name: "stopped", Stopped: []cluster.ProcessType{"web"}}, 1, cluster.CheckTCP)
	s.want("http-checks", "", "")
	s.web(cluster.App{Name: "wiki"}, 1, cluster.CheckHTTP)
	s.PutVolume(cluster.Volume{ID: "vol-1", App: "wiki", Name: "data", Node: "n0", Process: "web", Path: "/data", Written: true})
	s.want("backup-schedules", "open", "paas volumes backup data -a wiki")
	s.want("redundant-replicas", "", "")
	s.web(cluster.App{Name: "shop"}, 1, cluster.CheckTCP)
	s.want("http-checks", "open", "for shop;")
	s.want("redundant-replicas", "open", "for shop; paas scale web=2 -a shop")
	s.web(cluster.App{Name: "shop", Autoscale: map[cluster.ProcessType]cluster.Autoscale{"web": {Min: 1, Max: 5}}}, 3, cluster.CheckHTTP)
	s.want("redundant-replicas", "open", "paas autoscale set web --min 2 -a shop")
	s.web(cluster.App{Name: "shop", Autoscale: map[cluster.ProcessType]cluster.Autoscale{"web": {Min: 1, Max: 1}}}, 1, cluster.CheckHTTP)
	s.want("redundant-replicas", "open", "--min 2 --max 2")
	s.web(cluster.App{Name: "shop"}, 2, cluster.CheckHTTP)
	s.want("http-checks", "done", "")
	s.want("redundant-replicas", "done", "")
	s.web(cluster.App{Name: "shop"}, 2, cluster.CheckImage)
	s.want("http-checks", "done", "HEALTHCHECK for shop")
}

func TestServersMustKeepAQuorum(t *testing.T) {
	s := newScenario(t)
	for zones, want := range map[string]api.ChecklistState{
		"a": "open", "a b": "open", "a a b": "open", "a a b c": "open", "a a a": "done", "a b c": "done", "a a b b c": "done",
	} {
		s.servers(strings.Fields(zones)...)
		s.want("redundant-servers", want, "")
	}
}

func TestSeveralRoutersNeedAFailoverAddress(t *testing.T) {
	s := newScenario(t)
	s.entry = &api.Entry{Kind: api.EntryNone}
	s.want("failover-address", "", "")
	s.servers("a", "b", "c")
	s.want("failover-address", "open", "paas help failover-address")
	s.entry = &api.Entry{Kind: api.EntryFloating, Routers: []cluster.NodeID{"n0"}}
	s.want("failover-address", "open", "paas cluster status")
	s.entry.Routers = append(s.entry.Routers, "n1")
	s.want("failover-address", "done", "")
}

func TestStandbysAreAdvisedOnlyWhereTheyCanTakeOver(t *testing.T) {
	s := newScenario(t)
	s.PutApp(cluster.App{Name: "db", Service: &cluster.Service{Kind: "postgres"}})
	s.PutApp(cluster.App{Name: "cache", Service: &cluster.Service{Kind: "valkey", Cache: true}})
	s.PutApp(cluster.App{Name: "maria", Service: &cluster.Service{Kind: "mariadb"}})
	s.want("database-standbys", "", "")
	s.servers("a", "b", "c")
	s.want("database-standbys", "open", "for db;")
	s.PutApp(cluster.App{Name: "db", Service: &cluster.Service{Kind: "postgres"}, Pair: &cluster.Pair{}})
	s.want("database-standbys", "done", "")
}

func TestConnectionsMustSufficeDuringADeployment(t *testing.T) {
	s := newScenario(t)
	recipe, _ := services.Find("postgres")
	db, _ := recipe.Service("")
	plan, _ := services.FindPlan("")
	processes, _ := recipe.Release(db, plan)
	s.PutApp(cluster.App{Name: "db", Service: &db, Current: 1})
	s.PutRelease(cluster.Release{App: "db", Version: 1, Processes: processes})
	s.want("database-connections", "", "")
	blog := cluster.App{Name: "blog", Links: []cluster.Link{{To: "db"}}}
	s.web(blog, 3, cluster.CheckHTTP)
	s.want("database-connections", "done", "")
	s.web(blog, 4, cluster.CheckHTTP)
	s.want("database-connections", "open", "would open 40, and 50 during a deployment; paas databases scale db --connections 53")
	blog.Links = []cluster.Link{{To: "db", Pool: true}}
	s.web(blog, 40, cluster.CheckHTTP)
	s.want("database-connections", "done", "")
}
