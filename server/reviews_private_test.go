package server

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// reviewTopic deploys the review app of the branch topic, whose Procfile has a web process.
func (h *host) reviewTopic(app cluster.AppName, inherit ...string) api.ReviewInfo {
	h.t.Helper()
	ctx := h.t.Context()
	if err := cmp.Or(errorOf(h.client.SetReviews(ctx, app, cluster.ReviewSettings{Inherit: inherit})),
		errorOf(h.client.DeployReview(ctx, app, api.ReviewRef{ID: "branch:topic"}))); err != nil {
		h.t.Fatal(err)
	}
	passTime(time.Minute)
	list, err := h.client.Reviews(ctx, app)
	if err != nil {
		h.t.Fatal(err)
	}
	return list.Reviews[0]
}

func TestAReviewAppIsAsPrivateAsItsParent(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const child = "shop-admin-br-topic"
		h := newHost(t)
		wantPrivate := func(want bool) {
			t.Helper()
			info, err := h.client.App(t.Context(), child)
			if err != nil {
				t.Fatal(err)
			}
			if domains, err := h.client.Domains(t.Context(), child); err != nil || (len(domains) == 0) != want {
				t.Errorf("its domains are %v, %v", domains, err)
			}
			routed := slices.ContainsFunc(h.server.Store.State().Routes().Routes, func(r cluster.Route) bool { return r.App == child })
			if routed == want || info.Private() != want || info.Healthy != 1 {
				t.Fatalf("routed is %t, with %d replicas at %s", routed, info.Healthy, info.URL)
			}
		}
		const private, public = "services: {admin: {image: 'a:1', user: nobody}}", "services: {admin: {image: 'a:1', ports: ['80:80']}}"
		h.apply(private)
		if err := h.addBranch("shop-admin", "topic"); err != nil {
			t.Fatal(err)
		}
		if r := h.reviewTopic("shop-admin"); r.State != api.ReviewLive || r.URL != child+".internal" {
			t.Fatalf("got %+v", r)
		}
		wantPrivate(true)
		if r, _ := h.server.Store.State().Release(child, 1); len(r.Processes) != 1 || r.Processes[cluster.ProcessMain].Container.User != "nobody" {
			t.Errorf("the review app runs %+v", r.Processes)
		}
		h.apply(public)
		url := h.reviewTopic("shop-admin").URL
		app := h.server.Store.State().LookupApp(child)
		if env, err := h.server.Unseal(app.Key(), app.Config); env["REVIEW_APP_URL"].Reveal() != url || env["REVIEW_APP_BRANCH"] != "topic" {
			t.Errorf("the app at %s has %q and %q, %v", url, env["REVIEW_APP_URL"].Reveal(), env["REVIEW_APP_BRANCH"].Reveal(), err)
		}
		wantPrivate(false)
		h.apply(private)
		wantPrivate(true)
		wantKind(t, errorOf(h.server.Store.Propose(t.Context(), command.AddDomain{By: control.Platform(), App: child, Host: "example.com"})),
			cluster.KindConflict, "child_app")
	})
}

func TestAReviewAppDoesNotRunWithoutASecretOfItsCommand(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply("services: {admin: {image: 'a:1', command: 'ok ${SERVICE_PASSWORD_ADMIN}'}}")
		if err := h.addBranch("shop-admin", "topic"); err != nil {
			t.Fatal(err)
		}
		if r := h.reviewTopic("shop-admin"); !strings.Contains(r.Reason, "needs the variable SERVICE_PASSWORD_ADMIN") {
			t.Errorf("got %+v", r)
		}
		if r := h.reviewTopic("shop-admin", "SERVICE_PASSWORD_ADMIN"); r.State != api.ReviewLive {
			t.Errorf("got %+v", r)
		}
	})
}
