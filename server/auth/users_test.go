package auth

import (
	"context"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

func TestAnInvitationDependsOnItsCreator(t *testing.T) {
	f := newFixture(t)
	f.user("boss", cluster.Rights{Role: cluster.RoleOwner})
	user := func(name cluster.UserName) context.Context {
		return f.user(name, cluster.Rights{Role: cluster.RoleOwner})
	}
	token := func() context.Context {
		made, err := f.users.CreateToken(f.owner, api.CreateToken{Name: "script", Scope: cluster.ScopeAdmin, TTL: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		return f.as(made.Text)
	}
	remove := func(ctx context.Context) error { return f.users.RemoveUser(f.owner, rest.ActorFrom(ctx).User) }
	revoke := func(ctx context.Context) error { return f.users.RevokeToken(f.owner, rest.ActorFrom(ctx).Token) }
	for name, c := range map[string]struct {
		creator context.Context
		end     func(context.Context) error
		life    time.Duration
		valid   bool
	}{
		"a removed user":        {user("leaver"), remove, inviteLife, false},
		"a user who logs out":   {user("stayer"), f.users.Logout, inviteLife, true},
		"a revoked token":       {token(), revoke, time.Hour, false},
		"a token that logs out": {token(), f.users.Logout, time.Hour, true},
	} {
		link, err := f.users.ResetLogin(c.creator, "boss")
		if err != nil || (time.Until(link.ExpiresAt)-c.life).Abs() > c.life/2 {
			t.Fatalf("%s: got %+v, %v", name, link, err)
		}
		if err := c.end(c.creator); err != nil {
			t.Fatal(err)
		}
		_, text, _ := strings.Cut(link.URL, "token=")
		if _, err := f.users.authenticate(t.Context(), text); (err == nil) != c.valid {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAutomationsAreListedByTheirAuthor(t *testing.T) {
	d := new(cluster.State).Draft(1)
	source := cluster.Source{URL: "https://git.example.com/blog.git", UpdatedBy: "ann"}
	d.PutProject(cluster.Project{Name: "shop", Source: &cluster.ProjectSource{Source: source}})
	d.PutApp(cluster.App{Name: "blog", Source: &source, Current: 1})
	d.PutRelease(cluster.Release{App: "blog", Version: 1, Processes: map[cluster.ProcessType]cluster.Process{"web": {},
		"report": {Manual: &cluster.ManualSettings{Job: &cluster.ManualJob{SetBy: "ann via agent"}}}}})
	d.PutDrain(cluster.Drain{Name: "logs", CreatedBy: "ann"})
	d.PutDrain(cluster.Drain{Name: "other", CreatedBy: "anna"})
	var got []string
	for _, a := range automationsByUser(d.State())["ann"] {
		got = append(got, a.Remove)
	}
	const want = "paas source remove -p shop; paas source remove -a blog; paas jobs remove report -a blog; paas drains remove logs"
	if strings.Join(got, "; ") != want {
		t.Errorf("got %q", got)
	}
}
