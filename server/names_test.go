package server

import (
	"context"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/api"
	"paas/cluster"
)

// A drain of an app follows a rename, and gets nothing of a new app with the old name.
func TestDrainFollowsARename(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.createApp("blog")
	own, all := newLogHost(t), newLogHost(t)
	for _, in := range []api.AddDrain{{App: "blog", URL: cluster.Redacted(own.URL)}, {Name: "all", URL: cluster.Redacted(all.URL)}} {
		if _, err := h.client.AddDrain(t.Context(), in); err != nil {
			t.Fatal(err)
		}
	}
	h.await("the pumps run", func() bool { return len(h.server.drains.states()) == 2 })
	if _, err := h.client.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"}); err != nil {
		t.Fatal(err)
	}
	h.createApp("blog") // of another team
	text, err := cbor.Marshal([]cluster.OutputStream{
		{Labels: []string{"app", "weblog", "source", "app"}, Lines: []cluster.OutputLine{{At: 1, Text: "mine"}}},
		{Labels: []string{"app", "blog", "source", "app"}, Lines: []cluster.OutputLine{{At: 2, Text: "theirs"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := h.server.TakeOutput(t.Context(), text); err != nil {
		t.Fatal(err)
	}
	h.await("both drains have sent", func() bool {
		return all.has("app blog theirs") && (own.has("app blog theirs") || own.has("app weblog mine"))
	})
	if !own.has("app weblog mine") {
		t.Error("the drain gets no lines of its renamed app")
	}
	if own.has("app blog theirs") {
		t.Error("the drain gets the lines of another app")
	}
}

// A second "services create" with the same name that is given up leaves the first one alone.
func TestSecondCreationLeavesTheFirstAlone(t *testing.T) {
	h := newHost(t)
	h.images.building = make(chan string, 2)
	t.Chdir(t.TempDir())
	if err := os.WriteFile("build", []byte("wait"), 0o600); err != nil { // the stub's pull waits
		t.Fatal(err)
	}
	in := api.CreateService{Kind: "postgres", Name: "db"}
	// The service is called directly, so that it has cleaned up when a call returns.
	databases := &databaseService{deployer: h.server.hooks.git.deployer, creations: newQueue()}
	first := make(chan error, 1)
	var running sync.WaitGroup
	defer running.Wait()
	firstCtx, endFirst := context.WithCancel(asPlatform(t.Context()))
	defer endFirst()
	running.Go(func() { _, err := databases.CreateService(firstCtx, in, func(api.Progress) {}); first <- err })
	select {
	case <-h.images.building:
	case err := <-first:
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	waited := false
	_, err := databases.CreateService(asPlatform(ctx), in, func(p api.Progress) {
		if strings.HasPrefix(p.Text, "Waiting for") {
			waited = true
			interrupt()
		}
	})
	if !waited {
		t.Fatalf("the second one did not wait: %v", err)
	}
	if app, err := h.server.store.State().App("db"); err != nil || app.Destroying || len(first) > 0 {
		t.Errorf("the service that the first command is creating was destroyed: %v", err)
	}
}

func TestNextAppOfANameSeesNoEarlierEvents(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.createApp("blog")
	if err := h.client.DestroyApp(t.Context(), "blog", "blog"); err != nil {
		t.Fatal(err)
	}
	h.createApp("blog")
	maria := h.invite(api.CreateUser{Name: "maria", Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleDeveloper}})
	events, err := maria.Events(t.Context(), "blog", 0)
	if err != nil || len(events) == 0 || slices.ContainsFunc(events, func(e cluster.Event) bool { return strings.HasPrefix(e.Action, "app.destroy") }) {
		t.Errorf("she sees %+v, %v", events, err)
	}
	st := h.server.store.State()
	if !inherited(st, &cluster.Event{App: "blog", At: st.Settings().CreatedAt}) {
		t.Error("an event that an older server left is taken for the new app's")
	}
}

// A host that has not heard of a rename still labels lines with the old name.
func TestLinesOfAContainerFollowItsApp(t *testing.T) {
	d := (&cluster.State{}).Draft(1)
	d.PutApp(cluster.App{Name: "blog"})
	d.PutAllocation(cluster.Allocation{ID: "a-1", App: "weblog", StartedAs: "blog", Observed: cluster.Observation{ContainerID: "old"}})
	d.PutAllocation(cluster.Allocation{ID: "a-2", App: "blog", Observed: cluster.Observation{ContainerID: "new"}})
	for container, want := range map[string]string{"old": "weblog", "new": "blog", "one-off": "blog"} {
		labels := []string{"app", "blog", "source", "app", "container", container}
		if followContainer(d.State(), labels); labels[1] != want {
			t.Errorf("container %s is of %s, want %s", container, labels[1], want)
		}
	}
}

// twoNames answers every query with a series that continues under another app name.
type twoNames struct{ measuredNow }

func (*twoNames) Metrics(_ context.Context, q api.MetricsQuery) ([]api.Series, error) {
	return []api.Series{{Labels: map[string]string{"app": "blog"}, Points: []api.Point{{At: q.Start, Value: 1}}},
		{Labels: map[string]string{"app": "weblog"}, Points: []api.Point{{At: q.End, Value: 2}}}}, nil
}

func TestAlertConditionsFollowARename(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.createApp("blog")
	if _, err := h.client.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"}); err != nil {
		t.Fatal(err)
	}
	a := &alerter{control: h.server.control, measured: &twoNames{}}
	got, err := a.conditions(t.Context(), "errors", time.Now(), time.Minute, time.Minute)
	if err != nil || len(got) != 1 || got[0].Labels["app"] != "weblog" || !slices.Equal(got[0].Held, []bool{true, true}) || got[0].Value != 2 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestEventCountsEndWithTheName(t *testing.T) {
	m := &measurements{happened: map[cluster.AppName]map[string]int{}}
	m.count([]*cluster.Event{{App: "blog", Action: "app.created"}, {App: "shop", Action: "app.created"},
		{App: "weblog", Action: "app.renamed", Before: "blog"}, {App: "shop", Action: "app.destroyed"}})
	if len(m.happened) != 1 || m.happened["weblog"] == nil {
		t.Errorf("counts: %v", m.happened)
	}
}
