package registries

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/api/rest"
	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func noAddresses(context.Context, string) ([]netip.Addr, error) { return nil, nil }

// The test only checks addresses and opens no connection.
func TestOnlyAnOwnerOpensARegistryOnTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, contacts := controltest.New(t), 0
		m := New(p, Config{Lookup: noAddresses, Check: func(context.Context, builder.Login) error { contacts++; return nil }})
		controltest.CreateApp(t, p, "blog")
		owner := rest.WithActor(t.Context(), rest.Actor{Name: "owner", Scope: cluster.ScopeAdmin})
		developer := rest.WithActor(t.Context(), rest.Actor{Name: "dev", Scope: cluster.ScopeDeploy})
		blog, shop := p.Store.State().LookupApp("blog"), &cluster.App{Name: "shop"}
		want := func(ctx context.Context, app *cluster.App, repository string, allowed bool) {
			t.Helper()
			logins, err := LoginsFor(p, p.Store.State(), app.Name)
			if err != nil {
				t.Fatal(err)
			}
			if err := PullCheck(p, app, logins)(ctx, repository); (err == nil) != allowed {
				t.Errorf("%s for %s: got %v", repository, app.Name, err)
			}
		}
		for _, local := range []string{"127.0.0.1:5000/a", "localhost/a", "[::1]/a", "[::1]:5000/a"} {
			want(owner, blog, local, true)
			want(developer, blog, local, false)
			want(control.AsPlatform(t.Context()), blog, local, false)
		}
		want(developer, blog, "docker.io/library/node", true)
		want(developer, blog, "203.0.113.7:5000/a", true)
		want(owner, blog, "169.254.1.1/a", false)
		want(owner, blog, "127.0.0.1:70000/a", false)

		login := api.RegistryCredentials{Registry: "127.0.0.1:5000", App: "blog", Username: "ci", Password: "secret"}
		if _, err := m.LogInToRegistry(developer, login); cluster.KindOf(err) != cluster.KindConflict || contacts > 0 {
			t.Errorf("a developer's login: %v after %d requests", err, contacts)
		}
		if _, err := m.LogInToRegistry(owner, login); err != nil {
			t.Fatal(err)
		}
		want(developer, blog, "127.0.0.1:5000/a", true)
		want(developer, blog, "127.0.0.1:50001/a", false)
		want(developer, shop, "127.0.0.1:5000/a", false)

		buildFrom(t, p, "localhost:6000/base:1")
		want(developer, blog, "localhost:6000/base", true)
		want(developer, blog, "localhost:6000/other", false)
		want(developer, shop, "localhost:6000/base", false)
		for _, trusted := range []bool{true, false} {
			review := &cluster.App{Name: "blog-pr-1", Child: &cluster.Child{Parent: "blog", Review: "1", Trusted: trusted}}
			want(developer, review, "localhost:6000/base", trusted)
		}
	})
}

// buildFrom records a successful build of blog.
func buildFrom(t *testing.T, p *control.Plane, base string) {
	out, err := p.Store.Propose(t.Context(), command.StartBuild{By: control.Platform(), App: "blog", Node: p.Self})
	if err != nil {
		t.Fatal(err)
	}
	digest := "sha256:" + strings.Repeat("a", 64)
	controltest.Propose(t, p, command.FinishBuild{By: control.Platform(), ID: out.Build, State: cluster.BuildSucceeded,
		Image: cluster.Image{Repository: "apps/blog", Digest: digest}, Bases: []cluster.Base{{Name: base, Digest: digest}}})
}
