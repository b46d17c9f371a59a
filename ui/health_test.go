package ui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

func TestUnwritableDatabaseShowsTheReason(t *testing.T) {
	got := healthOf(&api.AppInfo{App: cluster.App{Current: 1}, Wanted: 1, WriteError: "its disk is full"}, traffic{})
	if got.Condition != broken || got.Note != "writes failing" || !strings.Contains(got.Sentence, "disk is full") {
		t.Errorf("the verdict is %+v", got)
	}
}

func TestJudgeNamesTheWorstFirst(t *testing.T) {
	app := func(change func(*api.AppInfo)) *api.AppInfo {
		a := &api.AppInfo{App: cluster.App{Name: "blog", Current: 7, Latest: 7}, Healthy: 3, Wanted: 3}
		if change != nil {
			change(a)
		}
		return a
	}
	failed := &cluster.Deployment{Release: 8, State: cluster.DeploymentFailed,
		Failure: &cluster.Failure{Message: "exited with code 1"}}
	relapsed := &cluster.Deployment{Release: 8, State: cluster.DeploymentFailed,
		Failure: &cluster.Failure{Code: cluster.CodeRelapsed}}
	for name, c := range map[string]struct {
		app  *api.AppInfo
		seen traffic
		want condition
		note string
	}{
		"well":                {app(nil), traffic{Rate: 10}, healthy, ""},
		"no replica":          {app(func(a *api.AppInfo) { a.Healthy = 0 }), traffic{}, broken, "not responding"},
		"replicas that start": {app(func(a *api.AppInfo) { a.Healthy, a.Starting = 0, 3 }), traffic{}, changing, "starting"},
		"one that starts, two that ail": {app(func(a *api.AppInfo) { a.Healthy, a.Starting = 0, 1 }), traffic{},
			broken, "not responding"},
		"some replicas":                  {app(func(a *api.AppInfo) { a.Healthy = 2 }), traffic{}, degraded, "2 of 3"},
		"lost requests":                  {app(nil), traffic{Rate: 100, Errors: 2}, broken, "requests failing"},
		"one lost request":               {app(nil), traffic{Rate: 0.02, Errors: 0.01}, healthy, ""},
		"rolling out":                    {app(func(a *api.AppInfo) { a.Deployment = &cluster.Deployment{Release: 8} }), traffic{}, changing, "v8 rolling out"},
		"a canary that starts":           {app(func(a *api.AppInfo) { a.Canary = &cluster.Canary{Release: 8, Percent: 10} }), traffic{}, changing, "v8 is starting as a canary"},
		"a canary":                       {app(func(a *api.AppInfo) { a.Canary = &cluster.Canary{Release: 8, Percent: 10, Since: time.Now()} }), traffic{}, changing, "v8 gets 10% of requests"},
		"lost requests while it rolls":   {app(func(a *api.AppInfo) { a.Deployment = &cluster.Deployment{Release: 8} }), traffic{Rate: 10, Errors: 5}, broken, "requests failing"},
		"a release that did not start":   {app(func(a *api.AppInfo) { a.Last = failed }), traffic{}, degraded, "v8 failed to start"},
		"a release that did not stay up": {app(func(a *api.AppInfo) { a.Last = relapsed }), traffic{}, degraded, "v8 crashed after going live"},
		"an older failure":               {app(func(a *api.AppInfo) { a.Last, a.Current = failed, 9 }), traffic{}, healthy, ""},
		"no release":                     {app(func(a *api.AppInfo) { a.Current, a.Healthy, a.Wanted = 0, 0, 0 }), traffic{}, off, "no release yet"},
		"maintenance":                    {app(func(a *api.AppInfo) { a.Maintenance = &cluster.Maintenance{} }), traffic{}, degraded, "maintenance"},
		"stopped":                        {app(func(a *api.AppInfo) { a.Healthy, a.Wanted, a.Stopped = 0, 0, []cluster.ProcessType{"web"} }), traffic{}, off, "stopped"},
		"scaled to none":                 {app(func(a *api.AppInfo) { a.Healthy, a.Wanted = 0, 0 }), traffic{}, off, "scaled to 0"},
		"being destroyed with failures": {app(func(a *api.AppInfo) { a.Destroying, a.Healthy = true, 0 }), traffic{},
			changing, "destroyed"},
	} {
		if got := healthOf(c.app, c.seen); got.Condition != c.want || !strings.Contains(got.Note, c.note) {
			t.Errorf("%s: %s, %q; want %s, %q", name, got.Condition, got.Note, c.want, c.note)
		}
	}
}

func TestOverviewListsProblems(t *testing.T) {
	well := api.AppInfo{App: cluster.App{Name: "blog", Current: 1}, Healthy: 1, Wanted: 1}
	down := api.AppInfo{App: cluster.App{Name: "shop", Current: 1}, Wanted: 1}
	idle := api.AppInfo{App: cluster.App{Name: "mail", Current: 1, Stopped: []cluster.ProcessType{"web"}}}
	up := api.NodeInfo{Node: cluster.Node{Name: "a", Zone: "x", State: cluster.NodeUp}}
	gone := api.NodeInfo{Node: cluster.Node{Name: "b", Zone: "x", State: cluster.NodeDown}}
	for want, f := range map[string]clusterFacts{
		"blog is healthy":                  {apps: []api.AppInfo{well}, nodes: []api.NodeInfo{up}},
		"You have no apps yet":             {},
		"All 2 apps are healthy":           {apps: []api.AppInfo{well, well}, nodes: []api.NodeInfo{up}},
		"mail: stopped":                    {apps: []api.AppInfo{idle}, nodes: []api.NodeInfo{up}},
		"1 app is healthy":                 {apps: []api.AppInfo{well, idle}, nodes: []api.NodeInfo{up}},
		"No apps are running":              {apps: []api.AppInfo{idle, idle}, nodes: []api.NodeInfo{up}},
		"1 app needs attention":            {apps: []api.AppInfo{well, down}, nodes: []api.NodeInfo{up}},
		"1 node needs attention":           {apps: []api.AppInfo{well, well}, nodes: []api.NodeInfo{up, gone}},
		"2 apps and 1 node need attention": {apps: []api.AppInfo{well, down, down}, nodes: []api.NodeInfo{up, gone}},
	} {
		if got := overviewOf(&f, time.Now()); got.Heading != want {
			t.Errorf("got %q, want %q", got.Heading, want)
		}
	}
}

func TestLongListsShowProblemsFirst(t *testing.T) {
	list := func(n int) *api.ProcessList {
		l := &api.ProcessList{}
		for i := range n {
			a := api.AllocationInfo{Instance: fmt.Sprintf("web.%d", i+1),
				Allocation: cluster.Allocation{Desired: cluster.DesiredRun,
					Observed: cluster.Observation{State: cluster.AllocationHealthy}}}
			if i == n-1 {
				a.Observed.State = cluster.AllocationBackoff
			}
			l.Allocations = append(l.Allocations, a)
		}
		return l
	}
	for n, want := range map[int]string{rowsShown: "web.1", rowsShown + 1: "web.31"} {
		if rows, _ := replicaRows(list(n), nil); rows[0].Name != want {
			t.Errorf("%d replicas begin with %s, want %s", n, rows[0].Name, want)
		}
	}
}

// A replica that exited is red until it serves again.
func TestExitedReplicasAreRed(t *testing.T) {
	for want, o := range map[condition]cluster.Observation{
		healthy: {State: cluster.AllocationHealthy, ExitCode: 137}, changing: {State: cluster.AllocationStarting},
		broken: {State: cluster.AllocationStarting, ExitCode: 137},
	} {
		if got := conditionOf(&api.AllocationInfo{Allocation: cluster.Allocation{Desired: cluster.DesiredRun, Observed: o}}); got != want {
			t.Errorf("%+v is %s, want %s", o, got, want)
		}
	}
}

func TestTextIsHumanReadable(t *testing.T) {
	for want, got := range map[string]string{
		"3 min": span(3*time.Minute + 50*time.Second), "1 day": span(30 * time.Hour),
		"70 days": span(70 * 24 * time.Hour), "99 days": span(99 * 24 * time.Hour),
		"3 months": span(100 * 24 * time.Hour), "0 s": span(0),
		"311 MB": size(311 << 20), "1.5 GB": size(3 << 29), "12 B": size(12),
		"0": percent(0), "< 0.01%": percent(0.00001), "0.02%": percent(0.0002), "1.8%": percent(0.018), "54%": percent(0.54),
		"182 ms": delay(182 * time.Millisecond), "2.1 s": delay(2100 * time.Millisecond),
		"no apps": count(0, "app", "apps"), "1 app": count(1, "app", "apps"), "3 apps": count(3, "app", "apps"),
		"40 apps":  count(40, "app", "apps"),
		"1 m 10 s": formatElapsed(70 * time.Second), "1.4 s": formatElapsed(1400 * time.Millisecond),
		"ML":  initials("mara lindqvist-x"),
		"999": grouped(999), "1\u2009000": grouped(1000), "1\u2009482\u2009911": grouped(1482911),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// The budget for assets is 60 KB of script and 20 KB of styles.
func TestAssetsStaySmall(t *testing.T) {
	files, err := loadAssets()
	if err != nil {
		t.Fatal(err)
	}
	sizes := map[string]int{}
	for _, f := range files.files {
		sizes[f.media] += len(f.gzipped)
	}
	t.Log(sizes)
	if js, css := sizes[mediaOf("x.js")], sizes[mediaOf("x.css")]; js == 0 || js > 60<<10 || css == 0 || css > 20<<10 {
		t.Errorf("compressed: script %d bytes, styles %d", js, css)
	}
}
