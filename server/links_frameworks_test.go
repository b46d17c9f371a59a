package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
)

func laravelFiles() map[string]string {
	files := procfile("web: ok\n")
	files["composer.json"] = `{"require": {"laravel/framework": "^12"}}`
	return files
}

// wantReplicaVariables checks the environment of web.1. "KEY=" stands for a missing variable.
func (h *host) wantReplicaVariables(app cluster.AppName, pairs ...string) {
	h.t.Helper()
	for _, pair := range pairs {
		key, want, _ := strings.Cut(pair, "=")
		h.await(pair, func() bool { return h.agent.running(app) == 1 && h.agent.env(app, "web.1")[key].Reveal() == want })
	}
}

func TestFrameworkVariablesFollowTheLink(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx, files := newLinkedBlog(t), t.Context(), procfile("web: ok\n")
		wantLogin := func(db cluster.AppName) {
			_, parts := h.printedLogin(db)
			h.wantReplicaVariables("shop", parts...)
		}
		files["settings.py"] = `os.environ["PGHOST"]`
		h.createApp("shop")
		h.mustDeploy("shop", files)
		h.change(h.client.Link(ctx, "shop", api.CreateLink{To: "db"}))
		wantLogin("db")
		h.must(errorOf(h.client.RotatePassword(ctx, "db", nil)))
		wantLogin("db")
		h.change(h.client.Link(ctx, "shop", api.CreateLink{To: "copy", Replace: true}))
		wantLogin("copy")
		h.must(errorOf(h.client.RenameApp(ctx, "shop", api.RenameApp{Name: "store"})))
		h.configure("store", "A=1")
		h.wantReplicaVariables("store", "A=1", "PGHOST=copy.internal")
		h.change(h.client.Unlink(ctx, "store", "copy"))
		h.wantReplicaVariables("store", "PGHOST=", "PGPASSWORD=")
	})
}

func TestFrameworkVariablesDoNotSwitchARunningApp(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newLinkedBlog(t), t.Context()
		h.createApp("shop")
		h.must(errorOf(h.client.Link(ctx, "shop", api.CreateLink{To: "copy"})))
		h.mustDeploy("shop", laravelFiles())
		h.wantReplicaVariables("shop", "DB_CONNECTION=pgsql", "DB_HOST=copy.internal")

		if _, n, err := h.deploy("blog", laravelFiles()); err != nil || !strings.Contains(n.String(), "DATABASE_VARIABLES=laravel") {
			t.Errorf("%v\n%s", err, n)
		}
		h.must(errorOf(h.client.Promote(ctx, "blog", api.Promote{From: "shop"}, nil)))
		h.wantReplicaVariables("blog", "DB_CONNECTION=", "DB_URL=")
		h.configure("blog", "DATABASE_VARIABLES=laravel")
		h.wantReplicaVariables("blog", "DB_HOST=db.internal")

		h.createApp("next")
		h.must(errorOf(h.client.Promote(ctx, "next", api.Promote{From: "shop"}, nil)))
		h.wantConfig("next", "DATABASE_VARIABLES=laravel")
	})
}

func TestFrameworkVariablesOfAReviewAppLeadToItsOwnDatabase(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newLinkedBlog(t)
		h.configure("blog", "DATABASE_VARIABLES=pg")
		h.must(h.addBranch("blog", "topic"))
		r := h.reviewTopic("blog")
		env := h.agent.env("blog-br-topic", "web.1")
		if own := env["PGPASSWORD"]; own == "" || own == h.agent.env("blog", "web.1")["PGPASSWORD"] ||
			!strings.Contains(env["DATABASE_URL"].Reveal(), own.Reveal()) {
			t.Errorf("%+v has the password %q", r, own.Reveal())
		}
	})
}

func TestLaravelReturnsToSQLiteOnlyOnRequest(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newLinkedBlog(t), t.Context()
		h.configure("blog", "A=1")
		h.configure("blog", "DATABASE_VARIABLES=laravel", "A=2")
		h.change(h.client.Rollback(ctx, "blog", api.Rollback{}))
		h.wantReplicaVariables("blog", "A=1", "DB_CONNECTION=pgsql", "DB_HOST=db.internal")

		for _, in := range []api.ChangeConfig{{Unset: []string{"DATABASE_VARIABLES"}}, assignments("DATABASE_VARIABLES=off")} {
			if p, err := h.client.Preview(ctx, "blog", api.PreviewRequest{Config: &in}); err != nil || p.Effects.OfKind(effect.MovesData) == nil {
				t.Errorf("%+v: %+v, %v", in, p, err)
			}
		}
		h.configure("blog", "DB_CONNECTION=sqlite")
		h.wantReplicaVariables("blog", "DB_HOST=")
		h.change(h.client.Rollback(ctx, "blog", api.Rollback{}))
		h.wantReplicaVariables("blog", "DB_HOST=db.internal")
		wantKind(t, errorOf(h.client.Rollback(ctx, "blog", api.Rollback{})), cluster.KindConflict, "data_move")
	})
}
