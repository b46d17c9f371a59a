package sources

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/git/forge/forgetest"
	"paas/store/command"
)

func newManager(t *testing.T) (*Manager, context.Context) {
	p := controltest.New(t)
	controltest.CreateApp(t, p, "shop")
	return New(p, Config{GitHub: fakeGitHub{}, TempDir: t.TempDir()}), control.AsPlatform(t.Context())
}

func settings(url string, token cluster.Redacted) api.SourceSettings {
	return api.SourceSettings{RepositoryAccess: api.RepositoryAccess{URL: url, Token: token}}
}

func TestWrongSettingsChangeNothing(t *testing.T) {
	t.Parallel()
	m, owner := newManager(t)
	server := forgetest.New(t, cluster.ForgeGitLab)
	private, public := server.Project("team/shop"), server.Project("team/open")
	private.Commit("main", forgetest.Files{"a": "1"})
	public.Commit("master", forgetest.Files{"a": "1"})
	public.SetPublic()
	developer := rest.WithActor(t.Context(), rest.Actor{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop"}})
	index := m.Store.State().Index()
	for _, c := range []struct {
		ctx        context.Context
		change     func(*api.SourceSettings)
		code, text string
	}{
		{owner, func(s *api.SourceSettings) { s.Token = "" }, codeAccess, "private"},
		{owner, func(s *api.SourceSettings) { s.Token = "wrong" }, codeAccess, "rejected the token"},
		{owner, func(s *api.SourceSettings) { s.URL, s.Token = public.URL, "wrong" }, codeAccess, "rejected the token"},
		{owner, func(s *api.SourceSettings) { s.Token = "two words" }, "git_source", "token is not valid"},
		{owner, func(s *api.SourceSettings) { s.Branch = "mian" }, codeRef, "nearest: main"},
		{owner, func(s *api.SourceSettings) { s.CA = "text" }, "git_source", "CA is not valid"},
		{owner, func(s *api.SourceSettings) { s.Forge = cluster.ForgeGitHub }, codeUnreachable, "404"},
		{owner, func(s *api.SourceSettings) { s.Forge, s.After = cluster.ForgeNone, &[]string{"ci"} }, "git_source", "needs the API"},
		{owner, func(s *api.SourceSettings) { s.After = &[]string{"paas/shop"} }, "git_source", "its own status"},
		{developer, func(*api.SourceSettings) {}, codeUnreachable, "the server itself"},
		{developer, func(s *api.SourceSettings) { s.Token, s.GitHubApp = "", true }, "app", "cluster-wide"},
	} {
		s := settings(private.URL, forgetest.Token)
		c.change(&s)
		_, err := m.SetSource(c.ctx, "shop", s)
		wantCode(t, err, c.code, c.text)
	}
	if m.Store.State().Index() != index || len(private.Hooks())+len(public.Hooks()) != 0 {
		t.Error("the state or the forge has changed")
	}
}

func TestSettingASourceAgainKeepsWhatIsOmitted(t *testing.T) {
	t.Parallel()
	m, owner := newManager(t)
	server := forgetest.New(t, cluster.ForgeGitLab)
	p, other := server.Project("group/team/shop"), server.Project("other/shop")
	p.Commit("stable", forgetest.Files{"a": "1"})
	s := settings(p.URL, forgetest.Token)
	s.Branch, s.After = "stable", &[]string{"test"}
	first, err := m.SetSource(owner, "shop", s)
	check(t, err)
	second, err := m.SetSource(owner, "shop", settings(p.URL, ""))
	check(t, err)
	hooks := p.Hooks()
	if got := second.Source; got.ID != first.Source.ID || got.Forge != cluster.ForgeGitLab || len(got.After) != 1 ||
		second.HookSecret != "" || len(hooks) != 1 || hooks[0].URL != "https://apps.example.com/v1/hooks/"+got.ID {
		t.Fatalf("got %+v and hooks %+v", second, hooks)
	}
	check(t, m.ReceiveHook(t.Context(), first.Source.ID, http.Header{"X-Gitlab-Token": {hooks[0].Secret}}, http.NoBody))
	_, err = m.SetSource(owner, "shop", settings(other.URL, ""))
	wantCode(t, err, codeAccess, "private")
}

func TestTokenWithoutTheRightToCreateHooksGetsTheSecret(t *testing.T) {
	t.Parallel()
	m, owner := newManager(t)
	server := forgetest.New(t, cluster.ForgeGitHub)
	p := server.Project("team/shop")
	p.Commit("main", forgetest.Files{"a": "1"})
	server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/hooks") {
			w.WriteHeader(http.StatusForbidden)
		}
		return strings.HasSuffix(r.URL.Path, "/hooks")
	})
	setup, err := m.SetSource(owner, "shop", settings(p.URL, forgetest.Token))
	if err != nil || !strings.Contains(strings.Join(setup.Warnings, "\n"), "no webhook was created") {
		t.Fatalf("got %+v, %v", setup, err)
	}
	check(t, m.ReceiveHook(t.Context(), setup.Source.ID, forgetest.Signature(setup.HookSecret.Reveal(), nil), http.NoBody))

	s := settings(p.URL, "")
	s.GitHubApp = true
	setup, err = m.SetSource(owner, "shop", s)
	if err != nil || len(setup.Source.Token.Box) != 0 || setup.HookSecret != "" || !strings.HasSuffix(setup.HookURL, "/v1/hooks/github") {
		t.Fatalf("with the App: got %+v, %v", setup, err)
	}
}

func TestNewTokenDoesNotTurnAForgeIntoAPlainServer(t *testing.T) {
	t.Parallel()
	m, owner := newManager(t)
	p := forgetest.New(t, cluster.ForgeGitLab).Project("team/shop")
	p.Commit("main", forgetest.Files{"a": "1"})
	first, err := m.SetSource(owner, "shop", settings(p.URL, forgetest.Token))
	check(t, err)
	app, _ := m.Store.State().App("shop")
	source := *app.Source
	source.Forge = cluster.ForgeGitHub // its API responds with 404 here
	controltest.Propose(t, m.Plane, command.SetSource{By: control.Platform(), App: "shop", Source: source})
	_, err = m.SetSource(owner, "shop", settings(first.Source.URL, forgetest.Token))
	wantCode(t, err, codeUnreachable, "404")
}

func TestDeliveryOfTheGitHubAppWakesOnlyItsRepository(t *testing.T) {
	st := (&cluster.Snapshot{Apps: []cluster.App{
		{Name: "blog", Source: &cluster.Source{ID: "1", URL: "https://git.example.com/team/blog"}},
		{Name: "shop", Source: &cluster.Source{ID: "2", URL: "https://git.example.com/Team/shop.git"}},
	}}).State()
	for body, want := range map[string][]string{
		`{"repository": {"full_name": "team/Shop"}}`: {"2"}, `{"repository": {"full_name": "am/shop"}}`: {},
		`{"repository": {"full_na`: {"1", "2"}, `{"zen": "a ping"}`: {"1", "2"},
	} {
		if got := ofRepository(st, []string{"1", "2"}, []byte(body)); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", body, got, want)
		}
	}
}
