package integration

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"paas/api"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/server/control"
	"paas/server/observe"
	"paas/server/servertest"
	"paas/store/command"
)

// Logs of two apps pass through drains for one app, for one source, and for the whole cluster.
func TestDrainsFilterLogs(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	h.CreateApp("blog")
	h.CreateApp("shop")
	one, requests, all := servertest.NewDrainTarget(t), servertest.NewDrainTarget(t), servertest.NewDrainTarget(t)
	made, err := h.Client.AddDrain(t.Context(), api.AddDrain{App: "blog", URL: cluster.Redacted(one.URL + "/lines?token=hunter2")})
	if err != nil || made.Name != "blog-https" || len(made.Key) != 64 || strings.Contains(made.Address, "hunter2") {
		t.Fatalf("got %+v, %v", made, err)
	}
	for _, in := range []api.AddDrain{{URL: cluster.Redacted(requests.URL),
		Sources: []cluster.LogSource{cluster.LogSourceRouter}}, {Name: "all", URL: cluster.Redacted(all.URL)}} {
		if _, err := h.Client.AddDrain(t.Context(), in); err != nil {
			t.Fatal(err)
		}
	}
	states := func() map[cluster.DrainName]api.DrainInfo {
		list, err := h.Client.Drains(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		m := map[cluster.DrainName]api.DrainInfo{}
		for _, d := range list {
			m[d.Name] = d
		}
		return m
	}
	h.Await("the pumps run", func() bool { return len(h.Server.Components().Observer.DrainStates()) == 3 })
	text, err := cbor.Marshal([]logline.Stream{
		{Labels: []string{"app", "blog", "source", "app"}, Lines: []logline.Entry{{At: 1, Text: "a"}}},
		{Labels: []string{"app", "shop", "source", "router"}, Lines: []logline.Entry{{At: 2, Text: "b"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := h.Server.AddLogs(t.Context(), text); err != nil {
		t.Fatal(err)
	}
	h.Await("all drains have their lines", func() bool {
		return one.Has("app blog a") && requests.Has("router shop b") && all.Has("app blog a") && all.Has("router shop b")
	})
	if one.Has("router shop b") || requests.Has("app blog a") {
		t.Errorf("a drain got lines that are not for it: %v %v", one.Texts, requests.Texts)
	}
	h.Await("the state says so", func() bool {
		s := states()
		return s["blog-https"].Sent >= 1 && s["https"].Sent == 1 && s["all"].Sent >= 2
	})

	if got, err := h.Client.TestDrain(t.Context(), "blog-https"); err != nil || got.Answer != "HTTP 200 OK" ||
		!one.Has("platform blog drain blog-https was tested by tester") {
		t.Errorf("test: %+v, %v, %v", got, err, one.Texts)
	}
	if err := h.Client.RemoveDrain(t.Context(), "blog-https"); err != nil {
		t.Fatal(err)
	}
	h.Await("the pump ends", func() bool { return len(h.Server.Components().Observer.DrainStates()) == 2 })
	h.Restart()
	h.Await("the pumps run again", func() bool { return len(h.Server.Components().Observer.DrainStates()) == 2 })
}

func TestAnAppsTokenMakesDrainsOfThatApp(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	h.CreateApp("blog")
	h.CreateApp("shop")
	target := servertest.NewDrainTarget(t)
	token, err := h.Client.CreateToken(t.Context(),
		api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"blog"}})
	if err != nil {
		t.Fatal(err)
	}
	c := h.As(token.Text)
	if _, err := h.Client.AddDrain(t.Context(), api.AddDrain{Name: "all", URL: cluster.Redacted(target.URL),
		Sources: []cluster.LogSource{cluster.LogSourceApp}}); err != nil {
		t.Fatal(err)
	}
	for _, app := range []cluster.AppName{"", "shop"} {
		if _, err := c.AddDrain(t.Context(), api.AddDrain{App: app,
			URL: cluster.Redacted(target.URL)}); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("drain of %q: %v", app, err)
		}
	}
	if err := c.RemoveDrain(t.Context(), "all"); cluster.KindOf(err) != cluster.KindForbidden {
		t.Errorf("remove the cluster's drain: %v", err)
	}
	if _, err := c.TestDrain(t.Context(), "all"); cluster.KindOf(err) != cluster.KindForbidden {
		t.Errorf("test the cluster's drain: %v", err)
	}
	// The target is on this host, which only an owner's drain may reach.
	if _, err := c.AddDrain(t.Context(), api.AddDrain{Name: "own", App: "blog", URL: cluster.Redacted(target.URL)}); err == nil ||
		!strings.Contains(err.Error(), "only destinations added by an owner") {
		t.Errorf("add: %v", err)
	}
	stored := cluster.DrainTarget{URL: target.URL} // as by a version that has accepted it
	text, err := json.Marshal(stored)
	h.Must(err)
	sealed, err := h.Server.Sealer.Seal(text, observe.DrainPurpose("own"))
	h.Must(err)
	h.Propose(command.AddDrain{By: control.Platform(), Drain: cluster.Drain{Name: "own", App: "blog", Address: stored.Address(), Target: sealed}})
	if list, err := c.Drains(t.Context()); err != nil || len(list) != 1 || list[0].Name != "own" {
		t.Errorf("list: %+v, %v", list, err)
	}
	if _, err := c.TestDrain(t.Context(), "own"); cluster.KindOf(err) != cluster.KindConflict ||
		!strings.Contains(err.Error(), "only destinations added by an owner") {
		t.Errorf("test: %v", err)
	}
	if len(target.Texts) > 0 {
		t.Errorf("the target got %v", target.Texts)
	}
}

func TestDrainCountersIncludeAllServers(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 2)
	target := servertest.NewDrainTarget(t)
	g[0].CreateApp("blog")
	if _, err := g[0].Client.AddDrain(t.Context(),
		api.AddDrain{App: "blog", Name: "logs", Sources: []cluster.LogSource{cluster.LogSourceApp},
			URL: cluster.Redacted(target.URL)}); err != nil {
		t.Fatal(err)
	}
	g.Await("both servers have the drain", func() bool {
		return len(g[0].Server.Components().Observer.DrainStates()) == 1 && len(g[1].Server.Components().Observer.DrainStates()) == 1
	})
	for i, h := range g {
		text, err := cbor.Marshal([]logline.Stream{{Labels: []string{"app", "blog", "source", "app"},
			Lines: []logline.Entry{{At: 1, Text: h.Name}}}})
		if err != nil {
			t.Fatal(err)
		}
		if err := h.Server.AddLogs(t.Context(), text); err != nil {
			t.Fatal(err)
		}
		g.Await("the line of "+h.Name, func() bool { return target.Has("app blog " + h.Name) })
		g.Await("the sum", func() bool {
			list, err := g[0].Client.Drains(t.Context())
			return err == nil && len(list) == 1 && list[0].Sent == uint64(i+1)
		})
	}
	target.Mu.Lock()
	defer target.Mu.Unlock()
	if len(target.Texts) != 2 {
		t.Errorf("the target got %v, want each line once", target.Texts)
	}
}
