package catalogs

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/git/forge/forgetest"
	"paas/server/git/sources"
)

const notes = "services: {app: {image: 'notes:1'}}\n"

// lead returns a Manager with empty memory, as a new leader has.
func lead(t *testing.T, p *control.Plane) *Manager {
	m := New(p, Config{Repositories: sources.New(p, sources.Config{TempDir: t.TempDir()})})
	controltest.Run(t, m.Part().Leading...)
	return m
}

func TestACatalogKeepsItsCommitUntilItIsUpdated(t *testing.T) {
	t.Parallel()
	p, ctx := controltest.New(t), control.AsPlatform(t.Context())
	m, repo := lead(t, p), forgetest.New(t, cluster.ForgeNone).Project("acme/templates")
	first := repo.Commit("main", forgetest.Files{"notes.yaml": notes, "broken.yaml": "[", "huge.yaml": strings.Repeat("#\n", 1<<20)})
	c, err := m.AddCatalog(ctx, api.AddCatalog{Name: "acme", URL: repo.URL, Token: forgetest.Token})
	if err != nil || c.Commit != first || c.Accepted != 1 || c.Refused != 2 || c.Token.Box != nil {
		t.Fatalf("%+v, %v", c, err)
	}
	repo.Commit("main", forgetest.Files{"notes.yaml": strings.Replace(notes, ":1", ":2", 1)})
	m = lead(t, p)
	if got, err := m.Template(ctx, "notes"); err != nil || got.Name != "acme/notes" || got.Compose != notes {
		t.Errorf("on a new leader: %+v, %v", got, err)
	}
	if _, err := m.UpdateCatalog(ctx, "acme"); err != nil {
		t.Fatal(err)
	}
	if got, err := m.Template(ctx, "acme/notes"); err != nil || !strings.Contains(got.Compose, "notes:2") {
		t.Errorf("after an update: %+v, %v", got, err)
	}
	if err := m.RemoveCatalog(ctx, "acme"); err != nil {
		t.Fatal(err)
	}
	_, err = m.Template(ctx, "acme/notes")
	controltest.WantError(t, err, cluster.KindNotFound, "catalog")
}

func TestAnUnreachableCatalogHidesNoOther(t *testing.T) {
	t.Parallel()
	p, ctx, server := controltest.New(t), control.AsPlatform(t.Context()), forgetest.New(t, cluster.ForgeNone)
	m := lead(t, p)
	for _, name := range []cluster.CatalogName{"down", "up"} {
		repo := server.Project("acme/" + string(name))
		repo.Commit("main", forgetest.Files{"templates/compose/notes.yaml": notes})
		repo.SetPublic()
		if _, err := m.AddCatalog(ctx, api.AddCatalog{Name: name, URL: repo.URL}); err != nil {
			t.Fatal(err)
		}
	}
	_, err := m.Template(ctx, "notes")
	controltest.WantError(t, err, cluster.KindInvalid, "template")
	server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path, "down") {
			w.WriteHeader(http.StatusBadGateway)
		}
		return strings.Contains(r.URL.Path, "down")
	})
	m = lead(t, p)
	if all, err := m.Catalogs(ctx); err != nil || all[0].Error == nil || all[1].Error != nil || all[1].Layout != "coolify" {
		t.Errorf("%+v, %v", all, err)
	}
	if page, err := m.Templates(ctx, api.TemplateQuery{}); err != nil || page.Total != len(m.builtIn())+1 {
		t.Errorf("%d templates, %v", page.Total, err)
	}
	for _, name := range []string{"down/notes", "notes"} {
		_, err = m.Template(ctx, name)
		controltest.WantError(t, err, cluster.KindConflict, "catalog_unavailable")
	}
}

func TestRefusedRequestsChangeNothing(t *testing.T) {
	t.Parallel()
	p, owner, server := controltest.New(t), control.AsPlatform(t.Context()), forgetest.New(t, cluster.ForgeNone)
	m, repo := lead(t, p), server.Project("acme/templates")
	repo.Commit("main", forgetest.Files{"README.md": ""})
	index := p.Store.State().Index()
	for text, in := range map[string]api.AddCatalog{
		"needs a URL":        {Name: "acme"},
		"is not valid":       {Name: "a/b", URL: repo.URL},
		"token is not valid": {Name: "acme", URL: repo.URL, Token: "two words"},
		"CA is not valid":    {Name: "acme", URL: repo.URL, CA: "text"},
		"private":            {Name: "acme", URL: repo.URL},
		"nearest: main":      {Name: "acme", URL: repo.URL, Token: forgetest.Token, Branch: "mian"},
		"has no templates":   {Name: "acme", URL: repo.URL, Token: forgetest.Token},
	} {
		if _, err := m.AddCatalog(owner, in); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, want %q", err, text)
		}
	}
	var requests atomic.Int32
	server.Intercept(func(http.ResponseWriter, *http.Request) bool { requests.Add(1); return false })
	developer := rest.WithActor(t.Context(), rest.Actor{Name: "ci", Scope: cluster.ScopeDeploy})
	_, err := m.AddCatalog(developer, api.AddCatalog{Name: "acme", URL: repo.URL})
	if cluster.KindOf(err) != cluster.KindForbidden || requests.Load() != 0 || p.Store.State().Index() != index {
		t.Errorf("%v after %d requests; the index went from %d to %d", err, requests.Load(), index, p.Store.State().Index())
	}
}
