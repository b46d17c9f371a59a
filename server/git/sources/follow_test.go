package sources

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/git/forge/forgetest"
	"paas/store/command"
)

type fakeGitHub struct{}

func (fakeGitHub) Token(context.Context, string) (cluster.Redacted, error) {
	return forgetest.Token, nil
}

func (fakeGitHub) HookSecret() (cluster.Redacted, error) { return "secret of the App", nil }

func TestPollingSlowsDownOnceDeliveriesArrive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		var mu sync.Mutex
		var checks []time.Duration
		began := time.Now()
		m := New(p, Config{GitHub: fakeGitHub{}, Checked: func(cluster.Unit) {
			mu.Lock()
			defer mu.Unlock()
			checks = append(checks, time.Since(began).Round(time.Second))
		}})
		for name, id := range map[cluster.AppName]string{"shop": "a", "blog": "b"} {
			s := cluster.Source{ID: strings.Repeat(id, 32), URL: "https://git.example.com/a", Forge: cluster.ForgeGitHub, GitHubApp: name == "shop"}
			controltest.CreateApp(t, p, name)
			controltest.Propose(t, p, command.SetSource{By: control.Platform(), App: name, Source: s}, command.RecordSource{
				By: control.Platform(), App: name, ID: s.ID, Last: &cluster.SourceCommit{Commit: strings.Repeat("1", 40), State: cluster.CommitDeployed}})
		}
		f := &follower{Manager: m, id: strings.Repeat("a", 32), tracker: m.trackerOf(strings.Repeat("a", 32))}
		controltest.Run(t, control.Loop{Run: func(ctx context.Context) error {
			f.schedule(ctx, make(chan struct{}, 1)) // nothing reads it, as during a long build
			return nil
		}})
		deliver := func(secret string) error {
			return m.ReceiveHook(t.Context(), githubHook, forgetest.Signature(secret, nil), bytes.NewReader(nil))
		}
		time.Sleep(90 * time.Second)
		controltest.WantError(t, deliver("wrong"), cluster.KindUnauthenticated, "hook_signature")
		time.Sleep(time.Minute)
		check(t, deliver("secret of the App"))
		time.Sleep(15 * time.Minute)

		mu.Lock()
		defer mu.Unlock()
		if want := []time.Duration{0, time.Minute, 2 * time.Minute, 150 * time.Second, 13 * time.Minute}; !slices.Equal(checks, want) {
			t.Errorf("checks at %v, want %v", checks, want)
		}
		if len(m.trackerOf(strings.Repeat("b", 32)).wake) != 0 {
			t.Error("the App's delivery woke a source that does not use it")
		}
	})
}
