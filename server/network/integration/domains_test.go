package integration

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// Every name that cannot be added or removed comes with what works instead.
func TestHostNamesThatAreRefusedComeWithAWayOut(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		for host, c := range map[cluster.Hostname]struct {
			kind         cluster.Kind
			reason, hint string
		}{
			"blog.localhost": {cluster.KindConflict, "it is already the app's default domain", "see: paas domains -a blog"},
			"shop.localhost": {cluster.KindConflict, "names directly under localhost are reserved for the apps of the same name",
				"create an app with that name: paas apps create shop\nor use a subdomain: paas domains add www.shop.localhost -a blog"},
			"*.example.com": {cluster.KindConflict, "a wildcard domain requires an uploaded certificate that covers it",
				"upload one first: paas certs add cert.pem key.pem"},
		} {
			_, err := h.Client.AddDomain(t.Context(), "blog", api.AddDomain{Host: host})
			if e := servertest.WantKind(t, err, c.kind, ""); e.Reason != c.reason || e.Hint != c.hint {
				t.Errorf("%s: %q, %q", host, e.Reason, e.Hint)
			}
		}
		if _, err := h.Client.AddDomain(t.Context(), "blog", api.AddDomain{Host: "www.shop.localhost"}); err != nil {
			t.Errorf("the way out: %v", err)
		}
	})
}

func TestDomains(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		h.CreateApp("blog")
		h.CreateApp("shop")
		if _, err := h.Client.AddDomain(ctx, "blog", api.AddDomain{Host: "Shop.Example.com"}); err != nil {
			t.Fatal(err)
		}
		_, err := h.Client.AddDomain(ctx, "shop", api.AddDomain{Host: "shop.example.com"})
		servertest.WantKind(t, err, cluster.KindConflict, "")
		_, err = h.Client.AddDomain(ctx, "blog", api.AddDomain{Host: "shop.localhost"})
		servertest.WantKind(t, err, cluster.KindConflict, "domain_reserved")
		list, err := h.Client.Domains(ctx, "blog")
		if err != nil || len(list) != 2 || !list[0].Default || list[1].Host != "shop.example.com" {
			t.Fatalf("domains: %+v %v", list, err)
		}
		if err := h.Client.RemoveDomain(ctx, "shop", "shop.example.com"); err == nil {
			t.Error("another app's domain was removed")
		}
		if err := h.Client.RemoveDomain(ctx, "blog", "shop.example.com"); err != nil {
			t.Error(err)
		}
	})
}
