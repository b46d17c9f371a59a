package integration

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity/visit"
	"paas/server/servertest"
)

func TestAVisitorGetsCodesOnlyForTheirApp(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		protect := func(app cluster.AppName) {
			h.CreateApp(app)
			must(servertest.ErrorOf(h.Client.ChangeTraffic(ctx, app, api.ChangeTraffic{SignIn: new(true)})))
		}
		routed := func(app cluster.AppName) *cluster.RouteSignIn {
			return h.Server.Components().Fleet.Assigner().Routes(h.Server.Store.State()).Of(app).Routes[0].SignIn
		}
		protect("blog")
		protect("shop")
		ann := h.Invite(api.CreateUser{Name: "ann", Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleVisitor}})
		for page, valid := range map[string]bool{"https://blog.localhost/a?b": true, "https://blog.localhost//example.com": true,
			"https://example.com/": false, "https://shop.localhost/": false, "https://blog.localhost:2222/": false,
			"https://blog.localhost@example.com/": false, "javascript://blog.localhost/": false, "//blog.localhost/": false} {
			made, err := ann.CreateVisit(ctx, api.CreateVisit{App: "blog", URL: page, Browser: visit.BrowserID("a")})
			if valid != (err == nil) || valid && !strings.HasPrefix(made.URL, "https://blog.localhost"+visit.CallbackPath) {
				t.Errorf("%s: %+v, %v", page, made, err)
			}
		}
		for i, err := range []error{servertest.ErrorOf(ann.App(ctx, "blog")), servertest.ErrorOf(ann.Status(ctx)),
			servertest.ErrorOf(ann.CreateVisit(ctx, api.CreateVisit{App: "shop", URL: "https://shop.localhost/", Browser: visit.BrowserID("a")}))} {
			if cluster.KindOf(err) != cluster.KindForbidden {
				t.Errorf("request %d: %v", i, err)
			}
		}
		certificate, key := servertest.SelfSigned(t, "*.corp.test")
		must(servertest.ErrorOf(h.Client.AddCertificate(ctx, api.AddCertificate{Key: cluster.Redacted(key), Certificate: cluster.Redacted(certificate)})))
		for host, app := range map[cluster.Hostname]cluster.AppName{"*.corp.test": "blog", "blog.test": "blog", "shop.corp.test": "shop"} {
			must(servertest.ErrorOf(h.Client.AddDomain(ctx, app, api.AddDomain{Host: host})))
		}
		for host, own := range map[string]bool{"a.corp.test": true, "blog.test": true, "shop.corp.test": false} {
			for _, confirmed := range []string{"", "other.test", host} {
				made, err := ann.CreateVisit(ctx, api.CreateVisit{App: "blog", URL: "https://" + host, Browser: visit.BrowserID("a"), Confirmed: confirmed})
				if asks := confirmed != host; own != (err == nil) || own && (asks != (made.URL == "") || asks != (made.Confirm == host)) {
					t.Errorf("%s, confirmed as %q: %+v, %v", host, confirmed, made, err)
				}
			}
		}
		first := routed("blog")
		must(h.Client.RemoveAccess(ctx, "blog", "ann"))
		if len(first.Sessions) != 1 || len(routed("shop").Sessions)+len(routed("blog").Sessions) != 0 {
			t.Errorf("sessions: %v, then %v; in shop %v", first.Sessions, routed("blog").Sessions, routed("shop").Sessions)
		}
		must(h.Client.DestroyApp(ctx, "blog", "blog"))
		servertest.PassTime(time.Minute)
		protect("blog")
		if bytes.Equal(first.Key, routed("blog").Key) {
			t.Error("a later app has the same key")
		}
	})
}

func TestAReleaseTurnsSignInOnBeforeItServesAndNeverOff(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		go func() {
			_ = h.Server.Until(t.Context(), func(st *cluster.State) (bool, error) {
				if r := st.RoutesOf("blog", nil); r != nil && len(r.Routes[0].Upstreams) > 0 && !r.Routes[0].Traffic.RequiresSignIn() {
					t.Errorf("the app is open at index %d", st.Index())
				}
				return false, nil
			})
		}()
		for _, rules := range []string{"sign_in: true, except: [/hooks]", "sticky: true"} {
			h.Apply(`services: {web: {image: "web:1", ports: ["3000"], x-paas: {app: blog, traffic: {` + rules + `}}}}`)
		}
		if got, err := h.Client.Traffic(t.Context(), "blog"); err != nil || !got.Sticky || !got.SignIn || !slices.Equal(got.Except, []string{"/hooks"}) {
			t.Errorf("%+v, %v", got, err)
		}
	})
}
