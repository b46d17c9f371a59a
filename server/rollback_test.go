package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control/controltest"
)

func TestARollbackToAnotherExternalDatabaseNeedsAConfirmation(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		for _, url := range []cluster.Redacted{"postgres://u:a@old.example/db", "postgres://u:a@new.example/db", "postgres://u:b@new.example/db"} {
			config := &api.ChangeConfig{Set: map[string]cluster.Redacted{"DATABASE_URL": url}}
			if _, err := h.client.DeployImage(t.Context(), "blog", api.DeployImage{Image: "blog:1", Config: config}, nil); err != nil {
				t.Fatal(err)
			}
		}
		if plan, err := h.client.Preview(t.Context(), "blog", api.PreviewRequest{Rollback: &api.Rollback{}}); err != nil || len(plan.Moves) > 0 {
			t.Errorf("another password is a move: %+v, %v", plan, err)
		}
		_, err := h.client.Rollback(t.Context(), "blog", api.Rollback{To: 1})
		if controltest.WantError(t, err, cluster.KindConflict, "data_move"); strings.Contains(err.Error(), "example") {
			t.Errorf("the error shows a value: %v", err)
		}
		res, err := h.client.Rollback(t.Context(), "blog", api.Rollback{To: 1, MoveData: true})
		if err != nil {
			t.Fatal(err)
		}
		if x, _ := h.server.Store.State().Deployment(res.Deployment); x.Returns {
			t.Error("a crash would move the app back without a confirmation")
		}
	})
}

func TestARollbackKeepsALaterVolumeReadOnly(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply("services: {a: {image: x, volumes: ['data:/data']}, b: {image: x}}")
		h.apply("services: {a: {image: x, volumes: ['data:/data']}, b: {image: x, volumes: ['data:/data:ro']}}")
		res, err := h.client.Rollback(t.Context(), "shop-b", api.Rollback{})
		if err != nil {
			t.Fatal(err)
		}
		if r, _ := h.server.Store.State().Release("shop-b", res.Release); !r.Processes["main"].Container.MountsReadOnly("/data") {
			t.Error("the volume is writable")
		}
	})
}

func TestARollbackCanKeepTheVariables(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply("services: {web: {image: 'x:1', command: 'ok $SERVICE_PASSWORD_A', environment: {KEY: leaked, GONE: a}}}")
		needed := "SERVICE_PASSWORD_A=" + h.configOf("shop-web")["SERVICE_PASSWORD_A"]
		h.apply("services: {web: {image: 'x:2', command: ok, environment: {KEY: rotated, NEW: b}}}")
		h.change(h.client.Rollback(t.Context(), "shop-web", api.Rollback{KeepConfig: true}))
		h.wantConfig("shop-web", "KEY=rotated", "NEW=b", "-GONE", needed)
		if image := h.currentRelease("shop-web").Prebuilt; image != "x:1" {
			t.Errorf("the image is %s", image)
		}
	})
}
