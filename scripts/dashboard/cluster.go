package main

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/ui"
)

// fakeCluster is an in-memory cluster that implements the API services that the pages use.
type fakeCluster struct {
	api.AppService
	api.ProcessService
	api.AutoscaleService
	api.TrafficService
	api.UsageService
	api.MetricsService
	api.AlertService
	api.AlertTargetService
	api.DrainService
	api.ConfigService
	api.ReleaseService
	api.DeployService
	api.BuildService
	api.LogService
	api.RunService
	api.OutputService
	api.DomainService
	api.VolumeServices
	api.BackupService
	api.EventService
	api.ChangeService
	api.NodeService
	api.TokenService
	api.SessionService
	api.FactorService
	api.UserService
	api.AccessService
	api.ProviderService
	api.SignInService
	api.ClusterService

	now   time.Time
	nodes []api.NodeInfo
	apps  []api.AppInfo
	// processes holds the processes of each app.
	processes map[cluster.AppName]*api.ProcessList
	// printed is the number of lines that an app prints in a second while a page follows them.
	printed   int
	followers atomic.Int64
	// notes are the descriptions of releases, and remark ends each request in a log. Both contain markup, which pages
	// must show as text.
	notes  []string
	remark string

	mu      sync.Mutex
	index   uint64
	changed chan struct{}    // closed at the next change
	config  api.ChangeConfig // the last change of an app's config
	domain  api.AddDomain    // the last domain that was added
	ended   bool             // a command was stopped
}

// newFakeCluster returns a cluster with nodes in three zones and running apps.
func newFakeCluster(nodes, apps, replicas int) *fakeCluster {
	m := &fakeCluster{now: time.Now().UTC(), processes: map[cluster.AppName]*api.ProcessList{}, index: 1,
		changed: make(chan struct{}),
		notes:   []string{"<b>Show taxes</b> before the last step"}, remark: " <script>alert(1)</script>"}
	zones := []string{"ams", "fra", "hel"}
	for i := range nodes {
		n := api.NodeInfo{Leader: i == 0,
			Node: cluster.Node{ID: cluster.NodeID(fmt.Sprintf("%016x", i+1)),
				Name: fmt.Sprintf("%s-%d", zones[i%3], i/3+1), Zone: zones[i%3],
				Server: i < 3, Router: i < 6, Apps: true, State: cluster.NodeUp, StateAt: m.now.Add(-3 * time.Hour),
				MemoryBytes: 16 << 30, CPUMilli: 8000, Arch: "amd64",
				Version: "1.0.0", DockerVersion: "29.1.0", CreatedAt: m.now.Add(-60 * 24 * time.Hour)},
			Space: []cluster.Space{{Path: "/var/lib/paas", TotalBytes: 100 << 30, FreeBytes: 60 << 30}}}
		if nodes > 4 && i == 4 {
			n.State, n.StateAt = cluster.NodeDown, m.now.Add(-14*time.Minute)
		}
		m.nodes = append(m.nodes, n)
	}
	for i := range apps {
		m.addApp(i, max(1, (replicas+i)/max(apps, 1)))
	}
	return m
}

// names holds the names of the first apps. One has the maximum length.
var names = []string{"shop", "checkout", "search-api", "blog", "accounts", "image-resizer",
	"partner-feed-importer-for-legacy-suppliers-eu-central", "docs",
	"mailer", "reports", "status", "db"}

func (m *fakeCluster) addApp(i, replicas int) {
	name := cluster.AppName(fmt.Sprintf("app-%d", i))
	if i < len(names) {
		name = cluster.AppName(names[i])
	}
	version := cluster.ReleaseVersion(i%40 + 2)
	r := &cluster.Release{App: name, Version: version, CreatedAt: m.now.Add(-time.Duration(i+1) * 5 * time.Hour),
		CreatedBy: "ci", Description: m.note(version),
		State: cluster.ReleaseSucceeded, Commit: "4f2c9e1b2d3a", Build: cluster.BuildID(fmt.Sprintf("b-%d", i+1)),
		Processes: map[cluster.ProcessType]cluster.Process{"web": {Port: 8080, MemoryBytes: 512 << 20},
			"worker": {MemoryBytes: 256 << 20}}}
	a := api.AppInfo{App: cluster.App{Name: name, CreatedAt: m.now.Add(-90 * 24 * time.Hour), CreatedBy: "ci",
		Current: version, Latest: version, Formation: map[cluster.ProcessType]int{"web": replicas}},
		URL: "https://" + string(name) + ".apps.example.com", GitURL: "https://192.0.2.10:7443/git/" + string(name) + ".git",
		Domains: []cluster.Hostname{cluster.Hostname(string(name) + ".apps.example.com")}, Healthy: replicas,
		Wanted: replicas, Release: r}
	list := &api.ProcessList{App: name, Release: version, Formation: a.Formation, Index: 1,
		Processes: map[cluster.ProcessType]api.ProcessInfo{"web": {Process: r.Processes["web"], Quantity: replicas},
			"worker": {Process: r.Processes["worker"]}}}
	for k := range replicas {
		n := &m.nodes[(i+k)%len(m.nodes)]
		if n.State != cluster.NodeUp {
			n = &m.nodes[0]
		}
		n.Allocations++
		n.ReservedBytes += 512 << 20
		x := api.AllocationInfo{Allocation: cluster.Allocation{ID: cluster.AllocationID(fmt.Sprintf("a-%d-%d", i, k)),
			App: name, Type: "web", Slot: k + 1, Attempt: 1, Release: version, Node: n.ID,
			CreatedAt: r.CreatedAt.Add(time.Second), HealthyAt: r.CreatedAt.Add(time.Duration(4+k) * time.Second),
			Desired:  cluster.DesiredRun,
			Observed: cluster.Observation{State: cluster.AllocationHealthy, StartedAt: r.CreatedAt}}, NodeName: n.Name,
			Zone: n.Zone}
		x.Allocation.Observed.HealthySince = x.HealthyAt
		x.Instance = x.Allocation.Instance()
		list.Allocations = append(list.Allocations, x)
	}
	switch i {
	case 1: // the newest release does not start
		a.Latest++
		a.Last = &cluster.Deployment{ID: "d-9", App: name, Release: a.Latest, From: version,
			State: cluster.DeploymentFailed, CreatedAt: m.now.Add(-15 * time.Minute), FinishedAt: m.now.Add(-14 * time.Minute),
			Failure: &cluster.Failure{Code: "rollout.crashed",
				Message: "web.1 ended with exit code 1: PAYMENTS_URL is not set", Instance: "web.1", ExitCode: 1}}
	case 3: // a rollout is in progress
		a.Deployment = &cluster.Deployment{ID: "d-12", App: name, Release: version, State: cluster.DeploymentRolling,
			CreatedAt: m.now.Add(-40 * time.Second)}
	case 8:
		stopTypes(&a, api.Stop{})
	case 9:
		a.Maintenance = &cluster.Maintenance{Since: m.now.Add(-25 * time.Minute), By: string(me)}
	case 11:
		m.makeService(&a, list)
	}
	m.apps = append(m.apps, a)
	m.processes[name] = list
}

// removeMarkup replaces the texts that contain markup.
func (m *fakeCluster) removeMarkup() {
	m.notes = []string{"Show taxes before the last step", "Remember the last address",
		"Answer from the cache while the bank is slow", "Fewer queries on the first page", "Say which card was refused"}
	m.remark = ""
}

func (m *fakeCluster) note(v cluster.ReleaseVersion) string {
	return "Deploy 4f2c9e1 " + m.notes[int(v)%len(m.notes)]
}

// fail makes one replica crash.
func (m *fakeCluster) fail(app cluster.AppName) {
	m.observe(app, cluster.Observation{State: cluster.AllocationBackoff, ExitCode: 137, Reason: "ended with exit code 137"})
}

// toggleReplica makes one replica crash, or starts it again.
func (m *fakeCluster) toggleReplica(app cluster.AppName) {
	m.mu.Lock()
	healthy := m.processes[app].Allocations[0].Observed.State == cluster.AllocationHealthy
	m.mu.Unlock()
	if healthy {
		m.fail(app)
	} else {
		m.observe(app, cluster.Observation{State: cluster.AllocationHealthy, StartedAt: m.now})
	}
}

// observe sets the observed state of an app's first replica, and notifies the pages.
func (m *fakeCluster) observe(app cluster.AppName, o cluster.Observation) {
	m.mu.Lock()
	defer m.mu.Unlock()
	list := m.processes[app].Allocations
	list[0].Observed = o
	for i := range m.apps {
		if a := &m.apps[i]; a.Name == app {
			a.Healthy = 0
			for _, x := range list {
				if x.Observed.State == cluster.AllocationHealthy {
					a.Healthy++
				}
			}
		}
	}
	m.notify()
}

// notify makes the pages refetch. The caller holds m.mu.
func (m *fakeCluster) notify() {
	m.index++
	close(m.changed)
	m.changed = make(chan struct{})
}

func (m *fakeCluster) app(name cluster.AppName) (*api.AppInfo, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range m.apps {
		if m.apps[i].Name == name {
			a := m.apps[i]
			return &a, nil
		}
	}
	return nil, cluster.NotFound("app", "no app %s", name)
}

// Apps lists the apps that the caller may see.
func (m *fakeCluster) Apps(ctx context.Context) ([]api.AppInfo, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := []api.AppInfo{}
	for i := range m.apps {
		if api.ActorFrom(ctx).May(cluster.RoleViewer, m.apps[i].Name) {
			all = append(all, m.apps[i])
		}
	}
	return all, nil
}

func (m *fakeCluster) App(_ context.Context, app cluster.AppName) (*api.AppInfo, error) {
	return m.app(app)
}

func (m *fakeCluster) Processes(_ context.Context, app cluster.AppName) (*api.ProcessList, error) {
	a, err := m.app(app)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	list := *m.processes[app]
	list.Processes = maps.Clone(list.Processes)
	for t, info := range list.Processes { // each is changed alone
		info.Stopped = a.Stops(t)
		list.Processes[t] = info
	}
	list.Allocations = slices.DeleteFunc(slices.Clone(list.Allocations), func(x api.AllocationInfo) bool { return a.Stops(x.Type) })
	return &list, nil
}

func (m *fakeCluster) Autoscales(_ context.Context, app cluster.AppName) ([]api.AutoscaleInfo, error) {
	if app != "shop" {
		return nil, nil
	}
	return []api.AutoscaleInfo{{Type: "web", Autoscale: cluster.Autoscale{Min: 2, Max: 12, CPUPercent: 60}, Replicas: 4,
		Why: "CPU is at 55 %, the target is 60 %"}}, nil
}

func (m *fakeCluster) Usage(_ context.Context, app cluster.AppName) (*api.Usage, error) {
	u := &api.Usage{}
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range m.nodes {
		u.Hosts = append(u.Hosts, api.HostUsage{Name: m.nodes[i].Name, Zone: m.nodes[i].Zone,
			CPUPercent: float64(20 + i*7%50), MemoryPercent: float64(30 + i*11%40)})
	}
	for _, a := range m.apps {
		if app != "" && a.Name != app {
			continue
		}
		for k, x := range m.processes[a.Name].Allocations {
			u.Replicas = append(u.Replicas,
				api.ReplicaUsageNow{App: a.Name, Instance: x.Instance, Node: x.NodeName, CPUMilli: int64(100 + k*37%400),
					MemoryBytes: int64(200+k*13%200) << 20, LimitBytes: 512 << 20})
		}
	}
	return u, nil
}

// Metrics returns a wave for each app, whose height depends on the query. Only one app has errors.
func (m *fakeCluster) Metrics(_ context.Context, q api.MetricsQuery) ([]api.Series, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []api.Series
	for i, a := range m.apps {
		if q.App != "" && a.Name != q.App {
			continue
		}
		height := 400 / float64(i+1)
		switch {
		case strings.Contains(q.Query, "duration") && strings.Contains(q.Query, "1000"):
			height = 180
		case strings.Contains(q.Query, "duration"):
			height = 0.18
		case strings.Contains(q.Query, "5xx") && a.Name != "search-api":
			height = 0
		case strings.Contains(q.Query, "5xx"):
			height *= 0.02
		case strings.Contains(q.Query, "instances"):
			height = float64(a.Healthy)
		}
		s := api.Series{Labels: map[string]string{"app": string(a.Name)}}
		for at := q.Start; !at.After(q.End); at = at.Add(q.Step) {
			wave := 0.2*math.Sin(float64(at.Unix())/900+float64(i)) + 0.07*math.Sin(float64(at.Unix())/15*float64(i+2))
			if strings.Contains(q.Query, "instances") {
				wave = 0
			}
			s.Points = append(s.Points, api.Point{At: at, Value: height * (1 + wave)})
		}
		all = append(all, s)
	}
	return all, nil
}

func (m *fakeCluster) Nodes(context.Context) ([]api.NodeInfo, error) { return m.nodes, nil }

func (m *fakeCluster) Node(_ context.Context, name string) (*api.NodeDetail, error) {
	for i := range m.nodes {
		if n := &m.nodes[i]; n.Name == name {
			d := &api.NodeDetail{NodeInfo: *n, AllLabels: map[string]string{"disk": "ssd"}}
			for _, list := range m.processes { // any order will do
				for _, x := range list.Allocations {
					if x.Node == n.ID {
						d.Replicas = append(d.Replicas, api.NodeReplica{AllocationInfo: x})
					}
				}
			}
			return d, nil
		}
	}
	return nil, cluster.NotFound("node", "no node %s", name)
}

func (m *fakeCluster) Tokens(context.Context) ([]cluster.Token, error) {
	return []cluster.Token{{ID: "000000000000", Name: "Firefox on Linux", Scope: cluster.ScopeAdmin, Session: true,
		CreatedBy: "console", ExpiresAt: m.now.Add(20 * 24 * time.Hour)},
		{ID: "000000000001", Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop"},
			CreatedBy: "console", ExpiresAt: m.now.Add(80 * 24 * time.Hour)}}, nil
}

func (m *fakeCluster) Status(context.Context) (*api.ClusterStatus, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	up := 0
	for i := range m.nodes {
		if m.nodes[i].State == cluster.NodeUp {
			up++
		}
	}
	return &api.ClusterStatus{ID: "sample", Domain: "apps.example.com", Version: "1.0.0", Leader: m.nodes[0].Name,
		Index: m.index, Servers: 3, Nodes: len(m.nodes), NodesUp: up, Apps: len(m.apps), Alerts: m.alerts()}, nil
}

func (m *fakeCluster) services() api.Services {
	return api.Services{Apps: m, Processes: m, Autoscale: m, Traffic: m, Usage: m, Metrics: m, Alerts: m, AlertTargets: m,
		Drains: m, Config: m, Releases: m, Deploys: m, Builds: m, Logs: m, Runs: m, Output: m,
		Domains: m, Volumes: m, Backups: m, Events: m, Changes: m, Nodes: m, Tokens: m, Sessions: m, Factors: m, Users: m,
		Access: m, Provider: m, SignIn: m, Cluster: m}
}

// server returns an HTTP server for address, with the API and the dashboard.
func (m *fakeCluster) server(address string) (*http.Server, error) {
	log := slog.New(slog.DiscardHandler)
	paths, routes, err := api.NewHandler(api.HandlerConfig{Services: m.services(), Logger: log, Version: "sample",
		Authenticate: authenticate})
	if err != nil {
		return nil, err
	}
	client, err := api.NewClient(api.ClientConfig{URL: "http://" + address})
	if err != nil {
		return nil, err
	}
	pages, err := ui.New(ui.Config{API: client, Routes: routes, Cluster: "sample", Logger: log})
	if err != nil {
		return nil, err
	}
	return &http.Server{Handler: api.Beside(pages, paths)}, nil
}
