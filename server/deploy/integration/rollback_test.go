package integration

import (
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control/controltest"
	"paas/server/servertest"
)

func TestARollbackToAnotherExternalDatabaseNeedsAConfirmation(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		for _, url := range []cluster.Redacted{"postgres://u:a@old.example/db", "postgres://u:a@new.example/db", "postgres://u:b@new.example/db"} {
			config := &api.ChangeConfig{Set: map[string]cluster.Redacted{"DATABASE_URL": url}}
			if _, err := h.Client.DeployImage(t.Context(), "blog", api.DeployImage{Image: "blog:1", Config: config}, nil); err != nil {
				t.Fatal(err)
			}
		}
		if plan, err := h.Client.Preview(t.Context(), "blog", api.PreviewRequest{Rollback: &api.Rollback{}}); err != nil || len(plan.Moves) > 0 {
			t.Errorf("another password is a move: %+v, %v", plan, err)
		}
		_, err := h.Client.Rollback(t.Context(), "blog", api.Rollback{To: 1})
		controltest.WantError(t, err, cluster.KindConflict, "data_move")
		if strings.Contains(err.Error(), "example") {
			t.Errorf("the error shows a value: %v", err)
		}
		res, err := h.Client.Rollback(t.Context(), "blog", api.Rollback{To: 1, MoveData: true})
		if err != nil {
			t.Fatal(err)
		}
		if x, _ := h.Server.Store.State().Deployment(res.Deployment); x.Returns {
			t.Error("a crash would move the app back without a confirmation")
		}
	})
}

func TestARollbackKeepsALaterVolumeReadOnly(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services: {a: {image: x, volumes: ['data:/data']}, b: {image: x}}")
		h.Apply("services: {a: {image: x, volumes: ['data:/data']}, b: {image: x, volumes: ['data:/data:ro']}}")
		res, err := h.Client.Rollback(t.Context(), "shop-b", api.Rollback{})
		if err != nil {
			t.Fatal(err)
		}
		if r, _ := h.Server.Store.State().Release("shop-b", res.Release); !r.Processes["main"].Container.MountsReadOnly("/data") {
			t.Error("the volume is writable")
		}
	})
}

func TestARollbackCanKeepTheVariables(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services: {web: {image: 'x:1', command: 'ok $SERVICE_PASSWORD_A', environment: {KEY: leaked, GONE: a}}}")
		needed := "SERVICE_PASSWORD_A=" + h.ConfigOf("shop-web")["SERVICE_PASSWORD_A"]
		h.Apply("services: {web: {image: 'x:2', command: ok, environment: {KEY: rotated, NEW: b}}}")
		h.Change(h.Client.Rollback(t.Context(), "shop-web", api.Rollback{KeepConfig: true}))
		h.WantConfig("shop-web", "KEY=rotated", "NEW=b", "-GONE", needed)
		if image := h.CurrentRelease("shop-web").Prebuilt; image != "x:1" {
			t.Errorf("the image is %s", image)
		}
	})
}

func TestARollbackSaysThatAnUnsetVariableStaysUnset(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.Configure("blog", "A=1", "B=1")
		h.Configure("blog", "A=2", "-B")
		p, err := h.Client.Preview(t.Context(), "blog", api.PreviewRequest{Rollback: &api.Rollback{KeepConfig: true}})
		h.Must(err)
		var got []string
		for _, k := range p.Kept {
			got = append(got, k.Name+" "+k.Text())
		}
		const reason = ", because only the code is rolled back"
		if !slices.Equal(got, []string{"A keeps its value" + reason, "B remains unset" + reason}) {
			t.Errorf("%q", got)
		}
	})
}

func TestARollbackCanSkipItsReleaseCommand(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok 1\nrelease: ok\n"))
		h.MustDeploy("blog", servertest.Procfile("web: ok 2\nrelease: ok\n"))
		for _, skip := range []bool{true, false} {
			res, err := h.Client.Rollback(t.Context(), "blog", api.Rollback{SkipReleaseCommand: skip})
			h.Change(res, err)
			x, err := h.Server.Store.State().Deployment(res.Deployment)
			h.Must(err)
			if x.CommandAt.IsZero() != skip {
				t.Errorf("skip is %v, and the command ran at %v", skip, x.CommandAt)
			}
		}
	})
}
