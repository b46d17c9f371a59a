package integration

import (
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func TestAReviewAppIsAsPrivateAsItsParent(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const child = "shop-admin-br-topic"
		h := servertest.NewHost(t)
		wantPrivate := func(want bool) {
			t.Helper()
			info, err := h.Client.App(t.Context(), child)
			if err != nil {
				t.Fatal(err)
			}
			if domains, err := h.Client.Domains(t.Context(), child); err != nil || (len(domains) == 0) != want {
				t.Errorf("its domains are %v, %v", domains, err)
			}
			routed := slices.ContainsFunc(h.Server.Store.State().Routes().Routes, func(r cluster.Route) bool { return r.App == child })
			if routed == want || info.Private() != want || info.Healthy != 1 {
				t.Fatalf("routed is %t, with %d replicas at %s", routed, info.Healthy, info.URL)
			}
		}
		const private, public = "services: {admin: {image: 'a:1', user: nobody}}", "services: {admin: {image: 'a:1', ports: ['80:80']}}"
		h.Apply(private)
		if err := h.AddBranch("shop-admin", "topic"); err != nil {
			t.Fatal(err)
		}
		if r := h.ReviewTopic("shop-admin"); r.State != api.ReviewLive || r.URL != child+".internal" {
			t.Fatalf("got %+v", r)
		}
		wantPrivate(true)
		if r, _ := h.Server.Store.State().Release(child, 1); len(r.Processes) != 1 || r.Processes[cluster.ProcessMain].Container.User != "nobody" {
			t.Errorf("the review app runs %+v", r.Processes)
		}
		h.Apply(public)
		url := h.ReviewTopic("shop-admin").URL
		app := h.Server.Store.State().LookupApp(child)
		if env, err := h.Server.Unseal(app.Key(), app.Config); env["REVIEW_APP_URL"].Reveal() != url || env["REVIEW_APP_BRANCH"] != "topic" {
			t.Errorf("the app at %s has %q and %q, %v", url, env["REVIEW_APP_URL"].Reveal(), env["REVIEW_APP_BRANCH"].Reveal(), err)
		}
		wantPrivate(false)
		h.Apply(private)
		wantPrivate(true)
		servertest.WantKind(t, servertest.ErrorOf(h.Server.Store.Propose(t.Context(), command.AddDomain{By: control.Platform(), App: child, Host: "example.com"})),
			cluster.KindConflict, "child_app")
	})
}

func TestAReviewAppDoesNotRunWithoutASecretOfItsCommand(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services: {admin: {image: 'a:1', command: 'ok ${SERVICE_PASSWORD_ADMIN}'}}")
		if err := h.AddBranch("shop-admin", "topic"); err != nil {
			t.Fatal(err)
		}
		if r := h.ReviewTopic("shop-admin"); !strings.Contains(r.Reason, "needs the variable SERVICE_PASSWORD_ADMIN") {
			t.Errorf("got %+v", r)
		}
		if r := h.ReviewTopic("shop-admin", "SERVICE_PASSWORD_ADMIN"); r.State != api.ReviewLive {
			t.Errorf("got %+v", r)
		}
	})
}
